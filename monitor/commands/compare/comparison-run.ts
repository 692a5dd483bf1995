import {
  type ComparedStates,
  compareStates,
  DIFFERENCE_KINDS,
  type Difference,
  type DifferenceKind,
} from './differences.ts';

export const SIDES = ['ours', 'theirs'] as const;
export type Side = (typeof SIDES)[number];

/** The result of one request to one monitor. */
export type FetchResult =
  | { readonly kind: 'states'; readonly states: ComparedStates }
  /** There was no response, or it was invalid. */
  | { readonly kind: 'failure'; readonly reason: string };

export type Sample = Readonly<Record<Side, FetchResult>>;

/** The result of one sample. */
export type SampleOutcome =
  | { readonly kind: 'compared'; readonly change: SampleChanges }
  | { readonly kind: 'not-compared'; readonly failures: Readonly<Partial<Record<Side, string>>> }
  /** Both answered, but for two different CDNs. */
  | { readonly kind: 'nothing-in-common' };

/** 0 if they agree, 1 if they disagreed for longer than the tolerance, 2 if they could not be compared. */
export type ExitStatus = 0 | 1 | 2;

/** One comparison of two monitors, from its first sample to its last. Pure: answers and times are arguments. */
export class ComparisonRun {
  readonly disagreements: Disagreements;
  /** Samples in which both answered. */
  compared = 0;
  /** Compared samples without any difference, however short. */
  agreed = 0;
  /** Samples in which this side did not answer. */
  readonly failed: Record<Side, number> = { ours: 0, theirs: 0 };
  notCompared = 0;
  /** Caches and delivery services, summed over all compared samples, and how many of them matched. */
  totalItems = 0;
  matchingItems = 0;

  constructor(toleranceMs: number) {
    this.disagreements = new Disagreements(toleranceMs);
  }

  record({ ours, theirs }: Sample, timeMs: number): SampleOutcome {
    if (ours.kind === 'failure' || theirs.kind === 'failure') {
      const failures: Partial<Record<Side, string>> = {};
      if (ours.kind === 'failure') failures.ours = ours.reason;
      if (theirs.kind === 'failure') failures.theirs = theirs.reason;
      for (const side of SIDES) if (failures[side] !== undefined) this.failed[side]++;
      return this.#skip({ kind: 'not-compared', failures });
    }
    const { differences, compared, cachesInCommon } = compareStates(ours.states, theirs.states);
    const hasCaches = ours.states.caches.size > 0 || theirs.states.caches.size > 0;
    if (cachesInCommon === 0 && hasCaches) return this.#skip({ kind: 'nothing-in-common' });
    this.compared++;
    if (differences.length === 0) this.agreed++;
    this.totalItems += compared;
    this.matchingItems += compared - new Set(differences.map(itemKeyOf)).size;
    return { kind: 'compared', change: this.disagreements.record(differences, timeMs) };
  }

  /** Valid only after `disagreements.finish()`. */
  get exitStatus(): ExitStatus {
    if (this.compared === 0) return 2;
    const counts: readonly KindCount[] = Object.values(this.disagreements.counts);
    return counts.some(({ long }) => long > 0) ? 1 : 0;
  }

  #skip(outcome: SampleOutcome): SampleOutcome {
    this.notCompared++;
    this.disagreements.interrupt();
    return outcome;
  }
}

const itemKeyOf = ({ kind, name }: { readonly kind: DifferenceKind; readonly name: string }): string =>
  `${kind.startsWith('cache') ? 'cache' : 'delivery service'} ${name}`;

/** A difference over time, ongoing or ended. */
export interface Disagreement {
  /** The difference as first seen. */
  readonly difference: Difference;
  /** All times here are ms since the epoch. */
  readonly startMs: number;
  readonly lastSeenMs: number;
  /**
   * The first sample without it, or `lastSeenMs` if the sample before that was skipped. Null while it lasts.
   */
  readonly endMs: number | null;
}

/** Returns how long a disagreement has lasted so far. */
export const durationMs = ({ startMs, lastSeenMs, endMs }: Disagreement): number =>
  (endMs ?? lastSeenMs) - startMs;

