import type { Verdicts } from './monitor-view.ts';
import type { Screen } from './screen.ts';
import type { TourStep } from './tour.ts';

/** A change that no step explains must last this long to get a line. A busy laptop causes shorter ones. */
const SETTLE_MS = 5000;
const MAX_NAMES = 3;

/** The verdict that a step should lead to. */
interface Expected {
  readonly caches: readonly string[];
  readonly isAvailable: boolean;
  readonly sinceMs: number;
}

/**
 * Prints the demo's story: each step, and one line for its effect on the verdicts that routers get. It does not
 * read the event log, which has every monitor's intermediate views of every cache.
 */
export class Narrator {
  readonly #screen: Pick<Screen, 'print'>;
  #startMs: number | null = null;
  #expected: Expected | null = null;
  /** Each cache's availability as last printed. */
  #printed: Map<string, boolean> | null = null;
  /** The unexpected changes, and the time since which they have been the same. */
  #pending = { changes: '', sinceMs: 0 };

  constructor(screen: Pick<Screen, 'print'>) {
    this.#screen = screen;
  }

  /** Prints a step that is about to run. */
  step({ kind, text, look, action }: TourStep, nowMs: number): void {
    if (kind !== 'repair') this.#screen.print('');
    this.note(kind, text, nowMs);
    if (look !== null) this.note('look', look, nowMs);
    if (action.kind === 'caches') this.expect(action.caches, action.available, nowMs);
  }

  /** Makes the next line about these caches wait for all of them, and say how long that took. */
  expect(caches: readonly string[], isAvailable: boolean, nowMs: number): void {
    this.#expected = { caches, isAvailable, sinceMs: nowMs };
  }

  /** Prints the counts on the first call, and later what has changed. */
  verdicts(verdicts: Verdicts, nowMs: number): void {
    if (this.#printed === null) this.note('counts', countsOf(verdicts), nowMs);
    this.#printed ??= new Map([...verdicts].map(([name, { isAvailable }]) => [name, isAvailable]));
    const printed = this.#printed;
    const report = (names: readonly string[], isAvailable: boolean, after = ''): void => {
      const changed = names.filter((name) => printed.get(name) !== isAvailable);
      for (const name of changed) printed.set(name, isAvailable);
      const [first] = changed;
      if (first === undefined) return;
      const reason = isAvailable ? '' : shortReason(verdicts.get(first)?.status ?? '');
      const text = `${subjectOf(changed)} ${isAvailable ? 'available' : 'down'}${after}`;
      this.note('monitor', reason === '' ? text : `${text}: ${reason}`, nowMs);
    };

    const expected = this.#expected;
    if (expected?.caches.every((name) => verdicts.get(name)?.isAvailable === expected.isAvailable)) {
      this.#expected = null;
      report(
        expected.caches,
        expected.isAvailable,
        ` after ${((nowMs - expected.sinceMs) / 1000).toFixed(1)} s`,
      );
    }

    const others = [...verdicts].filter(
      ([name, { isAvailable }]) =>
        printed.get(name) !== isAvailable && !this.#expected?.caches.includes(name),
    );
    const changes = others.map(([name, { isAvailable }]) => `${name} ${isAvailable}`).join();
    if (changes !== this.#pending.changes) this.#pending = { changes, sinceMs: nowMs };
    if (nowMs - this.#pending.sinceMs < SETTLE_MS) return;
    for (const [isAvailable, caches] of Map.groupBy(others, ([, verdict]) => verdict.isAvailable))
      report(
        caches.map(([name]) => name),
        isAvailable,
      );
  }

  /** Prints one line, with the minutes and seconds since the first one. */
  note(who: string, text: string, nowMs: number): void {
    this.#startMs ??= nowMs;
    const seconds = Math.max(Math.floor((nowMs - this.#startMs) / 1000), 0);
    const time = `${Math.floor(seconds / 60)}:${String(seconds % 60).padStart(2, '0')}`;
    this.#screen.print(text, `${time.padStart(5)}  ${who.padEnd(7)}  `);
  }
}

export function countsOf(verdicts: Verdicts): string {
  const available = [...verdicts.values()].filter(({ isAvailable }) => isAvailable).length;
  return `${verdicts.size} caches, ${available} available, ${verdicts.size - available} down`;
}

function subjectOf(names: readonly string[]): string {
  if (names.length > MAX_NAMES) return `${names.length} caches are`;
  return `${names.join(', ')} ${names.length === 1 ? 'is' : 'are'}`;
}

/** Reduces a status to its cause; the web UI has the details. */
function shortReason(status: string): string {
  const cause = /connection refused|connection reset|invalid JSON/.exec(status)?.[0];
  if (cause !== undefined) return cause;
  if (/deadline exceeded|timeout/i.test(status)) return 'the poll timed out';
  return status.replace(/^REPORTED - /, '').trim();
}
