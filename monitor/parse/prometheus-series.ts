/** Reads `name{label="value",…}`, the identity of a series. */
import { type LineCursor, Malformed } from './prometheus-line-cursor.ts';

export interface Label {
  readonly name: string;
  /** As written between the quotes, with its escapes. */
  readonly value: string;
}

export interface Series {
  readonly metric: string;
  /** Sorted by name. */
  readonly labels: readonly Label[];
}

/** Longer label values are truncated, like the strings of the other formats. */
const MAX_LABEL_LENGTH = 1024;

const NO_LABELS: readonly Label[] = [];

/** Reads a series and the blanks around it. @throws Malformed */
export function readSeries(line: LineCursor): Series {
  line.skipBlanks();
  const metric = line.metricName();
  if (metric === '') throw new Malformed('invalid metric name');
  line.skipBlanks();
  const labels = line.skip('{') ? readLabels(line) : NO_LABELS;
  line.skipBlanks();
  return { metric, labels };
}

function readLabels(line: LineCursor): readonly Label[] {
  const labels: Label[] = [];
  let previous = '';
  let isSorted = true;
  for (line.skipBlanks(); !line.skip('}'); line.skipBlanks()) {
    const label = readLabel(line);
    labels.push(label);
    isSorted &&= previous <= label.name;
    previous = label.name;
    line.skipBlanks();
    if (line.skip('}')) break;
    if (!line.skip(',')) throw new Malformed("expected ',' or '}' after a label");
  }
  return isSorted ? labels : labels.sort((a, b) => (a.name < b.name ? -1 : Number(a.name > b.name)));
}

function readLabel(line: LineCursor): Label {
  const name = line.labelName();
  if (name === '') throw new Malformed('invalid label name');
  if (name === '__name__') throw new Malformed('the label name __name__ is reserved');
  line.skipBlanks();
  if (!line.skip('=')) throw new Malformed("expected '=' after a label name");
  line.skipBlanks();
  return { name, value: line.labelValue() };
}

/** Returns `name="value"` for each label. As in Prometheus, an empty label is the same as none. */
export const labelTexts = (labels: readonly Label[]): readonly string[] =>
  labels
    .filter(({ value }) => value !== '')
    .map(({ name, value }) => `${name}="${value.slice(0, MAX_LABEL_LENGTH)}"`);

/** Returns the name of a series as a statistic: `metric` or `metric{a="x",b="y"}`. */
export function statName({ metric, labels }: Series): string {
  const text = labels.length === 0 ? '' : labelTexts(labels).join();
  return text === '' ? metric : `${metric}{${text}}`;
}
