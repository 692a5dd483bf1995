import type { LeaseReport } from './lease-report.ts';

/** The last known state of one member. */
export interface MemberLife {
  readonly report: LeaseReport;
  /** The time when its Lease was last seen to change, on our monotonic clock. */
  readonly seenMs: number;
  /** The start of its current run of renewals, in which no gap was longer than the Lease duration. */
  readonly sinceMs: number;
  /** True once this process has seen a renewal. Until then the member may have been dead for a long time. */
  readonly hasRenewed: boolean;
}

/** Monitors renew their Lease this many times per Lease duration, and at least every `RENEWAL_MS`. */
const RENEWALS = 5;
const RENEWAL_MS = 2000;

/**
 * If no Lease changes for more renewals than this, a broken watch is likelier than all monitors being dead.
 */
const BLIND_RENEWALS = 2;

/** After this many missed renewals, the operator probes a monitor directly. */
const SUSPECT_RENEWALS = 3;

/** A monitor that is silent for longer has missed a renewal. */
const LATE_RENEWALS = 1.5;

/**
 * Decides from Leases which monitors are live. Only the local clock counts: a Lease is fresh if it was seen
 * to change, so node clocks may be hours off. A monitor counts as dead only after it was watched for a whole
 * Lease duration. Time in which the watch was blind does not count.
 */
export class Liveness {
  readonly #leaseMs: number;
  readonly #members = new Map<string, MemberLife>();
  /** The time when the known state of the Leases was last confirmed, or null if never. */
  #confirmedMs: number | null = null;
  #beganMs: number | null = null;

  /** @param leaseMs a member that does not renew for longer is dead */
  constructor(leaseMs: number) {
    this.#leaseMs = leaseMs;
  }

  /** The interval at which monitors renew their Lease. */
  get renewalMs(): number {
    return Math.min(RENEWAL_MS, this.#leaseMs / RENEWALS);
  }

  get #blindLimitMs(): number {
    return BLIND_RENEWALS * this.renewalMs;
  }

  /**
   * Records a Lease's current state. `report` is null if it was never renewed, e.g. after being recreated.
   */
  observe(member: string, report: LeaseReport | null, nowMs: number): void {
    this.confirm(nowMs);
    if (report === null) return;
    const known = this.#members.get(member);
    if (known?.report.renewTime === report.renewTime) {
      this.#members.set(member, { ...known, report });
      return;
    }
    const paused = known === undefined || nowMs - known.seenMs > this.#leaseMs;
    const sinceMs = paused ? nowMs : known.sinceMs;
    this.#members.set(member, { report, seenMs: nowMs, sinceMs, hasRenewed: known !== undefined });
  }

  /** Records that the known Leases are up to date. A blind period before this does not count as silence. */
  confirm(nowMs: number): void {
    const blindMs = nowMs - (this.#confirmedMs ?? nowMs);
    const live =
      blindMs > this.#blindLimitMs ? [...this.#members].filter(([member]) => this.isLive(member, nowMs)) : [];
    this.#confirmedMs = nowMs;
    this.#beganMs ??= nowMs;
    for (const [member, life] of live) {
      this.#members.set(member, { ...life, seenMs: life.seenMs + blindMs });
    }
  }

  /** Returns how long the state of the Leases has been unknown. */
  blindMs(nowMs: number): number {
    return nowMs - (this.#confirmedMs ?? nowMs);
  }

  forget(member: string): void {
    this.#members.delete(member);
  }

  /** Returns null if the member has never renewed its Lease. */
  of(member: string): MemberLife | null {
    return this.#members.get(member) ?? null;
  }

  isLive(member: string, nowMs: number): boolean {
    const silentMs = this.silentMs(member, nowMs);
    return silentMs !== null && silentMs <= this.#leaseMs;
  }

  /** Returns true if the member counts as live only because this process has just started watching. */
  isUnconfirmed(member: string, nowMs: number): boolean {
    const isBeginning = nowMs - (this.#beganMs ?? nowMs) < 2 * this.#leaseMs;
    return isBeginning && this.#members.get(member)?.hasRenewed === false && this.isLive(member, nowMs);
  }

  /** Returns the time since the member's last renewal, or null if it has never renewed. */
  silentMs(member: string, nowMs: number): number | null {
    const life = this.#members.get(member);
    if (life === undefined) return null;
    return Math.min(nowMs, (this.#confirmedMs ?? nowMs) + this.#blindLimitMs) - life.seenMs;
  }

  /** Returns true if the member has missed several renewals, and so may be dead. */
  isSuspect(member: string, nowMs: number): boolean {
    return (this.silentMs(member, nowMs) ?? 0) > SUSPECT_RENEWALS * this.renewalMs;
  }

  /**
   * Returns true if it has missed no renewal. If all stop together, none is fresh when the first is
   * suspect.
   */
  isFresh(member: string, nowMs: number): boolean {
    return (this.silentMs(member, nowMs) ?? Number.POSITIVE_INFINITY) <= LATE_RENEWALS * this.renewalMs;
  }

  get members(): Iterable<string> {
    return this.#members.keys();
  }
}
