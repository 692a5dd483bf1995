import type { CacheName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import { endpointOf, type Servers } from '../../../common/snapshot/cache-identity.ts';
import type { CacheServer, Snapshot } from '../../../common/snapshot/monitoring.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import type { Decider } from '../../peers/decider.ts';
import type { MovedCaches } from '../../peers/moved-caches.ts';
import type { Pace } from '../verdicts/pace.ts';
import type { CacheChanges } from './followed-caches.ts';

/** Routers read the CrConfig once a minute, and take a cache down whose name CrStates lacks. */
export const FORMER_NAMES_MS = 180_000;

/** For the same reason, they must read the new names in CrStates before they get them in the CrConfig. */
const NEW_NAMES_MS = 5000;

/** A monitor that is more moves behind would have followed the caches of the others. */
const MAX_FORMER_ENDPOINTS = 4;

export interface MovesOptions {
  readonly decider: Pick<Decider, 'views' | 'dropUnproven'>;
  readonly moved: MovedCaches;
  readonly polling: { pollSoon(cache: CacheName, family: Family): void };
  readonly mode: { readonly pace: Pace; moveEnded(): void };
  /** Returns true if other monitors should get more time to follow. */
  readonly awaitsOthers: (waitedMs: number) => boolean;
}

/** How long a move may take, and how long monitors that name no endpoint may still poll the old one. */
export interface MoveTimes {
  readonly limitMs: number;
  readonly unsureMs: number;
}

/** A snapshot that routers do not get yet. */
interface Step {
  snapshot: Snapshot;
  readonly sinceMs: number;
  readonly limitMs: number;
  readonly hasRenames: boolean;
  /** The caches that it moves, each with its record from before. */
  moved: ReadonlyMap<CacheName, CacheServer>;
}

/**
 * Bridges the time in which moved caches have no result from their new addresses and ports. They keep their verdicts
 * meanwhile, and routers keep getting the snapshot that these fit.
 */
export class Moves {
  /** The snapshot for routers. */
  published: Snapshot | null = null;
  readonly #options: MovesOptions;
  /** At most two. The second takes all later changes, so that they cannot put the first one off. */
  #steps: Step[] = [];
  readonly #polledOver = new Map<CacheName, Family>();
  /** The ends of the entries in `newNames` and `recent` of `MovedCaches`. */
  readonly #formerUntilMs = new Map<CacheName, number>();
  readonly #recentUntilMs = new Map<CacheName, number>();

  constructor(options: MovesOptions) {
    this.#options = options;
  }

  get isRunning(): boolean {
    return this.#steps.length > 0;
  }

  get hasUnproven(): boolean {
    return this.#options.moved.movingFrom.keys().some((name) => this.#isUnproven(name));
  }

  apply(
    snapshot: Snapshot,
    servers: Servers,
    changes: CacheChanges,
    times: () => MoveTimes,
    nowMs: number,
  ): void {
    const [{ moved }, { newNames }] = [this.#options, changes];
    const renamed = (name: CacheName): CacheName => newNames.get(name) ?? name;
    const names = [...moved.newNames, ...newNames].map(([old, name]) => [old, renamed(name)] as const);
    moved.newNames = new Map(names.filter(([old, name]) => servers.has(name) && !servers.has(old)));
    for (const old of newNames.keys()) this.#formerUntilMs.set(old, nowMs + FORMER_NAMES_MS);
    const former = new Map(Array.from(moved.formerEndpoints ?? [], ([name, all]) => [renamed(name), all]));
    for (const [name, from] of changes.moved)
      former.set(name, [endpointOf(from), ...(former.get(name) ?? [])].slice(0, MAX_FORMER_ENDPOINTS));
    keepOnly(former, servers);
    moved.formerEndpoints = snapshot.monitoring.isFromFile ? null : former;
    for (const step of this.#steps)
      step.moved = new Map(Array.from(step.moved, ([name, from]) => [renamed(name), from]));
    if (changes.moved.size + newNames.size > 0) {
      const [{ limitMs, unsureMs }, [first, second]] = [times(), this.#steps];
      const hasRenames = newNames.size > 0 || second?.hasRenames === true;
      const all = new Map([...changes.moved, ...(second?.moved ?? [])]);
      this.#steps = [
        ...(first ? [first] : []),
        { snapshot, sinceMs: nowMs, limitMs, hasRenames, moved: all },
      ];
      for (const name of changes.moved.keys()) {
        this.#recentUntilMs.set(name, nowMs + unsureMs);
        this.#polledOver.delete(name);
        moved.recent.add(name);
      }
    }
    const last = this.#steps.at(-1);
    if (last === undefined) this.published = snapshot;
    else last.snapshot = snapshot;
    this.#listMoving();
  }

  tick(nowMs: number, wallMs: number): void {
    const { decider, moved, polling, mode, awaitsOthers } = this.#options;
    for (const name of expired(this.#recentUntilMs, nowMs)) moved.recent.delete(name);
    if (expired(this.#formerUntilMs, nowMs).length > 0)
      moved.newNames = new Map([...moved.newNames].filter(([old]) => this.#formerUntilMs.has(old)));
    const [step, next] = this.#steps;
    if (step === undefined) return;
    for (const name of moved.movingFrom.keys()) {
      const [family] = decider.views.get(name)?.unproven ?? [];
      if (family === undefined || family === this.#polledOver.get(name)) continue;
      this.#polledOver.set(name, family);
      polling.pollSoon(name, family);
    }
    const waitedMs = nowMs - step.sinceMs;
    if (step.hasRenames && waitedMs < NEW_NAMES_MS) return;
    const ending = [...step.moved.keys()].filter((name) => !next?.moved.has(name));
    const isAwaited = ending.some((name) => this.#isUnproven(name)) || awaitsOthers(waitedMs);
    if (isAwaited && waitedMs < mode.pace.longer(step.limitMs)) return;
    for (const name of ending) decider.dropUnproven(name, wallMs);
    this.#steps.shift();
    this.published = step.snapshot;
    this.#listMoving();
    mode.moveEnded();
  }

  #isUnproven(name: CacheName): boolean {
    return Boolean(this.#options.decider.views.get(name)?.unproven.length);
  }

  #listMoving(): void {
    const { movingFrom } = this.#options.moved;
    movingFrom.clear();
    for (const step of this.#steps) for (const [name, from] of step.moved) movingFrom.getOrInsert(name, from);
    keepOnly(this.#polledOver, movingFrom);
  }
}

/** Removes the entries whose time is up, and returns their names. */
function expired(untilMs: Map<CacheName, number>, nowMs: number): readonly CacheName[] {
  const names = [...untilMs.keys().filter((name) => (untilMs.get(name) ?? 0) < nowMs)];
  for (const name of names) untilMs.delete(name);
  return names;
}
