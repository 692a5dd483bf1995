/** The usual time between two versions, for each cache: 10 s for 10,000 caches. */
const INTERVAL_MS_PER_CACHE = 1;
const LEAST_INTERVAL_MS = 1000;

/** After a quiet time, changed verdicts get this many versions early, each a quarter of the interval after the last. */
const EARLY_VERSIONS = 3;
const EARLY_SHARE = 0.25;

/**
 * Decides when the tables and counts of the web UI are made again. Making them takes time for each cache, so a
 * larger CDN gets fewer versions, and open pages take about the same share of the CPU in any CDN.
 */
export class TablePace {
  #version = 0;
  #madeMs = Number.NEGATIVE_INFINITY;
  #verdicts = -1;
  /** Early versions that were left after the last version. One more is earned in each interval. */
  #credit = EARLY_VERSIONS;

  /**
   * The version to serve now.
   *
   * @param verdicts changes when a verdict does
   * @param nowMs by a steady clock
   */
  version(caches: number, verdicts: number, nowMs: number): number {
    const intervalMs = Math.max(1, caches * INTERVAL_MS_PER_CACHE);
    const ageMs = nowMs - this.#madeMs;
    const credit = Math.min(EARLY_VERSIONS, this.#credit + ageMs / intervalMs);
    const isEarly = verdicts !== this.#verdicts && credit >= 1 && ageMs >= intervalMs * EARLY_SHARE;
    if (!isEarly && ageMs < Math.max(LEAST_INTERVAL_MS, intervalMs)) return this.#version;
    this.#credit = isEarly ? credit - 1 : credit;
    this.#madeMs = nowMs;
    this.#verdicts = verdicts;
    return ++this.#version;
  }
}
