import type { CacheName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import type { Servers } from '../../../common/snapshot/cache-identity.ts';
import { parseServerStatus } from '../../../common/snapshot/monitoring.ts';
import type { FileInUse, SnapshotState } from '../../api/snapshot-state-route.ts';

/** Another monitor's file counts for this long after the last news of it. */
export const COPY_EXPIRY_MS = 12_000;

/** An edit gets this long to reach all monitors, before differing copies are a problem. */
export const ROLLOUT_MS = 20_000;

/** Knows the copies of the CDN file that other monitors use now. They can only add drains to the own one. */
export class FileCopies {
  readonly #self: string;
  #own: { readonly id: string; readonly servers: Servers; readonly drains: readonly CacheName[] } | null =
    null;
  /** Monitors with the same file and the same drains share an entry. */
  readonly #others = new Map<string, Omit<FileInUse, 'ageMs'> & { readonly heardMs: number }>();
  /** The own file's versions before its latest edits, which others may still have. Their drains have ended here. */
  readonly #formerIds = new Set<string>();
  #editedMs = 0;
  #differSinceMs: number | null = null;

  constructor(self: string) {
    this.#self = self;
  }

  /** Takes the own file. The drains that it has at the start may be long over, so they are not passed on. */
  apply(id: string, servers: Servers, nowMs: number): void {
    const before = this.#own;
    if (before?.id === id) return;
    if (before !== null) this.#formerIds.add(before.id);
    this.#editedMs = nowMs;
    const kept = new Set(before?.drains);
    const isNew = (name: CacheName): boolean => before !== null && !isDrained(before.servers, name);
    const drains = [...servers.keys()].filter(
      (name) => isDrained(servers, name) && (kept.has(name) || isNew(name)),
    );
    this.#own = { id, servers, drains };
    keepOnly(this.#others, { has: (key) => this.#others.get(key)?.id !== id });
  }

  /** The caches in service here that another monitor's edit has drained, sorted. */
  get drains(): readonly CacheName[] {
    const isInService = (name: CacheName): boolean =>
      ['REPORTED', 'ONLINE'].includes(parseServerStatus(this.#own?.servers.get(name)?.status ?? ''));
    return [
      ...new Set(
        [...this.#others.values()].flatMap(({ id, drains }) => (this.#formerIds.has(id) ? [] : drains)),
      ),
    ]
      .filter(isInService)
      .sort();
  }

  get hasOthers(): boolean {
    return this.#others.size > 0;
  }

  /** Returns one monitor for each other copy, once the copies have differed for `ROLLOUT_MS`. */
  differing(nowMs: number): readonly string[] {
    if (nowMs - (this.#differSinceMs ?? nowMs) < ROLLOUT_MS) return [];
    const byId = new Map([...this.#others.values()].map(({ id, monitor }) => [id, monitor]));
    return [...new Set(byId.values())].sort();
  }

  /** Returns the copies other than `except`. */
  state(except: string | undefined, nowMs: number): Pick<SnapshotState, 'files'> {
    if (this.#own === null) return {};
    const { id, drains } = this.#own;
    const others = [...this.#others.values()].map(({ heardMs, ...one }) => ({
      ...one,
      ageMs: Math.round(nowMs - heardMs),
    }));
    return {
      files: [{ id, drains, monitor: this.#self, ageMs: 0 }, ...others].filter((one) => one.id !== except),
    };
  }

  receive({ files = [] }: Pick<SnapshotState, 'files'>, sentMs: number): void {
    for (const { id, monitor, drains, ageMs } of files) {
      const [key, heardMs] = [JSON.stringify([id, drains]), sentMs - ageMs];
      const isOther = id !== this.#own?.id && monitor !== this.#self;
      if (isOther && heardMs > (this.#others.get(key)?.heardMs ?? sentMs - COPY_EXPIRY_MS))
        this.#others.set(key, { id, monitor, drains, heardMs });
    }
  }

  /** Forgets the copies of monitors that are gone. */
  expire(nowMs: number): void {
    for (const [key, { heardMs }] of this.#others)
      if (nowMs - heardMs > COPY_EXPIRY_MS) this.#others.delete(key);
    const ids = new Set([...this.#others.values()].map(({ id }) => id));
    for (const id of this.#formerIds)
      if (!ids.has(id) && nowMs - this.#editedMs > ROLLOUT_MS) this.#formerIds.delete(id);
    this.#differSinceMs = this.hasOthers ? (this.#differSinceMs ?? nowMs) : null;
  }
}

const isDrained = (servers: Servers, name: CacheName): boolean =>
  parseServerStatus(servers.get(name)?.status ?? '') === 'ADMIN_DOWN';
