import { isDeepStrictEqual } from 'node:util';
import type { AssignmentDocument, Failover, Handover } from '../../common/assignment/document.ts';
import { type CachegroupName, monitorName } from '../../common/ids.ts';
import type { Stored } from '../../common/kube/objects.ts';
import type {
  MemberStatus,
  TrafficMonitorGroup,
  TrafficMonitorGroupStatus,
} from '../api/v1alpha1/trafficmonitorgroup.ts';
import { GROUPS } from '../kube/kinds.ts';
import { type CdnPlan, selectProblems } from '../planning/cdn-plan.ts';
import { FIELD_MANAGER, groupSelector, memberName } from '../resources/names.ts';
import type { CdnController, CdnView } from './cdn-controller.ts';
import { type Findings, isGood, type KnownCondition, transitions, updateConditions } from './conditions.ts';
import type { Outcome } from './controller.ts';
import { buildConditions, type ConditionFacts, type MemberFacts, type Wait } from './group-conditions.ts';
import type { GroupController } from './group-controller.ts';
import type { OperatorContext } from './operator-context.ts';
import { explainSilence } from './pod-trouble.ts';
import { type ResolvedGroup, resolveGroup } from './resolve-group.ts';
import {
  isRollingOut,
  monitorsNow,
  type RunningPods,
  runningPods,
  type StatefulSetFacts,
} from './running-pods.ts';

/** Writes the status of each group. Separate from `GroupController`, so that monitors never wait for it. */
export class StatusController {
  readonly #context: OperatorContext;
  readonly #cdns: CdnController;
  readonly #groups: GroupController;
  readonly #writer: GroupStatusWriter;

  constructor(context: OperatorContext, cdns: CdnController, groups: GroupController) {
    this.#context = context;
    this.#cdns = cdns;
    this.#groups = groups;
    this.#writer = new GroupStatusWriter(context);
  }

  async reconcile(key: string, signal: AbortSignal): Promise<Outcome> {
    const { cluster, settings, metrics } = this.#context;
    const resource = cluster.groups.get(key);
    if (resource === undefined) {
      metrics.groupGone(key);
      this.#writer.forget(key);
      return {};
    }
    const group = resolveGroup(resource, settings);
    const view = this.#cdns.viewOf(group.plan.cdn);
    if (view === null) return {};
    const known = this.#cdns.documents.of(group.plan, view.plan?.documents.get(group.plan.name));
    const writeFailure = this.#groups.errorOf(key) ?? view.writeFailure?.problem ?? null;
    const inputs = { view, writeFailure, wait: this.#groups.waitOf(key), stored: known };
    const wakeMs = await this.#writer.write(resource, group, inputs, signal);
    return wakeMs === null ? {} : { requeueAfterMs: wakeMs };
  }
}

/** Input for a group's status that is not in the watched objects. */
interface StatusInputs {
  readonly view: CdnView;
  /** The error from applying the objects, or null. */
  readonly writeFailure: string | null;
  /** The reason why a change is not complete yet, or null. */
  readonly wait: Wait | null;
  /** The document that the group's monitors can read. */
  readonly stored: AssignmentDocument | null;
}

/**
 * The recheck interval while it is unclear whether a monitor is live. Monitors renew their Leases every 2 s.
 */
const UNCONFIRMED_RECHECK_MS = 1000;

/**
 * Monitors may need this long to apply a revision, more with many groups. Only longer delays are reported.
 */
const APPLYING_MS = 5000;
const APPLYING_GROUP_MS = 50;

/** Reports the state of each group: status, conditions, events, metrics. Writes only changes. */
class GroupStatusWriter {
  readonly #context: OperatorContext;
  /** Key → the last written status and the version before it. Counts until the watch reports the write. */
  readonly #written = new Map<
    string,
    { readonly baseVersion: string; readonly status: TrafficMonitorGroupStatus }
  >();

  constructor(context: OperatorContext) {
    this.#context = context;
  }

  /** @param key `namespace/name` of a group that is gone */
  forget(key: string): void {
    this.#written.delete(key);
  }

