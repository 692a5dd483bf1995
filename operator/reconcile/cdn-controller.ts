import { isDeepStrictEqual } from 'node:util';
import { namedCachegroupPlaces } from '../../common/assignment/cachegroup-places.ts';
import { type CachegroupPlace, isUnplaced, unplacedWarning } from '../../common/assignment/closest.ts';
import type { AssignmentDocument, GroupMember } from '../../common/assignment/document.ts';
import { type CdnName, cdnName, type GroupName } from '../../common/ids.ts';
import { CONFIG_MAPS } from '../../common/kube/objects.ts';
import type { Log } from '../../common/log.ts';
import { type Split, splitAmongSites } from '../../common/sites/split.ts';
import { FileInConfigMap } from '../../common/snapshot/cdn-file/file-in-config-map.ts';
import type { MonitoringConfig } from '../../common/snapshot/monitoring.ts';
import { type Connection, connectionRisk } from '../../common/traffic-ops/session.ts';
import { type CdnPlan, planCdn, selectProblems } from '../planning/cdn-plan.ts';
import type { GroupFacts, PlanFacts } from '../planning/group-facts.ts';
import type { TrafficOpsAccess } from '../resources/group-plan.ts';
import { groupObjectName, memberName, snapshotConfigMapName } from '../resources/names.ts';
import { SNAPSHOT_PIECES } from '../resources/snapshot-config-maps.ts';
import { keepCdnObjects, type WriteFailure } from './cdn-objects.ts';
import type { Outcome } from './controller.ts';
import { buildMembers, groupLife, unreachableCachegroups, type Watching } from './group-members.ts';
import { monitorsCount, monitorsTrial, type Tester } from './monitors-trial.ts';
import { cdnKey, listGroups, listReports, type OperatorContext } from './operator-context.ts';
import { byAge, chooseTrafficOps, type ResolvedGroup, specVersion } from './resolve-group.ts';
import { monitorsNow, runningPods } from './running-pods.ts';
import { loadSavedSnapshot } from './saved-snapshot.ts';
import { type KeeperOptions, SnapshotKeeper } from './snapshot-keeper.ts';
import { StoredDocuments } from './stored-documents.ts';
import { allowedAccess, checkSecretAllows, trafficOpsConnection } from './traffic-ops-access.ts';

/** The leader's state for one CDN. */
export interface CdnView {
  readonly access: TrafficOpsAccess;
  readonly keeper: SnapshotKeeper;
  /** Null until the first plan. */
  plan: CdnPlan | null;
  /** How the sites share the CDN. Null without a site, and until the first plan. */
  split: Split | null;
  /** The `specVersion` of each group at the last planning run. */
  plannedSpecs: ReadonlySet<string>;
  /** The duration of the last planning run. */
  planMs: number;
  /** The error from writing the CDN's objects, or null if they are written. */
  writeFailure: WriteFailure | null;
  /** The warnings that were logged and still apply. */
  warnings: readonly string[];
  /** Group → the facts that it was last queued for, so that it is queued again only if they change. */
  readonly queuedFor: Map<GroupName, string>;
}

/** The part of a CDN that this operator plans. */
interface Share {
  readonly split: Split | null;
  readonly places: readonly CachegroupPlace[];
}

/** Planning waits this long for more changes, or `REST_FACTOR` times as long as the last plan took. */
const BATCH_MS = 100;
const REST_FACTOR = 4;

/** The pause before failed writes are retried. */
const RETRY_MS = 10_000;

/**
 * Plans who polls what in each CDN, from its groups, their Leases and pods, and Traffic Ops. Also writes the
 * routers' Service and the copy of the snapshot. The group controller writes the planned documents.
 */
export class CdnController {
  readonly #context: OperatorContext;
  readonly #views = new Map<CdnName, CdnView>();
  /** The documents that groups have. */
  readonly documents: StoredDocuments;
  readonly #shares = new WeakMap<MonitoringConfig, Share>();

  constructor(context: OperatorContext) {
    this.#context = context;
    const { cluster, settings, log } = context;
    this.documents = new StoredDocuments(cluster.storeOf(CONFIG_MAPS.kind), settings.namespace, log);
  }

  /** Returns null if the CDN has not been reconciled yet. */
  viewOf(cdn: CdnName): CdnView | null {
    return this.#views.get(cdn) ?? null;
  }

  get cdns(): IterableIterator<CdnName> {
    return this.#views.keys();
  }

