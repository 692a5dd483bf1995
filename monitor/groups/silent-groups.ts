import type { GroupName } from '../../common/ids.ts';
import { keepOnly } from '../../common/maps.ts';

/** `pass` runs every second. After a longer pause, this process was stopped, or its clock was set. */
const LONGEST_PAUSE_MS = 5000;

/** Other groups of which no member has answered for too long. */
export class SilentGroups {
  /**
   * For how long no member has answered, in ms: the sum of the time between passes, because the clock may be
   * set and this process may be stopped. null: one has answered since the last pass, or none was asked yet.
   */
  readonly #silentForMs = new Map<GroupName, number | null>();
  #silent: ReadonlySet<GroupName> = new Set();
  #passedMs: number | null = null;

  /** These groups are asked from now on. */
  follow(names: readonly GroupName[]): void {
    const wanted = new Set(names);
    keepOnly(this.#silentForMs, wanted);
    for (const name of wanted) if (!this.#silentForMs.has(name)) this.#silentForMs.set(name, null);
    this.#silent = new Set([...this.#silent].filter((name) => wanted.has(name)));
  }

  answered(name: GroupName): void {
    if (this.#silentForMs.has(name)) this.#silentForMs.set(name, null);
  }

  /** @param afterMs silence that is too long; 0: none is. @returns whether the silent groups have changed */
  pass(nowMs: number, afterMs: number): boolean {
    const pauseMs = nowMs - (this.#passedMs ?? nowMs);
    this.#passedMs = nowMs;
    const countedMs = pauseMs >= 0 && pauseMs <= LONGEST_PAUSE_MS ? pauseMs : 0;
    for (const [name, forMs] of this.#silentForMs)
      this.#silentForMs.set(name, forMs === null ? 0 : forMs + countedMs);
    const silent = [...this.#silentForMs]
      .filter(([, forMs]) => afterMs > 0 && (forMs ?? 0) >= afterMs)
      .map(([name]) => name);
    if (silent.length === this.#silent.size && silent.every((name) => this.#silent.has(name))) return false;
    this.#silent = new Set(silent);
    return true;
  }

  get groups(): ReadonlySet<GroupName> {
    return this.#silent;
  }
}
