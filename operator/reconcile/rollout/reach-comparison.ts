import type { Stall } from '../../api/v1alpha1/trafficmonitorgroup.ts';
import type { ResolvedGroup } from '../resolve-group.ts';
import { type Gap, type NewMonitor, type OldMonitor, ReachGaps, remainingGap } from './reach-gaps.ts';

interface Sides {
  /** Identifies what is being tried. Another value starts a new comparison. */
  readonly change: string;
  readonly monitors: readonly NewMonitor[];
  readonly old: readonly OldMonitor[];
  readonly nowMs: number;
}

/** Compares old and new monitors in a rollout or a removal. A stall outlasts the pods on both sides. */
export class ReachComparison {
  readonly #reason: Stall['reason'];
  #gaps: ReachGaps;
  #change: string | null;
  #stall: Stall | null;
  #wasStalled: boolean;
  #lastReady: readonly OldMonitor[] = [];

  /** Continues from what an earlier operator has written into the status. */
  constructor(
    reason: Stall['reason'],
    { stall, stalledReason }: Pick<ResolvedGroup, 'stall' | 'stalledReason'>,
  ) {
    this.#reason = reason;
    this.#stall = stall?.reason === reason ? stall : null;
    this.#change = this.#stall?.change ?? null;
    this.#wasStalled = stalledReason === reason;
    this.#gaps = new ReachGaps(this.#wasStalled);
  }

  get stall(): Stall | null {
    return this.#stall;
  }

  /** True if an earlier operator has reported this comparison as stalled. */
  get wasStalled(): boolean {
    return this.#wasStalled;
  }

  /** Returns the reports to compare with. While no old monitor is ready, the last ready ones recorded count. */
  recordOld(old: readonly OldMonitor[]): readonly OldMonitor[] {
    if (old.some(({ report }) => report.ready)) this.#lastReady = old;
    return this.#lastReady.length > 0 ? this.#lastReady : old;
  }

  /** Updates the stall, and returns what the new monitors fail to reach, or null. Call it regularly. */
  update({ change, monitors, old, nowMs }: Sides): Gap | null {
    if ((this.#change ?? change) !== change) this.#restart();
    this.#change = change;
    this.#gaps.update(monitors, old, nowMs);
    const found = this.#gaps.first;
    const lasting = found?.isLasting ? found : this.#stall && remainingGap(this.#stall, monitors);
    this.#stall = lasting && {
      reason: this.#reason,
      change,
      monitor: lasting.monitor,
      subject: lasting.subject,
      size: lasting.size,
      message: lasting.text,
    };
    return lasting ?? found;
  }

  /** Forgets the comparison, which leaves no gap. */
  end(): null {
    this.#restart();
    this.#lastReady = [];
    return null;
  }

  #restart(): void {
    this.#gaps = new ReachGaps();
    this.#stall = null;
    this.#wasStalled = false;
  }
}