  async stop(): Promise<void> {
    await Promise.all([...this.#views.values()].map(({ keeper }) => keeper.stop()));
    this.#views.clear();
  }

  /** Plans a CDN again soon. */
  enqueue(cdn: CdnName): void {
    const planMs = this.#views.get(cdn)?.planMs ?? 0;
    this.#context.cdnQueue.addAfter(cdn, Math.max(BATCH_MS, REST_FACTOR * planMs));
  }

  async reconcile(key: string): Promise<Outcome> {
    const cdn = cdnName(key);
    const [first, ...others] = listGroups(this.#context, cdn);
    if (first === undefined) {
      await this.#forget(cdn);
      return {};
    }
    const groups = [first, ...others] as const;
    const view = await this.#ensureView(cdn, groups);
    const { snapshot } = view.keeper;
    const nowMs = this.#context.nowMs();
    // A group that may not use any Traffic Ops gets no monitors.
    const planned = groups.filter(({ plan }) => allowedAccess(this.#context, plan) !== null);
    // If all of these are being deleted, they keep their cachegroups: a new group may still become allowed.
    if (snapshot !== null && planned.some(({ state }) => state !== 'leaving')) {
      const before = view.plan;
      view.plan = planCdn(
        this.#collectFacts(cdn, planned, snapshot.monitoring, nowMs),
        before?.memory ?? null,
      );
      view.split = this.#shareOf(snapshot.monitoring).split;
      view.planMs = this.#context.nowMs() - nowMs;
      this.#context.metrics.planned(cdn, view.plan);
      logPlan(this.#logOf(cdn), before, view.plan);
      this.#warnOfPlaces(cdn, view, planned, snapshot.monitoring);
    }
    view.plannedSpecs = new Set(groups.map(specVersion));
    this.#enqueueGroups(view, groups);
    this.#context.cdnObjectsQueue.add(cdn);
    const wakeAtMs = view.plan?.wakeAtMs ?? null;
    return wakeAtMs === null ? {} : { requeueAfterMs: Math.max(BATCH_MS, wakeAtMs - nowMs) };
  }

  /**
   * Writes the CDN's shared objects. Separate from planning, so that a hanging write cannot delay a failover.
   */
  async keepObjects(key: string, signal: AbortSignal): Promise<Outcome> {
    const cdn = cdnName(key);
    const view = this.#views.get(cdn);
    const groups = listGroups(this.#context, cdn);
    if (view === undefined || groups.length === 0) return {};
    view.writeFailure = await keepCdnObjects(this.#context, cdn, view.keeper.gzipped, groups, signal);
    this.#enqueueGroups(view, groups);
    return view.writeFailure?.isTransient === true ? { requeueAfterMs: RETRY_MS } : {};
  }

  #collectFacts(
    cdn: CdnName,
    groups: readonly ResolvedGroup[],
    monitoring: MonitoringConfig,
    nowMs: number,
  ): PlanFacts {
    const { liveness, cluster } = this.#context;
    const planned = this.#views.get(cdn)?.plan?.documents;
    const documents = new Map<GroupName, AssignmentDocument>();
    for (const { plan } of groups) {
      const document = this.documents.of(plan, planned?.get(plan.name));
      if (document !== null) documents.set(plan.name, document);
    }
    const facts = groups.map(({ plan, state, location, wasOnDuty, assignment }): GroupFacts => {
      const replicas = monitorsNow(plan.replicas, runningPods(cluster, plan));
      const known = documents.get(plan.name) ?? null;
      const members = buildMembers({ plan: { ...plan, replicas }, state }, cluster.pods, known);
      return {
        ...assignment,
        ...groupLife(members, liveness, this.#watching(plan, members, nowMs), nowMs),
        name: plan.name,
        state,
        wasOnDuty,
        coordinates: location === null ? null : (monitoring.cachegroups.get(location) ?? null),
        members,
        unreachable: unreachableCachegroups(members, liveness, nowMs),
      };
    });
    const reports = groups.flatMap(({ plan }) => listReports(plan, liveness));
    return {
      cdn,
      groups: facts,
      cachegroups: this.#shareOf(monitoring).places,
      documents,
      reportedRevision: Math.max(0, ...reports.map(({ appliedRevision }) => appliedRevision)),
      nowMs,
    };
  }

  #watching(
    { uid, namespace, name }: ResolvedGroup['plan'],
    members: readonly GroupMember[],
    nowMs: number,
  ): Watching {
    const { cluster, firstSeen } = this.#context;
    const set = cluster.storeOf('StatefulSet').get(`${namespace}/${groupObjectName(name)}`);
    return {
      groupMs: firstSeen.record(uid, nowMs),
      podsMs: set === undefined ? null : firstSeen.record(set.metadata.uid, nowMs),
      pods: members.flatMap((member) => cluster.pods.get(`${namespace}/${member.name}`) ?? []),
    };
  }

  #shareOf(monitoring: MonitoringConfig): Share {
    return this.#shares.getOrInsertComputed(monitoring, () =>
      shareOf(monitoring, this.#context.settings.site?.name ?? null),
    );
  }

  /** Starts a new keeper if the access to Traffic Ops has changed. */
  async #ensureView(cdn: CdnName, groups: readonly [ResolvedGroup, ...ResolvedGroup[]]): Promise<CdnView> {
    const access = chooseTrafficOps(groups, (plan) => allowedAccess(this.#context, plan));
    const known = this.#views.get(cdn);
    if (known !== undefined && isDeepStrictEqual(known.access, access)) return known;
    void known?.keeper.stop();
    const { cluster, settings, userAgent } = this.#context;
    const kept = Array.from({ length: SNAPSHOT_PIECES }, (_, piece) =>
      cluster.storeOf(CONFIG_MAPS.kind).get(`${settings.namespace}/${snapshotConfigMapName(cdn, piece)}`),
    ).filter((map) => map !== undefined);
    const risk = connectionRisk(access);
    if (risk !== null) this.#logOf(cdn).warning(risk);
    const keeper = new SnapshotKeeper({
      cdn,
      ...this.#sourceOf(cdn, access),
      connect: (signal) => this.#connect(cdn, access.url, signal),
      userAgent,
      shrinkHoldMs: settings.snapshotShrinkHoldMs,
      trial: monitorsTrial(() => this.#testers(cdn, access.url)),
      countAnswering: monitorsCount(() => this.#testers(cdn, access.url)),
      isReleased: (id) =>
        this.#testers(cdn, access.url).some(({ report }) => report.reach?.snapshotId === id),
      maxBytes: settings.trafficOpsMaxBytes,
      saved: await loadSavedSnapshot(kept, cdn, this.#logOf(cdn)),
      log: this.#logOf(cdn),
      onChange: () => this.enqueue(cdn),
      onStatus: (status) => this.#context.metrics.trafficOps(cdn, status),
    });
    const plan = known?.plan ?? null;
    const view: CdnView = {
      access,
      keeper,
      plan,
      split: known?.split ?? null,
      plannedSpecs: new Set(),
      planMs: 0,
      writeFailure: null,
      warnings: [],
      queuedFor: new Map(),
    };
    this.#views.set(cdn, view);
    keeper.start();
    return view;
  }

  #sourceOf(
    cdn: CdnName,
    { url, cdnConfigMap: name }: TrafficOpsAccess,
  ): Pick<KeeperOptions, 'url' | 'cdnFile'> {
    if (name === undefined) return { url };
    const { api, settings } = this.#context;
    const where = { api, namespace: settings.namespace, name, log: this.#logOf(cdn) };
    return { url: `ConfigMap ${settings.namespace}/${name}`, cdnFile: () => new FileInConfigMap(where) };
  }

  #testers(cdn: CdnName, url: string): Tester[] {
    const { liveness, nowMs } = this.#context;
    const plans = listGroups(this.#context, cdn).flatMap(({ plan }) =>
      plan.trafficOps.url === url ? plan : [],
    );
    const members = plans.flatMap(({ name, replicas }) =>
      Array.from({ length: replicas }, (_, ordinal) => memberName(name, ordinal)),
    );
    return members.flatMap((member) => {
      const report = liveness.of(member)?.report;
      return report === undefined ? [] : { report, isLive: liveness.isLive(member, nowMs()) };
    });
  }

  /** Warns once about each group whose location has no coordinates. That matters only beside other groups. */
  #warnOfPlaces(
    cdn: CdnName,
    view: CdnView,
    groups: readonly ResolvedGroup[],
    { cachegroups }: MonitoringConfig,
  ): void {
    const warnings = groups.flatMap(({ plan, location, assignment }) => {
      if (groups.length === 1 || location === null || assignment.strategy === 'buckets') return [];
      return isUnplaced(cachegroups.get(location) ?? null)
        ? unplacedWarning(`group "${plan.name}"`, location)
        : [];
    });
    const log = this.#logOf(cdn);
    for (const warning of warnings) if (!view.warnings.includes(warning)) log.warning(warning);
    view.warnings = warnings;
  }

  /** Connects with the credentials of the oldest group whose Secret can be used. */
  async #connect(cdn: CdnName, url: string, signal: AbortSignal): Promise<Connection> {
    const plans = byAge(listGroups(this.#context, cdn)).map(({ plan }) => plan);
    const allowed = plans.flatMap((plan) => allowedAccess(this.#context, plan) ?? []);
    // The Secrets of a CDN's first groups may not have been checked yet.
    const isChecked = allowed.length > 0;
    const accesses = (isChecked ? allowed : plans.map(({ trafficOps }) => trafficOps)).filter(
      (access) => access.url === url,
    );
    const different = new Map(accesses.map((access) => [JSON.stringify(access), access]));
    const problems: unknown[] = [];
    for (const access of different.values()) {
      try {
        if (!isChecked) await checkSecretAllows(this.#context, access, signal);
        return await trafficOpsConnection(this.#context, access, signal);
      } catch (error) {
        signal.throwIfAborted();
        problems.push(error);
      }
    }
    throw problems[0] ?? new Error('no group of the CDN may use it yet, see the condition Degraded');
  }

  #logOf(cdn: CdnName): Log {
    return this.#context.log.about('CDN', cdnKey(this.#context.settings.namespace, cdn));
  }

  async #forget(cdn: CdnName): Promise<void> {
    const view = this.#views.get(cdn);
    this.#views.delete(cdn);
    await view?.keeper.stop();
    this.#context.metrics.cdnGone(cdn);
  }

  /** Queues the groups for which something has changed. */
  #enqueueGroups(view: CdnView, groups: readonly ResolvedGroup[]): void {
    const { plan, split, keeper, writeFailure, queuedFor, plannedSpecs } = view;
    const common = JSON.stringify([
      plan?.revision,
      keeper.factsRevision,
      writeFailure,
      split?.hash,
      split?.isListed,
    ]);
    const targets = findTakeoverTargets(plan);
    for (const resolved of groups) {
      const { plan: group } = resolved;
      const own = JSON.stringify([
        plannedSpecs.has(specVersion(resolved)),
        // A resumed group needs the document that the others already have.
        plan?.documents.get(group.name)?.revision,
        plan?.inactiveGroups.has(group.name),
        plan?.withoutBackup.get(group.name),
        plan === null ? [] : selectProblems(group.name, plan.plan.problems),
      ]);
      const now = `${specVersion(resolved)} ${common} ${own}`;
      if (queuedFor.get(group.name) === now) continue;
      queuedFor.set(group.name, now);
      const key = `${group.namespace}/${group.name}`;
      if (targets.has(group.name)) this.#context.groupQueue.addFirst(key);
      else this.#context.groupQueue.add(key);
    }
  }
}

function shareOf(monitoring: MonitoringConfig, site: string | null): Share {
  const places = namedCachegroupPlaces(monitoring);
  if (site === null) return { split: null, places };
  const split = splitAmongSites(monitoring, site);
  const own = new Set(split.share);
  return { split, places: places.filter(({ name }) => own.has(name)) };
}

/** The targets of failovers and handovers. Their documents are written first. */
function findTakeoverTargets(plan: CdnPlan | null): ReadonlySet<GroupName> {
  if (plan === null) return new Set();
  return new Set([
    ...plan.plan.failovers.map(({ standIn }) => standIn),
    ...plan.memory.ownership.pending.map(({ to }) => to),
  ]);
}

/** Logs what is new in a plan: groups that are inactive or back, and each revision. */
function logPlan(log: Log, before: CdnPlan | null, plan: CdnPlan): void {
  for (const group of plan.inactiveGroups) {
    if (before?.inactiveGroups.has(group) !== true) {
      log.warning(`group ${group} has no live monitor: other groups poll its cachegroups until it is back`);
    }
  }
  for (const group of before?.inactiveGroups ?? []) {
    if (!plan.inactiveGroups.has(group)) log.info(`group ${group} is back: it gets its cachegroups again`);
  }
  if (before?.revision === plan.revision) return;
  const { owners } = plan.plan;
  const pending = plan.memory.ownership.pending.length;
  log.info(
    `assignment revision ${plan.revision}: ${owners.size} cachegroups, ${plan.documents.size} groups, ${pending} handovers in progress, ${plan.plan.failovers.length} failed over`,
  );
}
