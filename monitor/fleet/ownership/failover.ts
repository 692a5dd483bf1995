import type { GroupName } from '../../../common/ids.ts';
import { keepOnly } from '../../../common/maps.ts';
import type { MonitorSettings } from '../../config/settings.ts';
import { MAX_DELAY_MS } from '../verdicts/timing.ts';

/** Returns the time after which a stand-in replaces a silent group or site. */
export const longestFailoverMs = ({ groupFailoverMs, site }: MonitorSettings): number =>
  Math.max(groupFailoverMs, site?.failoverMs ?? 0);

/** Finds other groups of which there has been no news for too long. */
export class UnreachableGroups {
  /**
   * The time without news, or null if the group is new. It adds up the time between ticks, so that a stopped
   * process causes no failover.
   */
  readonly #silentForMs = new Map<GroupName, number | null>();
  #silent: ReadonlySet<GroupName> = new Set();
  #tickedMs: number | null = null;
  readonly #countsEarlierSilence: boolean;

  /** @param countsEarlierSilence true if the time before a group is tracked counts too */
  constructor({ countsEarlierSilence = false } = {}) {
    this.#countsEarlierSilence = countsEarlierSilence;
  }

  /** Tracks these groups from now on. */
  track(names: readonly GroupName[]): void {
    const wanted = new Set(names);
    keepOnly(this.#silentForMs, wanted);
    for (const name of wanted) if (!this.#silentForMs.has(name)) this.#silentForMs.set(name, null);
    this.#silent = new Set([...this.#silent].filter((name) => wanted.has(name)));
  }

  /** Returns true if the set of unreachable groups changed. An `afterMs` of 0 keeps it empty. */
  tick(nowMs: number, afterMs: number, silenceMs: (group: GroupName) => number): boolean {
    const pauseMs = nowMs - (this.#tickedMs ?? nowMs);
    this.#tickedMs = nowMs;
    // This runs every second. A long gap means that the process was stopped or its clock was changed.
    const countedMs = pauseMs >= 0 && pauseMs <= MAX_DELAY_MS ? pauseMs : 0;
    const firstMs = this.#countsEarlierSilence ? Number.POSITIVE_INFINITY : 0;
    for (const [name, forMs] of this.#silentForMs)
      this.#silentForMs.set(name, Math.min(forMs === null ? firstMs : forMs + countedMs, silenceMs(name)));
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