  /** Returns the ms until the status must be recomputed even without events, or null. */
  async write(
    resource: Stored<TrafficMonitorGroup>,
    group: ResolvedGroup,
    inputs: StatusInputs,
    signal: AbortSignal,
  ): Promise<number | null> {
    const { statusApi, metrics, wallMs, nowMs, liveness } = this.#context;
    const { name, namespace = '', generation = 0, resourceVersion } = resource.metadata;
    const key = `${namespace}/${name}`;
    const { view } = inputs;
    const written = this.#written.get(key);
    const current = written?.baseVersion === resourceVersion ? written.status : resource.status;
    const before = current?.conditions ?? [];
    const running = runningPods(this.#context.cluster, group.plan);
    const set = (running.live ?? {}) as StatefulSetFacts;
    const members = await this.#collectMembers(group, running, signal);
    // A new operator counts all members as live at first, so the old status is more accurate.
    if (before.length > 0 && members.some(({ name }) => liveness.isUnconfirmed(name, nowMs())))
      return UNCONFIRMED_RECHECK_MS;
    const facts = this.#factsOf(group, inputs, running, members, before);
    const findings = buildConditions(facts);
    const cachegroups = cachegroupsOf(group, view);
    const status: TrafficMonitorGroupStatus = {
      observedGeneration: generation,
      replicas: set.status?.replicas ?? 0,
      readyReplicas: set.status?.readyReplicas ?? 0,
      selector: selectorText(groupSelector(group.plan.cdn, group.plan.name)),
      revision: facts.revision,
      appliedMembers: `${appliedCount(facts)}/${facts.members.length}`,
      onDuty: !facts.inactive,
      cachegroupCount: cachegroups.length,
      cachegroups,
      handovers: handoversOf(group, view),
      failovers: failoversOf(group, view),
      members: this.#memberStatuses(namespace, members),
      conditions: updateConditions(before, findings, { generation, nowMs: wallMs() }),
    };
    metrics.group(key, name, {
      cdn: group.plan.cdn,
      cachegroups: cachegroups.length,
      members: facts.members.length,
      live: facts.members.filter(({ live }) => live).length,
      ready: facts.members.filter(({ live, ready }) => live && ready).length,
      applied: appliedCount(facts),
      conditions: findings,
    });
    const wakeMs = earliest([
      ...members.map(({ requeueAfterMs }) => requeueAfterMs),
      applyingMs(facts, view, this.#context),
    ]);
    if (isDeepStrictEqual(status, current)) return wakeMs;
    await statusApi.mergePatch(
      GROUPS,
      { name, namespace },
      { status },
      { subresource: 'status', fieldManager: FIELD_MANAGER, signal },
    );
    this.#written.set(key, { baseVersion: resourceVersion, status });
    this.#announce(resource, before, findings);
    return wakeMs;
  }

  #announce(
    resource: Stored<TrafficMonitorGroup>,
    before: Parameters<typeof transitions>[0],
    findings: Findings,
  ): void {
    const { name, namespace = '', uid } = resource.metadata;
    const subject = { apiVersion: GROUPS.apiVersion, kind: GROUPS.kind, name, namespace, uid };
    const log = this.#context.log.about(GROUPS.kind, `${namespace}/${name}`);
    for (const { type, finding } of transitions(before, findings)) {
      const good = isGood(type, finding) || type === 'Progressing';
      const text = `${type} is ${finding.status}, ${finding.reason}: ${finding.message}`;
      if (good) log.info(text);
      else log.warning(text);
      this.#context.events.record(subject, {
        type: good ? 'Normal' : 'Warning',
        reason: finding.reason,
        action: `Observe${type}`,
        note: text,
      });
    }
  }

