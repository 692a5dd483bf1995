/** Polls a sample of caches with the settings of a new snapshot, before these replace the ones that work. */
import type { CacheName } from '../../../common/ids.ts';
import { withHttpsPorts } from '../../../common/snapshot/cr-config.ts';
import { changedSettings, type PollChanges } from '../../../common/snapshot/guards/poll-changes.ts';
import { stopsPolls, type TrialFailure } from '../../../common/snapshot/guards/shrink-guard.ts';
import type { MonitoringConfig } from '../../../common/snapshot/monitoring.ts';
import { TrialPolls, type TrialPollsOptions } from '../../pipeline/trial-polls.ts';

export interface SampleTrialOptions extends TrialPollsOptions {
  /** Adds this monitor's addresses and passwords. */
  readonly fill?: (config: MonitoringConfig) => MonitoringConfig;
}

/** Enough to tell whether a quarter of the caches fails, to within one cache of the sample. */
export const SAMPLE_SIZE = 24;

/** One cache of the sample that answers with the old or the new settings. */
interface Tried {
  readonly cache: CacheName;
  /** Null if the new settings work. */
  readonly error: string | null;
}

export interface SampleFailure extends TrialFailure {
  /** The cache that `reason` names. */
  readonly cache: CacheName;
}

/** `silent`: no cache answers with either settings. */
export type SampleResult = SampleFailure | 'passed' | 'silent';

/** Polls a sample of `caches`, and scales the result up to all changed ones. */
export type TrySample = (
  changes: PollChanges,
  caches: readonly CacheName[],
  signal: AbortSignal,
) => Promise<SampleResult>;

export function sampleTrial(options: SampleTrialOptions): TrySample {
  return async (changes, caches, signal) => {
    const polls = new TrialPolls(options, signal);
    const { fill = (config) => config } = options;
    const [before, after] = [fill(withHttpsPorts(changes.inForce)), fill(withHttpsPorts(changes.fresh))];
    const tried = sampleOf(caches, after).map(async (cache): Promise<Tried[]> => {
      const errors = await polls.poll(cache, after);
      const failed = [...errors].filter(([, error]) => error !== null);
      if (errors.size > 0 && failed.length === 0) return [{ cache, error: null }];
      const old = await polls.poll(changes.caches.get(cache) ?? cache, before);
      const isDown = failed.length === errors.size;
      const lost = failed.find(([family]) =>
        isDown ? [...old.values()].includes(null) : old.get(family) === null,
      );
      if (lost !== undefined) return [{ cache, error: lost[1] }];
      return isDown ? [] : [{ cache, error: null }];
    });
    return resultOf((await Promise.all(tried)).flat(), changes);
  };
}

/** Picks caches evenly, so that each profile gets its share. */
function sampleOf(caches: readonly CacheName[], config: MonitoringConfig): CacheName[] {
  const keyOf = (cache: CacheName): string => {
    const server = config.caches.get(cache);
    return `${server?.profile} ${server?.cachegroup}`;
  };
  const sorted = [...Map.groupBy(caches, keyOf)]
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .flatMap(([, same]) => same);
  const size = Math.min(SAMPLE_SIZE, sorted.length);
  const places = Array.from({ length: size }, (_, index) =>
    Math.floor(((index + 0.5) * sorted.length) / size),
  );
  return places.flatMap((place) => sorted[place] ?? []);
}

function resultOf(tried: readonly Tried[], { caches, polled, inForce, fresh }: PollChanges): SampleResult {
  if (tried.length === 0) return 'silent';
  const failed = tried.filter(({ error }) => error !== null);
  const lost = Math.round((caches.size * failed.length) / tried.length);
  const [first] = failed;
  if (first === undefined || !stopsPolls(lost, polled)) return 'passed';
  const settings = changedSettings(first.cache, inForce, fresh, caches.get(first.cache)).join(' and ');
  return {
    lost,
    cache: first.cache,
    reason: `the new snapshot changes ${settings}, and then ${failed.length} of ${tried.length} tried caches fail that answer today (${first.cache}: ${first.error})`,
  };
}
