import type { CacheName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';
import type { FetchOutcome } from './fetch-outcome.ts';
import type { PollTarget, Probe } from './poll-targets.ts';

/** `stats_over_http` compresses on its thread's stack, and crashes Traffic Server above about 480 kB. */
const MAX_GZIP_BYTES = 200_000;

/** Statistics grow with traffic, so an older size proves nothing. */
const MAX_AGE_MS = 30_000;

interface FinishedPoll {
  readonly target: PollTarget;
  readonly probe: Probe;
  readonly outcome: FetchOutcome;
  readonly monotonicMs: number;
}

/** The plugin's default path counts too, because a profile may name the wrong format. */
export const mayCrashOnGzip = ({ format }: PollTarget, url: string): boolean =>
  format === 'stats_over_http' || url.includes('/_stats');

/** Decides which `stats_over_http` caches may be asked for gzip. All polls of a monitor share it. */
export class GzipGuard {
  /**
   * The last small payload of each cache. A large cache stays large even if it shrinks: after a restart, its
   * statistics can grow back between two polls.
   */
  readonly #payloads = new Map<CacheName, { readonly url: string; readonly monotonicMs: number } | 'large'>();

  /** @param nowMs on the monotonic clock */
  allows({ cache, probes }: PollTarget, nowMs: number): boolean {
    const last = this.#payloads.get(cache);
    if (last === undefined || last === 'large' || nowMs - last.monotonicMs > MAX_AGE_MS) return false;
    return probes.some((probe) => probe.kind === 'http' && probe.url === last.url);
  }

  /** @param isReadable false unless the body held statistics; a maintenance page says nothing about their size */
  record({ target, probe, outcome, monotonicMs }: FinishedPoll, isReadable: boolean): void {
    if (probe.kind !== 'http' || !mayCrashOnGzip(target, probe.url)) return;
    const { cache } = target;
    const last = this.#payloads.get(cache);
    if (last === 'large') return;
    if (outcome.kind === 'answer' && outcome.body.length > MAX_GZIP_BYTES) this.#payloads.set(cache, 'large');
    else if (isReadable) this.#payloads.set(cache, { url: probe.url, monotonicMs });
    // A failure over one IP family does not cancel what the other has measured.
    else if (last?.url === probe.url) this.#payloads.delete(cache);
  }

  keepOnly(caches: Pick<ReadonlySet<CacheName>, 'has'>): void {
    keepOnly(this.#payloads, caches);
  }
}
