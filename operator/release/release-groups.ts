import type { KubeApi } from '../../common/kube/api.ts';
import {
  ApiError,
  isConflict,
  isDryRunUnsupported,
  isNotFound,
  nullIfNotFound,
} from '../../common/kube/api-error.ts';
import type { Stored } from '../../common/kube/objects.ts';
import { messageOf } from '../../common/log.ts';
import type { Clock } from '../../common/time.ts';
import type { TrafficMonitorGroup } from '../api/v1alpha1/trafficmonitorgroup.ts';
import { GROUPS } from '../kube/kinds.ts';
import { FINALIZER, unsetFinalizer } from '../reconcile/finalizer.ts';
import { GROUP_LIST_ANNOTATION, RELEASE_LABEL, RETIRED_ANNOTATION } from '../resources/names.ts';
import { type DesiredGroup, refusalToEndCdn } from './desired-groups.ts';

export interface ReleaseGroupsOptions {
  readonly api: KubeApi;
  readonly namespace: string;
  /** Name of the Helm release. */
  readonly release: string;
  readonly cdn: string;
  /** Labels of every group, in addition to those by which the release finds it. */
  readonly labels?: Readonly<Record<string, string>>;
  /** The time limit for the whole command. */
  readonly deadlineMs: number;
  readonly clock: Clock;
  readonly log: (line: string) => void;
}

/** The groups in the values of a release. */
export interface GroupList {
  readonly groups: readonly DesiredGroup[];
  /** Once all groups of the list have this hash, the operator retires the release's other groups. */
  readonly hash: string;
  /** `job`: this program applies the groups. `helm`: they are objects of the release. */
  readonly owner: 'job' | 'helm';
}

/** A retry would fail too: the values or the cluster must change first. */
export class RefusedError extends Error {
  override readonly name = 'RefusedError';
}

type Group = Stored<TrafficMonitorGroup>;

/** Field manager of the fields that the chart's values set. */
const CHART = 'traffic-monitor-chart';
const COMPARE_OPTIONS = 'argocd.argoproj.io/compare-options';
/**
 * Argo CD may track objects by that label. It would prune the groups, which are in no manifest, and when it
 * deletes the Application, it would wait for their finalizers instead of starting the uninstall Job.
 */
const KEPT_BY_ARGO_CD = {
  [COMPARE_OPTIONS]: 'IgnoreExtraneous',
  'argocd.argoproj.io/sync-options': 'Prune=false,Delete=false',
};

const POLL_INTERVAL_MS = 500;
/** Limit for removing the finalizer of one group, after the deadline of the command. */
const FINALIZER_TIMEOUT_MS = 30_000;

/**
 * The TrafficMonitorGroups of one Helm release. By default Helm does not create them itself: it must know every kind of a
 * release before it creates the first object, so a release cannot have both a CRD and its resources.
 */
export class ReleaseGroups {
  readonly #options: ReleaseGroupsOptions;
  readonly #endMs: number;

  constructor(options: ReleaseGroupsOptions) {
    this.#options = options;
    this.#endMs = options.clock.now() + options.deadlineMs;
  }

  /**
   * Creates and changes these groups after a dry run.
   *
   * @throws {RefusedError} if a group is rejected or belongs to another release, or if a CDN would lose all
   * its monitors. The error names all these groups, and no group has been changed
   */
  async apply(list: GroupList): Promise<void> {
    const { groups, hash, owner } = list;
    const present = await this.#untilKnown();
    this.#refuseEnd(groups, present);
    this.#refuseForeign(groups, present);
    if (owner === 'helm') {
      for (const group of present)
        if (groups.some(({ name }) => name === group.metadata.name)) await this.#leaveToHelm(group);
      return;
    }
    await this.#untilGone(groups, present);
    await this.#tryAll(list);
    for (const group of groups) {
      await this.#write(group, hash, false);
      this.#options.log(`group ${group.name} applied`);
    }
  }

  /** Ends a retirement, and gives up all fields without changing them, or Helm could not change them later. */
  async #leaveToHelm({ metadata: { name } }: Group): Promise<void> {
    const { log, api, namespace } = this.#options;
    for (;;) {
      const { managedFields = [], resourceVersion } = await api.getManagers(GROUPS, { namespace, name });
      const others = managedFields.filter(({ manager }) => manager !== CHART);
      if (others.length === managedFields.length) return;
      const annotations = { [RETIRED_ANNOTATION]: null, [COMPARE_OPTIONS]: null };
      // An empty list would leave the field as it is.
      const metadata = { resourceVersion, annotations, managedFields: others.length > 0 ? others : [{}] };
      try {
        await api.mergePatch(GROUPS, { namespace, name }, { metadata });
        return log(`group ${name} is an object of the release`);
      } catch (error) {
        // The operator has written its status.
        if (!isConflict(error) || this.#isLate()) throw error;
      }
    }
  }

