import type { CachegroupName, CacheName } from '../../common/ids.ts';
import type { CachegroupTraffic } from '../router/traffic-model.ts';

/** A cachegroup whose caches stay as they are is mentioned this often. */
const REPEAT_MS = 10_000;

interface Printed {
  readonly traffic: CachegroupTraffic;
  readonly available: number;
  readonly atMs: number;
}

/** Describes what a router sees, and leaves out what has just been said. */
export class RouterNews {
  readonly #statusOf: (cache: CacheName) => string;
  readonly #printed = new Map<CachegroupName, Printed>();
  readonly #notes = new Map<CachegroupName, ReadonlySet<string>>();

  constructor(statusOf: (cache: CacheName) => string) {
    this.#statusOf = statusOf;
  }

  about(traffic: CachegroupTraffic, nowMs: number): string[] {
    return [...this.#counts(traffic, nowMs), ...this.#protections(traffic)];
  }

  summary({ cachegroup, caches, carriedBits, demandBits }: CachegroupTraffic): string {
    const changes = caches.reduce((sum, cache) => sum + cache.changes, 0);
    return `${cachegroup}: ${percent(carriedBits, demandBits)} of the demand carried, ${changes} state ${changes === 1 ? 'change' : 'changes'}`;
  }

  /** The share that is carried is the average since the previous line. */
  #counts(traffic: CachegroupTraffic, nowMs: number): string[] {
    const { cachegroup, caches, carriedBits, demandBits } = traffic;
    const available = caches.filter(({ isAvailable }) => isAvailable).length;
    const last = this.#printed.get(cachegroup);
    if (last?.available === available && nowMs - last.atMs < REPEAT_MS) return [];
    this.#printed.set(cachegroup, { traffic, available, atMs: nowMs });
    const share = percent(
      carriedBits - (last?.traffic.carriedBits ?? 0),
      demandBits - (last?.traffic.demandBits ?? 0),
    );
    return [
      `${cachegroup}: ${available} of ${caches.length} caches available, ${share} of the demand carried`,
    ];
  }

  /** Shows one cache's status when a protection starts. Values and times in it change with every poll. */
  #protections({ cachegroup, caches }: CachegroupTraffic): string[] {
    const known = this.#notes.get(cachegroup);
    const notes = new Set<string>();
    const lines: string[] = [];
    for (const { name } of caches) {
      const status = this.#statusOf(name);
      const note = /kept available[^;]*|held until/.exec(status)?.[0];
      if (note === undefined || notes.has(note)) continue;
      notes.add(note);
      if (!known?.has(note)) lines.push(`${name}: ${status}`);
    }
    if (notes.size === 0 && known?.size)
      lines.push(`${cachegroup}: no cache is kept available or held any more`);
    this.#notes.set(cachegroup, notes);
    return lines;
  }
}

const percent = (part: number, whole: number): string =>
  `${whole > 0 ? Math.round((100 * part) / whole) : 100} %`;
