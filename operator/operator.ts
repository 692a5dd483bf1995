import { isDeepStrictEqual } from 'node:util';
import { type CdnName, cdnName, type GroupName, groupName } from '../common/ids.ts';
import { KubeApi } from '../common/kube/api.ts';
import type { Credentials } from '../common/kube/credentials.ts';
import { CONFIG_MAPS, type KubeObject, LEASES, type Lease, type Stored } from '../common/kube/objects.ts';
import { RateLimit } from '../common/kube/rate-limit.ts';
import type { Change } from '../common/kube/store.ts';
import { KubeTransport } from '../common/kube/transport.ts';
import type { TrafficMonitorGroup } from './api/v1alpha1/trafficmonitorgroup.ts';
import type { OperatorLog } from './config/log.ts';
import type { OperatorSettings } from './config/settings.ts';
import { Controllers, type Queues } from './controllers.ts';
import { EventRecorder } from './kube/events.ts';
import { Informers } from './kube/informers.ts';
import { controllerOf, PODS } from './kube/kinds.ts';
import { type ElectionTiming, LeaderElection, serviceAccountOwner } from './kube/leader-election.ts';
import { LeaseProbe } from './leases/lease-probe.ts';
import { decodeLeaseReport } from './leases/lease-report.ts';
import { Liveness } from './leases/liveness.ts';
import { lastingParts } from './leases/site-report.ts';
import { Applier } from './reconcile/applier.ts';
import { ClusterCache, MANAGED_SELECTOR } from './reconcile/cluster-cache.ts';
import { DeadMonitors } from './reconcile/dead-monitors.ts';
import { NamespaceDeletion } from './reconcile/finalizer.ts';
import { GroupMetrics } from './reconcile/group-metrics.ts';
import { FirstSeen, type OperatorContext } from './reconcile/operator-context.ts';
import { GROUP_LABEL, GROUP_LIST_ANNOTATION, isRetired, parseMemberName } from './resources/names.ts';
import { OperatorMetrics } from './serve/metrics.ts';
import { OperatorServer } from './serve/server.ts';

export interface OperatorOptions {
  readonly settings: OperatorSettings;
  readonly credentials: Credentials;
  readonly userAgent: string;
  readonly log: OperatorLog;
  /** Called when this process has lost the leadership and must exit. */
  readonly onLost: (reason: string) => void;
}

/**
 * Rate limits for the API server. Normally the number of workers bounds the load; these limits stop runaway
 * requests. Status and events have their own limit, so that monitors never wait for them.
 */
const WORK_LIMIT = { perSecond: 300, burst: 300 };
const STATUS_LIMIT = { perSecond: 50, burst: 50 };

/**
 * A change to an object of these kinds may change the assignment. Other kinds affect only their own group.
 */
const PLANNED_ON: ReadonlySet<string> = new Set([PODS.kind, CONFIG_MAPS.kind, 'StatefulSet']);

/** The interval of the check for monitors that have stopped renewing their Lease. */
const TICK_MS = 500;

/**
 * One operator process. It watches from the start, so that a standby has a full cache when it is elected.
 * Only the leader decides and writes, except that every operator runs `DeadMonitors` and `NamespaceDeletion`.
 */
export class Operator {
  readonly #options: OperatorOptions;
  readonly #transport: KubeTransport;
  readonly #metrics = new OperatorMetrics();
  readonly #groupMetrics = new GroupMetrics(this.#metrics.registry);
  readonly #informers: Informers;
  readonly #cluster: ClusterCache;
  readonly #api: KubeApi;
  readonly #statusApi: KubeApi;
  readonly #events: EventRecorder;
  readonly #election: LeaderElection;
  readonly #probe: LeaseProbe;
  readonly #deadMonitors: DeadMonitors;
  readonly #namespaceDeletion: NamespaceDeletion;
  readonly #server: OperatorServer;
  readonly #liveness: Liveness;
  /** Members that were live at the last tick. */
  readonly #live = new Set<string>();
  /** Kept while another operator leads, so that a group that dies meanwhile is known as dead. */
  readonly #firstSeen = new FirstSeen();
  #controllers: Controllers | null = null;
  #ticker: NodeJS.Timeout | null = null;