  #factsOf(
    group: ResolvedGroup,
    { view, writeFailure, wait, stored }: StatusInputs,
    { live, pods }: RunningPods,
    members: readonly MemberFacts[],
    before: readonly KnownCondition[],
  ): ConditionFacts {
    const { plan, state, isForegroundDeleted } = group;
    const { plan: cdnPlan, keeper } = view;
    const { nowMs } = this.#context;
    return {
      paused: state === 'paused',
      leaving: state === 'leaving',
      foregroundDeleted: isForegroundDeleted,
      members,
      // A paused group keeps an older revision on purpose.
      revision: (state === 'paused' ? stored?.revision : cdnPlan?.revision) ?? 0,
      revisionIsNew: cdnPlan !== null && nowMs() < appliedByMs(cdnPlan),
      rollingOut: isRollingOut(live as StatefulSetFacts | undefined, pods),
      wait,
      handovers: handoversOf(group, view).length,
      inactive: cdnPlan?.inactiveGroups.has(plan.name) ?? false,
      failoverCount: failoversOf(group, view).filter(({ standIn }) => standIn === plan.name).length,
      applyError: writeFailure,
      trafficOps: keeper.facts,
      secret: `${plan.namespace}/${plan.trafficOps.secretName}`,
      lastTrafficOpsCondition: before.find(({ type }) => type === 'TrafficOpsReachable') ?? null,
      problems: selectProblems(plan.name, cdnPlan?.plan.problems ?? []),
      cachegroups: cdnPlan?.plan.owners.size ?? 0,
      withoutBackup: cdnPlan?.withoutBackup.get(plan.name) ?? [],
      lastPathsCondition: before.find(({ type }) => type === 'FailoverPathsOpen') ?? null,
    };
  }

  async #collectMembers(
    { plan, state }: ResolvedGroup,
    running: RunningPods,
    signal: AbortSignal,
  ): Promise<(MemberFacts & { requeueAfterMs: number | null })[]> {
    const { liveness, nowMs } = this.#context;
    const set = running.live as StatefulSetFacts | undefined;
    // A new number of replicas does not count during a pause.
    const length = (state === 'paused' ? set?.spec?.replicas : null) ?? monitorsNow(plan.replicas, running);
    const members = Array.from({ length }, async (_, ordinal) => {
      const name = memberName(plan.name, ordinal);
      const report = liveness.of(name)?.report;
      const live = liveness.isLive(name, nowMs());
      const silence = live ? null : await explainSilence(this.#context, plan, name, running, signal);
      return {
        name,
        live,
        ready: report?.ready ?? false,
        notReadyReason: (live ? report?.notReadyReason : silence?.cause) ?? '',
        trafficOpsProblem: report?.trafficOpsProblem ?? '',
        appliedRevision: report?.appliedRevision ?? 0,
        starting: silence?.isStarting ?? false,
        requeueAfterMs: silence?.requeueAfterMs ?? null,
      };
    });
    return Promise.all(members);
  }

  #memberStatuses(namespace: string, members: readonly MemberFacts[]): MemberStatus[] {
    const { liveness, cluster } = this.#context;
    return members.map(({ name, live, ready, appliedRevision }) => {
      const report = liveness.of(name)?.report;
      const node = cluster.pods.get(`${namespace}/${name}`)?.spec?.nodeName;
      return {
        name: monitorName(name),
        ...(node === undefined ? {} : { node }),
        live,
        ready: live && ready,
        ...(report === undefined
          ? {}
          : { appliedRevision, polledRevision: report.polledRevision, unpolledCachegroups: report.unpolled }),
      };
    });
  }
}

function cachegroupsOf({ plan }: ResolvedGroup, { plan: cdnPlan }: CdnView): CachegroupName[] {
  if (cdnPlan === null) return [];
  return [...cdnPlan.memory.ownership.owners]
    .filter(([, owners]) => owners.includes(plan.name))
    .map(([cachegroup]) => cachegroup)
    .sort();
}

function handoversOf({ plan }: ResolvedGroup, { plan: cdnPlan }: CdnView): Handover[] {
  const pending = cdnPlan?.memory.ownership.pending ?? [];
  return pending
    .filter(({ from, to }) => from === plan.name || to === plan.name)
    .map(({ cachegroup, from, to }) => ({ cachegroup, from, to }));
}

function failoversOf({ plan }: ResolvedGroup, { plan: cdnPlan }: CdnView): Failover[] {
  const failovers = cdnPlan?.plan.failovers ?? [];
  return failovers.filter(({ home, standIn }) => home === plan.name || standIn === plan.name);
}

const appliedCount = ({ members, revision }: ConditionFacts): number =>
  members.filter(({ appliedRevision }) => revision > 0 && appliedRevision === revision).length;

/** The monotonic time by which all monitors should have applied the revision. */
const appliedByMs = ({ memory }: CdnPlan): number =>
  memory.revisedMs + APPLYING_MS + APPLYING_GROUP_MS * memory.activity.size;

/** Returns the ms until a revision that is not applied everywhere must be reported, or null. */
function applyingMs(
  { members, revision }: ConditionFacts,
  { plan }: CdnView,
  { nowMs }: OperatorContext,
): number | null {
  const isBehind = members.some(({ live, appliedRevision }) => live && appliedRevision < revision);
  const leftMs = plan === null ? 0 : appliedByMs(plan) - nowMs();
  return isBehind && leftMs > 0 ? leftMs : null;
}

function earliest(times: readonly (number | null)[]): number | null {
  const known = times.filter((time) => time !== null);
  return known.length === 0 ? null : Math.ceil(Math.min(...known));
}

const selectorText = (labels: Readonly<Record<string, string>>): string =>
  Object.entries(labels)
    .map(([key, value]) => `${key}=${value}`)
    .join(',');
