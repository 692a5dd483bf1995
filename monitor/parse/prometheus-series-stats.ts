import type { PayloadStats } from './payload-stats.ts';
import { LineCursor, Malformed } from './prometheus-line-cursor.ts';
import { labelTexts, readSeries, type Series, statName } from './prometheus-series.ts';

/** The series of a payload as statistics, under their `statName`. */
export class SeriesStats implements PayloadStats {
  readonly #values = new Map<string, number | string>();

  /** Adds a sample. As in Prometheus, the first sample of a series counts. */
  add(series: Series, value: number): void {
    const name = statName(series);
    if (!this.#values.has(name)) this.#values.set(name, Number.isFinite(value) ? value : nonFinite(value));
  }

  /**
   * Also finds a series by the name that an administrator gives it in a threshold: with blanks, with labels in
   * any order, or with only enough labels to select one series.
   */
  get(name: string): number | string | undefined {
    return this.#values.get(name) ?? this.#select(name);
  }

  keys(): Iterable<string> {
    return this.#values.keys();
  }

  forEach(visitor: (value: number | string, name: string) => void): void {
    for (const [name, value] of this.#values) visitor(value, name);
  }

  #select(selector: string): number | string | undefined {
    const wanted = seriesNamed(selector);
    if (wanted === null) return undefined;
    const exact = this.#values.get(statName(wanted));
    if (exact !== undefined) return exact;
    const prefix = `${wanted.metric}{`;
    const labels = labelTexts(wanted.labels);
    let found: number | string | undefined;
    for (const [name, value] of this.#values) {
      if (!name.startsWith(prefix)) continue;
      if (!labels.every((label) => name.startsWith(label, prefix.length) || name.includes(`,${label}`)))
        continue;
      if (found !== undefined) return undefined;
      found = value;
    }
    return found;
  }
}

/** Strings violate no threshold and are valid in JSON, whereas the number NaN would violate every threshold. */
const nonFinite = (value: number): string => (Number.isNaN(value) ? 'NaN' : value > 0 ? '+Inf' : '-Inf');

/** Returns null if the text is not a series. */
function seriesNamed(text: string): Series | null {
  const line = new LineCursor(Buffer.from(text));
  try {
    const series = readSeries(line);
    return line.isAtEnd ? series : null;
  } catch (error) {
    if (error instanceof Malformed) return null;
    throw error;
  }
}