  constructor(options: OperatorOptions) {
    const { settings, credentials, userAgent, log } = options;
    this.#options = options;
    this.#liveness = new Liveness(settings.monitorLeaseMs);
    const { onExchange } = this.#metrics;
    this.#transport = new KubeTransport({ credentials, userAgent, onExchange });
    const limited = ({ perSecond, burst }: typeof WORK_LIMIT): KubeApi =>
      new KubeApi({ transport: this.#transport, limit: new RateLimit(perSecond, burst) });
    this.#api = limited(WORK_LIMIT);
    this.#statusApi = limited(STATUS_LIMIT);
    const unlimited = new KubeApi({ transport: this.#transport, limit: null });
    this.#informers = new Informers({
      api: unlimited,
      log: log.of('watch'),
      observer: this.#metrics.reflectors,
    });
    this.#cluster = new ClusterCache(this.#informers, settings.namespace, {
      onGroup: (change) => this.#onGroup(change),
      onGroupList: () => this.#enqueueAll(),
      onLease: (change) => this.#onLease(change),
      onPod: ({ object }) => this.#enqueueOwner(object, PODS.kind),
      onApplied: (kind, change) => this.#onApplied(kind, change),
    });
    this.#events = new EventRecorder({
      api: this.#statusApi,
      reporter: { controller: 'trafficcontrol.cdn/traffic-monitor-operator', instance: settings.identity },
      log: log.of('events'),
    });
    this.#election = new LeaderElection({
      api: unlimited,
      namespace: settings.namespace,
      name: settings.leaseName,
      identity: settings.identity,
      log: log.of('election'),
      owner: () => serviceAccountOwner(unlimited, settings),
      timing: electionTiming(settings.leaderLeaseMs),
      onElected: () => void this.#lead(),
      onLost: (reason) => void this.#lose(reason),
    });
    this.#probe = new LeaseProbe({
      api: unlimited,
      namespace: settings.namespace,
      labelSelector: MANAGED_SELECTOR,
      liveness: this.#liveness,
      log: log.of('watch'),
      onLease: (object) => this.#onLease({ type: 'added', object }),
      onMissed: () => this.#informers.reopen(),
      nowMs: () => performance.now(),
    });
    this.#deadMonitors = new DeadMonitors({
      api: unlimited,
      liveness: this.#liveness,
      cdnOf: (member) => this.#cdnOf(parseMemberName(member).group),
      podOf: (member) => {
        const cdn = this.#cdnOf(parseMemberName(member).group);
        return cdn !== null && this.#manages(cdn) ? this.#cluster.pods.get(this.#keyOf(member)) : undefined;
      },
      log,
      onMarked: () => this.#groupMetrics.markedDead(),
      onAnswer: (member) => this.#updateStatus(parseMemberName(member).group),
      nowMs: () => performance.now(),
      wallMs: () => Date.now(),
    });
    this.#namespaceDeletion = new NamespaceDeletion({
      api: unlimited,
      namespace: settings.namespace,
      groups: () => this.#cluster.groups.values(),
      log,
      nowMs: () => performance.now(),
    });
    this.#metrics.showLeader(settings.leaseName, () => this.#election.isLeader);
    this.#metrics.showWatched(() => this.#informers.watched);
    this.#server = new OperatorServer({
      notReadyReason: () => this.#notReadyReason(),
      metrics: () => this.#metrics.text(),
    });
  }

  /** Resolves when all watched objects have been read once. @throws Error if it cannot listen */
  async start(): Promise<void> {
    const { host, port } = this.#options.settings.listen;
    await this.#server.listen(port, host);
    this.#informers.start();
    await this.#informers.synced();
    this.#election.start();
    this.#ticker = setInterval(() => this.#tick(), TICK_MS);
  }

  /** Ends the work in progress, then releases the leadership. */
  async stop(): Promise<void> {
    if (this.#ticker !== null) clearInterval(this.#ticker);
    this.#namespaceDeletion.stop();
    await this.#deadMonitors.stop();
    await this.#controllers?.stop();
    this.#controllers = null;
    await this.#election.stop();
    await this.#events.stop();
    await this.#informers.stop();
    await this.#server.close();
    await this.#transport.close();
  }

  #notReadyReason(): string | null {
    const { missing } = this.#informers;
    return missing.length === 0 ? null : `still reading from the API server: ${missing.join(', ')}`;
  }

  #lead(): void {
    if (this.#controllers !== null) return;
    const controllers = new Controllers(this.#contextOf(), this.#metrics, this.#election);
    this.#controllers = controllers;
    this.#enqueueAll();
  }

  #enqueueAll(): void {
    for (const group of this.#cluster.groups.values()) this.#enqueue(group.metadata.name, group.spec.cdn);
  }

  async #lose(reason: string): Promise<void> {
    const controllers = this.#controllers;
    this.#controllers = null;
    await controllers?.stop();
    this.#options.onLost(reason);
  }

  #contextOf(): Omit<OperatorContext, keyof Queues> {
    const { settings, log, userAgent } = this.#options;
    return {
      settings,
      cluster: this.#cluster,
      api: this.#api,
      statusApi: this.#statusApi,
      applier: new Applier({
        api: this.#api,
        storeOf: (kind) => this.#cluster.storeOf(kind),
        onApplied: this.#groupMetrics.written,
        labels: settings.commonLabels,
      }),
      events: this.#events,
      liveness: this.#liveness,
      answers: (member) => this.#deadMonitors.answers(member),
      metrics: this.#groupMetrics,
      log,
      firstSeen: this.#firstSeen,
      namespaceDeletion: this.#namespaceDeletion,
      nowMs: () => performance.now(),
      wallMs: () => Date.now(),
      userAgent,
    };
  }

  #onGroup(change: Change<TrafficMonitorGroup>): void {
    const { object } = change;
    const { uid, name } = object.metadata;
    if (change.type === 'modified' && hasSameIntent(change.previous, object)) {
      // Only the status has changed. The operator writes it itself, so a full reconcile would loop forever.
      // It is still checked, in case another client wrote it.
      this.#updateStatus(name);
      return;
    }
    if (change.type === 'deleted') {
      this.#firstSeen.forget(uid);
      for (const member of this.#liveness.members)
        if (parseMemberName(member).group === name) this.#forget(member);
    } else this.#firstSeen.record(uid, performance.now());
    this.#enqueue(name, object.spec.cdn);
  }

  #onApplied(kind: string, { type, object }: Change<KubeObject>): void {
    if (type === 'deleted') {
      this.#firstSeen.forget(object.metadata.uid);
      this.#controllers?.context.applier.forget(object, kind);
    }
    this.#enqueueOwner(object, kind);
  }

  #onLease({ type, object }: Change<Lease>): void {
    const { name, labels } = object.metadata;
    const group = labels?.[GROUP_LABEL];
    if (group === undefined) return;
    // The Lease was created during a scale-down, and nothing else would trigger its removal.
    if (type === 'added' && !this.#isMember(object)) this.#enqueueOwner(object, LEASES.kind);
    if (type === 'deleted') {
      // The Lease of a live monitor may have been deleted by hand. Without renewals it will count as dead.
      if (!this.#isMember(object)) this.#forget(name);
      this.#onApplied(LEASES.kind, { type, object });
      return;
    }
    if (this.#isOfFormerGroup(object)) return;
    const nowMs = performance.now();
    const before = this.#liveness.of(name)?.report ?? null;
    const report = decodeLeaseReport(object);
    this.#liveness.observe(name, report, nowMs);
    const cdn = this.#cdnOf(groupName(group));
    if (cdn === null) return;
    // Most renewals report nothing new and need no work.
    const hasChanged =
      before?.appliedRevision !== report?.appliedRevision ||
      before?.polledRevision !== report?.polledRevision ||
      before?.ready !== report?.ready ||
      before?.notReadyReason !== report?.notReadyReason ||
      before?.trafficOpsProblem !== report?.trafficOpsProblem ||
      before?.diskProblem !== report?.diskProblem ||
      before?.memoryProblem !== report?.memoryProblem ||
      before?.reach?.lostFamily !== report?.reach?.lostFamily ||
      !isDeepStrictEqual(before?.unreachable, report?.unreachable) ||
      !isDeepStrictEqual(lastingParts(before?.site), lastingParts(report?.site)) ||
      (before?.unpolled === 0) !== (report?.unpolled === 0);
    if (hasChanged && this.#manages(cdn)) this.#controllers?.onReport(this.#keyOf(group), cdn);
  }

  /** Finds the members that have become live or dead since the last call. */
  #tick(): void {
    const nowMs = performance.now();
    void this.#probe.tick();
    this.#deadMonitors.check();
    void this.#namespaceDeletion.tick();
    for (const member of this.#liveness.members) {
      const { group } = parseMemberName(member);
      const cdn = this.#cdnOf(group);
      const isLive = this.#liveness.isLive(member, nowMs);
      if (cdn === null || isLive === this.#live.has(member)) continue;
      if (isLive) this.#live.add(member);
      else this.#live.delete(member);
      this.#enqueue(group, cdn);
    }
  }

  /** Returns false if the Lease's group was deleted, or scaled down below this member. */
  #isMember({ metadata }: Stored<Lease>): boolean {
    const { group, ordinal } = parseMemberName(metadata.name);
    const resource = this.#cluster.groups.get(this.#keyOf(group));
    const isOwner = metadata.ownerReferences?.some(({ uid }) => uid === resource?.metadata.uid) ?? false;
    return isOwner && ordinal < (resource?.spec.replicas ?? 0);
  }

  /** Returns true for the Lease of a deleted group, if a new group has its name. */
  #isOfFormerGroup({ metadata }: Stored<Lease>): boolean {
    const current = this.#cluster.groups.get(this.#keyOf(parseMemberName(metadata.name).group));
    const owner = controllerOf({ metadata });
    return current !== undefined && owner !== undefined && owner.uid !== current.metadata.uid;
  }

  #forget(member: string): void {
    this.#liveness.forget(member);
    this.#live.delete(member);
  }

  #cdnOf(group: GroupName): CdnName | null {
    const resource = this.#cluster.groups.get(this.#keyOf(group));
    return resource === undefined ? null : cdnName(resource.spec.cdn);
  }

  #enqueueOwner({ metadata }: KubeObject, kind: string): void {
    const group = metadata?.labels?.[GROUP_LABEL];
    if (group === undefined) {
      // It belongs to the whole CDN.
      for (const cdn of this.#controllers?.cdns.cdns ?? []) this.#controllers?.cdns.enqueue(cdn);
      return;
    }
    const cdn = this.#cdnOf(groupName(group));
    if (cdn === null) return;
    if (PLANNED_ON.has(kind)) this.#enqueue(group, cdn);
    else if (this.#manages(cdn)) this.#controllers?.context.groupQueue.add(this.#keyOf(group));
  }

  #enqueue(group: string, cdn: string): void {
    if (this.#manages(cdn)) this.#controllers?.enqueue(this.#keyOf(group), cdnName(cdn));
    // Its CDN may have no operator at all.
    else this.#updateStatus(group);
  }

  #updateStatus(group: string): void {
    this.#controllers?.context.statusQueue.add(this.#keyOf(group));
  }

  #manages(cdn: string): boolean {
    const { settings } = this.#options;
    return settings.cdn === null || settings.cdn === cdn;
  }

  /** Key of a group or a pod in its store. */
  #keyOf(name: string): string {
    return `${this.#options.settings.namespace}/${name}`;
  }
}

/** The leader gives up early enough that there are never two. */
const electionTiming = (leaseMs: number): ElectionTiming => ({
  leaseMs,
  renewMs: Math.round(0.7 * leaseMs),
  retryMs: Math.min(1500, Math.round(0.15 * leaseMs)),
});

/** Returns true if only the status or irrelevant metadata of a group has changed. */
const hasSameIntent = (one: Stored<TrafficMonitorGroup>, other: Stored<TrafficMonitorGroup>): boolean =>
  isDeepStrictEqual(intentOf(one), intentOf(other));

const intentOf = ({ spec, metadata, status }: Stored<TrafficMonitorGroup>): unknown => [
  spec,
  metadata.deletionTimestamp,
  metadata.finalizers,
  metadata.labels,
  metadata.annotations?.[GROUP_LIST_ANNOTATION],
  isRetired({ metadata }),
  // The disruption budgets depend on it.
  status?.stall?.change,
];