  /**
   * Deletes the groups of the release and removes their finalizers. If other groups of the CDN stay, it first
   * waits for a handover until the deadline.
   *
   * @param hasOperator false if no operator is left for the CDN, so that there can be no handover
   */
  async remove({ hasOperator }: { readonly hasOperator: boolean }): Promise<void> {
    const { log, api, namespace } = this.#options;
    const present = await this.#list();
    if (present === null) return log('the API server knows no TrafficMonitorGroups: nothing to remove');
    const ours = this.#ours(present);
    for (const { name, uid } of ours.map(({ metadata }) => metadata)) {
      await ignoringGone(api.delete(GROUPS, { namespace, name }, { preconditions: { uid } }));
      log(`group ${name} deleted`);
    }
    for (const { metadata, spec } of this.#labelled(present).filter((group) => !this.#isOfCdn(group)))
      log(`group ${metadata.name} kept: it has this release's label, but belongs to CDN ${spec.cdn}`);
    const others = this.#others(present);
    if (hasOperator && others.length > 0) {
      log(`waiting for a handover to groups that do not belong to this release: ${namesOf(others)}`);
      await this.#leftOf(ours);
    }
    await this.#removeFinalizers(ours);
  }

  /** Returns the names of the CDN's groups that do not belong to the release, and are not being deleted. */
  async namesOfOthers(): Promise<readonly string[]> {
    const others = this.#others((await this.#list()) ?? []).map(({ metadata }) => metadata);
    return others.filter((metadata) => !isLeaving(metadata)).map(({ name }) => name);
  }

  /**
   * Removes the operator's finalizer from the CDN's other groups, so that deleting them, their namespace or the CRD
   * does not hang. The next operator adds it again.
   */
  async unblockOthers(): Promise<void> {
    for (let isRepeat = false; ; isRepeat = true) {
      const others = this.#others((await this.#list()) ?? []);
      const blocked = others.filter(({ metadata }) => metadata.finalizers?.includes(FINALIZER) === true);
      if (blocked.length === 0) return;
      if (isRepeat && this.#isLate()) throw new Error('an operator keeps adding them again');
      await this.#removeFinalizers(blocked);
      // An operator that is still shutting down adds the finalizer again.
      await this.#pause();
    }
  }

  async #removeFinalizers(groups: readonly Group[]): Promise<void> {
    const { log, api } = this.#options;
    for (;;) {
      try {
        for (const group of await this.#existing(groups)) {
          await unsetFinalizer(api, group, AbortSignal.timeout(FINALIZER_TIMEOUT_MS));
          log(`group ${group.metadata.name}: finalizer removed`);
        }
        return;
      } catch (error) {
        // An operator that is still shutting down may have changed the group.
        if (!isConflict(error) || this.#isLate()) throw error;
        await this.#pause();
      }
    }
  }

  /** Waits until the API server knows the kind, and returns all groups. */
  async #untilKnown(): Promise<readonly Group[]> {
    for (;;) {
      const groups = await this.#list();
      if (groups !== null) return groups;
      if (this.#isLate()) {
        throw new Error(
          'the API server does not know TrafficMonitorGroups: install the chart with crds.enabled=true, or apply the CRD first',
        );
      }
      await this.#pause();
    }
  }

  /** Returns null if the API server does not know the kind. */
  async #list(): Promise<readonly Group[] | null> {
    const { api, namespace } = this.#options;
    return (await api.list(GROUPS, { namespace }).catch(nullIfNotFound))?.items ?? null;
  }

