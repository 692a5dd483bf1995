import type { KubeApi } from '../../common/kube/api.ts';
import { messageOf } from '../../common/log.ts';
import type { Clock } from '../../common/time.ts';
import type { TrafficMonitorGroup } from '../api/v1alpha1/trafficmonitorgroup.ts';
import { GROUPS } from '../kube/kinds.ts';
import { isRetired } from '../resources/names.ts';
import { RefusedError } from './release-groups.ts';

export interface RolloutOptions {
  readonly api: KubeApi;
  readonly namespace: string;
  readonly cdn: string;
  /** `SETTINGS_HASH` of the release's operator. */
  readonly settingsHash: string;
  readonly deadlineMs: number;
  readonly clock: Clock;
  readonly log: (line: string) => void;
}

/** A group that is not ready. */
interface Pending {
  readonly name: string;
  /** `down`: it has nothing to roll out, but lacks monitors. */
  readonly state: 'stalled' | 'rolling-out' | 'down';
  readonly reason: string;
  readonly message: string;
  readonly lastProgressTime?: string | undefined;
}

const POLL_INTERVAL_MS = 1000;

/** A group must be stalled this long, so that one failed image pull or request does not fail a release. */
const STALLED_MS = 10_000;

/**
 * Waits until all groups of the CDN are ready, except paused and deleted ones, and until the retired ones are deleted.
 *
 * @throws {RefusedError} with the causes, if a group is stalled or the deadline has passed
 */
export async function waitForGroups(options: RolloutOptions): Promise<void> {
  const { clock, deadlineMs, log } = options;
  const endMs = clock.now() + deadlineMs;
  for await (const pending of watchGroups(options, () => true)) {
    if (pending.length === 0) return log('all groups are ready');
    if (clock.now() >= endMs)
      throw failure(`groups are not ready after ${deadlineMs / 1000} s`, pending, options);
  }
}

/**
 * Returns if no rollout is running, or one is still making progress after the deadline. Dead monitors and
 * mistakes in the assignment fields are no rollout.
 *
 * @throws {RefusedError} with the causes, if a group is stalled or none has made progress for `deadlineMs`
 */
export async function checkRollout(options: RolloutOptions): Promise<void> {
  const { clock, deadlineMs, log } = options;
  const isRollout = ({ state, reason }: Pending): boolean => state !== 'down' && reason !== 'SpecProblem';
  const startMs = clock.now();
  let last = { progress: '', ms: startMs };
  for await (const pending of watchGroups(options, isRollout)) {
    if (pending.length === 0) return log('no rollout is stuck');
    const progress = pending.map(({ name, lastProgressTime }) => `${name} ${lastProgressTime}`).join();
    const hasAdvanced = last.progress !== '' && progress !== last.progress;
    if (progress !== last.progress) last = { progress, ms: clock.now() };
    if (hasAdvanced && clock.now() - startMs >= deadlineMs)
      return log('the rollout is still making progress');
    if (clock.now() - last.ms >= deadlineMs)
      throw failure(`the rollout has made no progress for ${deadlineMs / 1000} s`, pending, options);
  }
}

/**
 * Yields the groups that are not ready, once a second, and logs their changes.
 *
 * @throws {RefusedError} if one stays stalled
 */
async function* watchGroups(
  options: RolloutOptions,
  counts: (group: Pending) => boolean,
): AsyncGenerator<readonly Pending[]> {
  const { clock, log } = options;
  let stalledSince = new Map<string, number>();
  let logged: readonly string[] = [];
  for (;;) {
    const pending = (await listPending(options)).filter(counts);
    const lines = pending.map(describe);
    for (const line of lines) if (!logged.includes(line)) log(line);
    logged = lines;
    const stalled = pending.filter(({ state }) => state === 'stalled');
    stalledSince = new Map(stalled.map(({ name }) => [name, stalledSince.get(name) ?? clock.now()]));
    if (clock.now() - Math.min(...stalledSince.values()) >= STALLED_MS)
      throw failure('the rollout is stalled', stalled, options);
    yield pending;
    await clock.sleep(POLL_INTERVAL_MS, new AbortController().signal);
  }
}

async function listPending({ api, namespace, cdn, settingsHash }: RolloutOptions): Promise<Pending[]> {
  try {
    const { items } = await api.list(GROUPS, { namespace });
    return items
      .filter(({ spec, metadata }) => spec.cdn === cdn && !spec.paused && !metadata.deletionTimestamp)
      .flatMap((group) => toPending(group, settingsHash) ?? []);
  } catch (error) {
    // The API server may be back before the deadline.
    return [{ name: 'all groups', state: 'rolling-out', reason: 'Unknown', message: messageOf(error) }];
  }
}

/** Returns null if the group is ready. */
function toPending({ metadata, status = {} }: TrafficMonitorGroup, settingsHash: string): Pending | null {
  const { name = '', generation } = metadata;
  const { conditions = [], observedGeneration, operatorSettingsHash, lastProgressTime } = status;
  const conditionOf = (type: string) => conditions.find((condition) => condition.type === type);
  const ready = conditionOf('Ready');
  // A new image changes only the operator, so the previous operator still reports the group as ready.
  if (ready === undefined || observedGeneration !== generation || operatorSettingsHash !== settingsHash) {
    const message =
      "this release's operator has not reported on the group yet; if this lasts, check the operator's pods, and that the CRD is that of this version";
    return { name, state: 'rolling-out', reason: 'NotObserved', message };
  }
  // Only its successors can delay a retired group. Its own problems end with it.
  if ((status.retired || isRetired({ metadata })) && ready.reason !== 'SuccessorReachesLess') {
    const progressing = conditionOf('Progressing');
    const message = progressing?.reason === 'HandingOver' ? progressing.message : 'the group is retired';
    return { name, state: 'rolling-out', reason: 'HandingOver', message, lastProgressTime };
  }
  if (ready.status === 'True') return null;
  const isTrue = (type: string): boolean => conditionOf(type)?.status === 'True';
  const state = isTrue('Stalled') ? 'stalled' : isTrue('Reconciling') ? 'rolling-out' : 'down';
  return { name, state, reason: ready.reason, message: ready.message, lastProgressTime };
}

const describe = ({ name, reason, message }: Pending): string => `${name}: ${reason}: ${message}`;

const failure = (what: string, groups: readonly Pending[], { namespace }: RolloutOptions): Error =>
  new RefusedError(
    `${what}:\n${groups.map(describe).join('\n')}\nMonitors that serve keep running, and the operator keeps trying. For more, run: kubectl describe tmg -n ${namespace}`,
  );