/** The changes caused by one sample. */
export interface SampleChanges {
  /** Disagreements that have just exceeded the tolerance. */
  readonly exceeded: readonly Disagreement[];
  /** Disagreements that have ended after exceeding the tolerance. */
  readonly ended: readonly Disagreement[];
}

export interface KindCount {
  /** Ended within the tolerance. */
  short: number;
  /** Lasted longer than the tolerance. */
  long: number;
  longestMs: number;
}

/** The summary lists this many of the longest disagreements. */
const SUMMARY_SIZE = 10;

interface OpenDisagreement {
  disagreement: Disagreement;
  isReported: boolean;
}

/**
 * Follows differences from sample to sample. One that ends within the tolerance is counted but not reported,
 * because two monitors never poll at the same moment.
 */
export class Disagreements {
  readonly counts: Readonly<Record<DifferenceKind, KindCount>>;
  readonly #toleranceMs: number;
  readonly #open = new Map<string, OpenDisagreement>();
  #longest: readonly Disagreement[] = [];
  /** True if the last sample could not be compared. */
  #interrupted = false;

  constructor(toleranceMs: number) {
    this.#toleranceMs = toleranceMs;
    const none = DIFFERENCE_KINDS.map((kind) => [kind, { short: 0, long: 0, longestMs: 0 }]);
    this.counts = Object.fromEntries(none) as Record<DifferenceKind, KindCount>;
  }

  /** Records the differences of one sample. */
  record(differences: readonly Difference[], timeMs: number): SampleChanges {
    const present = new Map(differences.map((difference) => [keyOf(difference), difference]));
    const ended: Disagreement[] = [];
    for (const [key, { disagreement, isReported }] of this.#open) {
      if (present.has(key)) continue;
      this.#open.delete(key);
      const over = { ...disagreement, endMs: this.#interrupted ? disagreement.lastSeenMs : timeMs };
      this.#count(over);
      if (isReported || this.#isLong(over)) ended.push(over);
    }
    const exceeded: Disagreement[] = [];
    for (const [key, difference] of present) {
      const open = this.#open.getOrInsertComputed(key, () => newlyOpen(difference, timeMs));
      open.disagreement = { ...open.disagreement, lastSeenMs: timeMs };
      if (open.isReported || !this.#isLong(open.disagreement)) continue;
      open.isReported = true;
      exceeded.push(open.disagreement);
    }
    this.#interrupted = false;
    return { exceeded, ended };
  }

  /** Records a sample that could not be compared, so it is unknown whether the disagreements went on. */
  interrupt(): void {
    this.#interrupted = true;
  }

  /** Ends the comparison. Ongoing disagreements count until they were last seen. */
  finish(): void {
    for (const { disagreement } of this.#open.values()) this.#count(disagreement);
    this.#open.clear();
  }

  /** The ongoing disagreements. */
  get open(): readonly Disagreement[] {
    return [...this.#open.values()].map(({ disagreement }) => disagreement);
  }

  /** The longest ones that were counted, longest first. */
  get longest(): readonly Disagreement[] {
    return this.#longest;
  }

  #isLong(disagreement: Disagreement): boolean {
    return durationMs(disagreement) > this.#toleranceMs;
  }

  #count(disagreement: Disagreement): void {
    const count = this.counts[disagreement.difference.kind];
    if (this.#isLong(disagreement)) count.long++;
    else count.short++;
    count.longestMs = Math.max(count.longestMs, durationMs(disagreement));
    this.#longest = [...this.#longest, disagreement]
      .sort((a, b) => durationMs(b) - durationMs(a))
      .slice(0, SUMMARY_SIZE);
  }
}

const newlyOpen = (difference: Difference, timeMs: number): OpenDisagreement => ({
  disagreement: { difference, startMs: timeMs, lastSeenMs: timeMs, endMs: null },
  isReported: false,
});

/** If the two sides swap opinions, a new disagreement begins. */
const keyOf = ({ kind, name, ours, theirs }: Difference): string => `${kind} ${name} ${ours} ${theirs}`;
