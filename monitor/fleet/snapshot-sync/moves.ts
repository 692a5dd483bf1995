import type { CacheName } from '../../../common/ids.ts';
import type { Servers } from '../../../common/snapshot/cache-identity.ts';
import type { CacheServer, Snapshot } from '../../../common/snapshot/monitoring.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import type { Decider } from '../../peers/decider.ts';
import type { Pace } from '../verdicts/pace.ts';
import type { CacheChanges } from './followed-caches.ts';

/** Routers read the CrConfig once a minute, and take a cache down whose name CrStates lacks. */
export const FORMER_NAMES_MS = 180_000;

/** For the same reason, they must read the new names in CrStates before they get them in the CrConfig. */
const NEW_NAMES_MS = 5000;

export interface MovesOptions {
  readonly decider: Pick<Decider, 'views' | 'dropUnproven'>;
  readonly pollSoon: (cache: CacheName, family: Family) => void;
  /** Returns true if other monitors should get more time to follow. */
  readonly awaitsOthers: (waitedMs: number) => boolean;
  readonly pace: () => Pace;
  readonly onEnd: () => void;
}

/**
 * Bridges the time in which moved caches have no result from their new addresses and ports. They keep their verdicts
 * meanwhile, and routers keep getting the snapshot that these fit.
 */
export class Moves {
  /** The snapshot for routers. */
  published: Snapshot | null = null;
  readonly #options: MovesOptions;
  readonly #moving = new Map<CacheName, { readonly from: CacheServer; polledOver?: Family }>();
  #newNames: ReadonlyMap<CacheName, CacheName> = new Map();
  #renamedMs = Number.NEGATIVE_INFINITY;
  #latest: Snapshot | null = null;
  #wait: { readonly sinceMs: number; readonly limitMs: number } | null = null;

  constructor(options: MovesOptions) {
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#wait !== null;
  }

  get hasUnproven(): boolean {
    return [...this.#moving.keys()].some((name) => this.#options.decider.views.get(name)?.unproven.length);
  }

  /** The current name of each cache that was renamed lately, keyed by its former names. A change makes a new map. */
  get newNames(): ReadonlyMap<CacheName, CacheName> {
    return this.#newNames;
  }

  /** Returns the published record of a cache that is moving. */
  movingFrom(cache: CacheName): CacheServer | undefined {
    return this.#moving.get(cache)?.from;
  }

  /** @param limitMs returns the time in which the first results of moved caches normally arrive */
  apply(
    snapshot: Snapshot,
    servers: Servers,
    { moved, newNames }: CacheChanges,
    limitMs: () => number,
    nowMs: number,
  ): void {
    const names = [...this.#newNames, ...newNames].map(
      ([old, name]) => [old, newNames.get(name) ?? name] as const,
    );
    this.#newNames = new Map(names.filter(([old, name]) => servers.has(name) && !servers.has(old)));
    for (const [old, name] of newNames) {
      const from = this.movingFrom(old);
      if (from !== undefined) this.#moving.set(name, { from });
      this.#renamedMs = nowMs;
    }
    for (const [name, from] of moved) this.#moving.set(name, { from: this.movingFrom(name) ?? from });
    if (moved.size + newNames.size > 0) this.#wait = { sinceMs: nowMs, limitMs: limitMs() };
    this.#latest = snapshot;
    if (this.#wait === null) this.published = snapshot;
  }

  tick(nowMs: number, wallMs: number): void {
    const { decider, pollSoon, awaitsOthers, pace, onEnd } = this.#options;
    if (this.#newNames.size > 0 && nowMs - this.#renamedMs > FORMER_NAMES_MS) this.#newNames = new Map();
    if (this.#wait === null) return;
    for (const [name, move] of this.#moving) {
      const [family] = decider.views.get(name)?.unproven ?? [];
      if (family === undefined || family === move.polledOver) continue;
      move.polledOver = family;
      pollSoon(name, family);
    }
    if (nowMs - this.#renamedMs < NEW_NAMES_MS) return;
    const waitedMs = nowMs - this.#wait.sinceMs;
    if (waitedMs < pace().longer(this.#wait.limitMs) && (this.hasUnproven || awaitsOthers(waitedMs))) return;
    for (const name of this.#moving.keys()) decider.dropUnproven(name, wallMs);
    this.#moving.clear();
    this.#wait = null;
    this.published = this.#latest;
    onEnd();
  }
}
