import { floatFromText } from '../numbers.ts';
import { type LineCursor, Malformed } from './line-cursor.ts';
import type { Series } from './series.ts';

/** The series of one metric. For a summary or histogram, they include `_sum`, `_count` and `_bucket`. */
interface Family {
  /** Null until a TYPE line or a sample is read. */
  type: string | null;
  hasHelp: boolean;
}

const TYPES: readonly string[] = ['gauge', 'counter', 'untyped', 'summary', 'histogram', 'gauge_histogram'];
const SUFFIXES: readonly string[] = ['_count', '_sum', '_bucket'];

/** Checks the rules that span several lines of a payload. Every method throws `Malformed`. */
export class Families {
  readonly #byName = new Map<string, Family>();
  /** Most lines have the same metric as the line before, and comparing is cheaper than a lookup. */
  #lastMetric = '';
  #last: Family | null = null;

  /** Reads a comment, after its `#`. Only HELP and TYPE lines have rules, and they may end early. */
  readComment(line: LineCursor): void {
    line.skipBlanks();
    const keyword = line.word();
    if (keyword !== 'HELP' && keyword !== 'TYPE') return;
    line.skipBlanks();
    const metric = line.metricName();
    if (line.isAtEnd) return;
    if (!line.skipBlanks()) throw new Malformed(`invalid metric name after ${keyword}`);
    const family = this.#familyOf(metric);
    if (line.isAtEnd) return;
    if (keyword === 'HELP') setHelp(family, line.rest());
    else setType(family, line.rest());
  }

  /** Checks the labels of a sample, whose rules depend on the metric's type. */
  checkSample({ metric, labels }: Series): void {
    const family = this.#familyOf(metric);
    family.type ??= 'untyped';
    const bound = family.type === 'histogram' ? 'le' : family.type === 'summary' ? 'quantile' : null;
    let previous = '';
    for (const { name, value } of labels) {
      if (name === bound) {
        if (floatFromText(value) === undefined) throw new Malformed(`the label ${bound} is not a number`);
      } else if (name === previous) throw new Malformed('duplicate label name');
      previous = name;
    }
  }

  #familyOf(metric: string): Family {
    if (metric === this.#lastMetric && this.#last !== null) return this.#last;
    let family = this.#byName.get(metric) ?? this.#parentOf(metric);
    if (family === undefined) {
      family = { type: null, hasHelp: false };
      this.#byName.set(metric, family);
    }
    this.#lastMetric = metric;
    this.#last = family;
    return family;
  }

  #parentOf(metric: string): Family | undefined {
    const suffix = SUFFIXES.find((candidate) => metric.endsWith(candidate));
    if (suffix === undefined) return undefined;
    const parent = this.#byName.get(metric.slice(0, -suffix.length));
    const isPart = parent?.type === 'histogram' || (parent?.type === 'summary' && suffix !== '_bucket');
    return isPart ? parent : undefined;
  }
}

function setHelp(family: Family, text: string): void {
  if (family.hasHelp) throw new Malformed('second HELP line for this metric');
  for (let at = text.indexOf('\\'); at >= 0; at = text.indexOf('\\', at + 2)) {
    if (text[at + 1] !== '\\' && text[at + 1] !== 'n') throw new Malformed('invalid escape sequence in HELP');
  }
  family.hasHelp = true;
}

function setType(family: Family, text: string): void {
  if (family.type !== null)
    throw new Malformed('second TYPE line for this metric, or TYPE after its samples');
  const type = TYPES.find((known) => known === text) ?? TYPES.find((known) => known === text.toLowerCase());
  if (type === undefined) throw new Malformed('unknown metric type');
  family.type = type;
}
