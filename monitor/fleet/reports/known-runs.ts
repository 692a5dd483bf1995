/** Members that share a cachegroup have long lists of runs. A report repeats only the hash of a list that its reader has. */

import { createHash } from 'node:crypto';
import { keepOnly } from '../../../common/maps.ts';
import { MAX_KNOWN_RUNS } from '../../api/observations-route.ts';
import type { Runs } from '../verdicts/runs.ts';
import type { Report, SummaryRow } from './report-format.ts';

/** A shorter list takes about as many bytes as its hash in the request and in the report. */
const MIN_LENGTH = 16;

const hashes = new WeakMap<Runs, string>();

const hashOf = (runs: Runs): string =>
  hashes.getOrInsertComputed(runs, () =>
    createHash('sha256').update(runs.join()).digest('base64url').slice(0, 16),
  );

/** @param known the hashes in the request. Without them, the reader gets none either. */
export function summaryRow([family, observation, runs]: SummaryRow, known?: readonly string[]): SummaryRow {
  if (known === undefined || runs.length < MIN_LENGTH) return [family, observation, runs];
  const hash = hashOf(runs);
  return [family, observation, known.includes(hash) ? [] : runs, hash];
}

type ByHash = ReadonlyMap<string, Runs>;

/** Keeps the long lists in the last whole report of each monitor. */
export class KnownRuns {
  readonly #ofMonitors = new Map<string, ByHash>();

  /** Returns the lists that a request to this monitor can name. */
  of(monitor: string): ByHash {
    return this.#ofMonitors.get(monitor) ?? new Map();
  }

  /**
   * Returns a whole report with all its runs. Equal lists are the same object, whichever monitor has sent them.
   *
   * @param named the result of `of` at the time of the request
   */
  restore(monitor: string, report: Report, named: ByHash): Report {
    const kept = new Map<string, Runs>();
    const summaries = report.summaries?.map(([family, observation, sent, hash]): SummaryRow => {
      if (hash === undefined) return [family, observation, sent];
      const known = [named, ...this.#ofMonitors.values()].find((one) => one.has(hash))?.get(hash);
      const runs = known ?? sent;
      if (kept.size < MAX_KNOWN_RUNS && hashOf(runs) === hash) kept.set(hash, runs);
      return [family, observation, runs];
    });
    this.#ofMonitors.set(monitor, kept);
    return summaries === undefined ? report : { ...report, summaries };
  }

  keepOnly(monitors: ReadonlySet<string>): void {
    keepOnly(this.#ofMonitors, monitors);
  }
}