  /** Returns the only groups that the release may change or delete. Anyone can set the label, but the CDN is immutable. */
  #ours(groups: readonly Group[]): Group[] {
    return this.#labelled(groups).filter((group) => this.#isOfCdn(group));
  }

  #others(groups: readonly Group[]): Group[] {
    const ours = this.#ours(groups);
    return groups.filter((group) => this.#isOfCdn(group) && !ours.includes(group));
  }

  #labelled(groups: readonly Group[]): Group[] {
    return groups.filter(({ metadata }) => metadata.labels?.[RELEASE_LABEL] === this.#options.release);
  }

  #isOfCdn({ spec }: Group): boolean {
    return spec.cdn === this.#options.cdn;
  }

  #refuseForeign(desired: readonly DesiredGroup[], present: readonly Group[]): void {
    const ours = this.#ours(present);
    const foreign = present.filter(
      (group) => !ours.includes(group) && desired.some(({ name }) => name === group.metadata.name),
    );
    if (foreign.length === 0) return;
    const { namespace, release } = this.#options;
    const releaseOf = ({ metadata }: Group) => metadata.labels?.[RELEASE_LABEL];
    const described = foreign.map((group) => {
      const { metadata, spec } = group;
      if (!this.#isOfCdn(group)) return `${metadata.name} (CDN ${spec.cdn})`;
      return releaseOf(group) === undefined
        ? metadata.name
        : `${metadata.name} (release ${releaseOf(group)})`;
    });
    const remedy = foreign.every((group) => this.#isOfCdn(group) && releaseOf(group) === undefined)
      ? `add them to the release, whose uninstall then deletes them: kubectl label tmg -n ${namespace} ${foreign.map(({ metadata }) => metadata.name).join(' ')} ${RELEASE_LABEL}=${release}`
      : 'another namespace';
    throw new RefusedError(
      `no group was changed, because these groups do not belong to release ${release}: ${described.join(', ')}. Choose other names, or ${remedy}`,
    );
  }

  #refuseEnd(desired: readonly DesiredGroup[], present: readonly Group[]): void {
    const staying = this.#labelled(present).filter(({ metadata }) => !isLeaving(metadata));
    const reason = refusalToEndCdn({
      ...this.#options,
      wanted: desired.map(({ name }) => name),
      present: staying.map(({ metadata, spec }) => ({ name: metadata.name, spec })),
    });
    if (reason !== null) throw new RefusedError(reason);
  }

  async #tryAll({ groups, hash }: GroupList): Promise<void> {
    const refusals: string[] = [];
    for (const group of groups) {
      try {
        await this.#write(group, hash, true);
      } catch (error) {
        if (isDryRunUnsupported(error)) continue;
        if (!isRefusal(error)) throw error;
        refusals.push(`group ${group.name}: ${messageOf(error)}`);
      }
    }
    if (refusals.length === 0) return;
    const { release, namespace } = this.#options;
    throw new RefusedError(
      `no group was changed:\n${refusals.join('\n')}\nThe new image and settings of the release are already in use: correct the groups and upgrade again, or undo the upgrade: helm rollback ${release} -n ${namespace}`,
    );
  }

  async #write({ name, spec }: DesiredGroup, hash: string, isDryRun: boolean): Promise<void> {
    const { api, namespace, release, cdn } = this.#options;
    const labels = {
      ...this.#options.labels,
      'app.kubernetes.io/name': 'traffic-monitor',
      'app.kubernetes.io/managed-by': 'Helm',
      [RELEASE_LABEL]: release,
    };
    // With these, Helm adopts the group if it becomes an object of the release.
    const adoption = { 'meta.helm.sh/release-name': release, 'meta.helm.sh/release-namespace': namespace };
    const annotations = { ...KEPT_BY_ARGO_CD, ...adoption, [GROUP_LIST_ANNOTATION]: hash };
    const metadata = { name, namespace, labels, annotations };
    const group = { metadata, spec: { ...spec, cdn } };
    // The type requires all fields, but the API server adds defaults, and validates the values.
    await api.apply(GROUPS, group as unknown as Parameters<typeof api.apply<TrafficMonitorGroup>>[1], {
      fieldManager: CHART,
      force: true,
      isDryRun,
    });
  }

  /**
   * Waits until deleted groups that are wanted again are gone: only then can they be created again.
   *
   * @throws Error if this takes too long
   */
  async #untilGone(desired: readonly DesiredGroup[], present: readonly Group[]): Promise<void> {
    const leaving = present.filter(
      ({ metadata }) => isLeaving(metadata) && desired.some(({ name }) => name === metadata.name),
    );
    if (leaving.length === 0) return;
    this.#options.log(`waiting until these deleted groups are gone: ${namesOf(leaving)}`);
    const left = await this.#leftOf(leaving);
    if (left.length === 0) return;
    const takers = present.filter((group) => this.#isOfCdn(group) && !isLeaving(group.metadata));
    const wayOut =
      takers.length === 0
        ? 'Is the operator running? If so, upgrade with these groups under other names, which then take over'
        : `They stay until other groups poll their cachegroups: repair ${namesOf(takers)}, or upgrade with the deleted groups under other names, which then take over`;
    throw new Error(
      `no group was changed, because these deleted groups still exist: ${namesOf(left)}. ${wayOut}`,
    );
  }

  /** Waits until these groups are gone. Returns those that still exist at the deadline. */
  async #leftOf(groups: readonly Group[]): Promise<readonly Group[]> {
    for (;;) {
      const left = await this.#existing(groups);
      if (left.length === 0 || this.#isLate()) return left;
      await this.#pause();
    }
  }

  /** The current versions of these groups, without those that are gone or were recreated. */
  async #existing(groups: readonly Group[]): Promise<readonly Group[]> {
    const uids = new Set(groups.map(({ metadata }) => metadata.uid));
    return ((await this.#list()) ?? []).filter(({ metadata }) => uids.has(metadata.uid));
  }

  #isLate(): boolean {
    return this.#options.clock.now() >= this.#endMs;
  }

  async #pause(): Promise<void> {
    await this.#options.clock.sleep(POLL_INTERVAL_MS, new AbortController().signal);
  }
}

/** Returns true if the API server rejects the values, so that a retry cannot succeed. */
const isRefusal = (error: unknown): boolean =>
  error instanceof ApiError && error.code >= 400 && error.code < 429 && !isConflict(error);

const isLeaving = ({ deletionTimestamp }: Group['metadata']): boolean => deletionTimestamp !== undefined;

const namesOf = (groups: readonly Group[]): string => groups.map(({ metadata }) => metadata.name).join(', ');

async function ignoringGone(action: Promise<unknown>): Promise<void> {
  try {
    await action;
  } catch (error) {
    // A conflict means that another group has taken its name.
    if (!isNotFound(error) && !isConflict(error)) throw error;
  }
}
