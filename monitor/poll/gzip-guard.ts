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

type Payload = { readonly url: string; readonly monotonicMs: number } | 'large';

/** Both IP families of a URL have the same payload, so the address is left out. */
const pathOf = (url: string): string => url.replace(/^[^/]*\/\/[^/?]*/, '');

/** Decides which URLs of `stats_over_http` caches may be asked for gzip. All polls of a monitor share it. */
export class GzipGuard {
  /**
   * The last small payload of each path and cache. A large one stays large even if it shrinks: after a restart, the
   * statistics can grow back between two polls.
   */
  readonly #payloads = new Map<string, Map<CacheName, Payload>>();

  /** @param nowMs on the monotonic clock */
  allows({ cache, probes }: PollTarget, url: string, nowMs: number): boolean {
    const last = this.#payloads.get(pathOf(url))?.get(cache);
    if (last === undefined || last === 'large' || nowMs - last.monotonicMs > MAX_AGE_MS) return false;
    return probes.some((probe) => probe.kind === 'http' && probe.url === last.url);
  }

  /** @param isReadable false unless the body held statistics; a maintenance page says nothing about their size */
  record({ target, probe, outcome, monotonicMs }: FinishedPoll, isReadable: boolean): void {
    if (probe.kind !== 'http' || !mayCrashOnGzip(target, probe.url)) return;
    const { cache } = target;
    const payloads = this.#payloads.getOrInsertComputed(pathOf(probe.url), () => new Map());
    const last = payloads.get(cache);
    if (last === 'large') return;
    if (outcome.kind === 'answer' && outcome.body.length > MAX_GZIP_BYTES) payloads.set(cache, 'large');
    else if (isReadable) payloads.set(cache, { url: probe.url, monotonicMs });
    // A failure over one IP family does not cancel what the other has measured.
    else if (last?.url === probe.url) payloads.delete(cache);
  }

  keepOnly(caches: Pick<ReadonlySet<CacheName>, 'has'>): void {
    for (const [path, payloads] of this.#payloads) {
      keepOnly(payloads, caches);
      if (payloads.size === 0) this.#payloads.delete(path);
    }
  }
}
