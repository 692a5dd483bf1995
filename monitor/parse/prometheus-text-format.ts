/**
 * Parses the Prometheus text format 0.0.4, also with CRLF and a byte order mark. It ignores comments, including
 * HELP and TYPE, and skips lines that it cannot read: a flaw in one series must not take a cache down.
 */
import { PART_BYTES } from '../../common/json/large-json.ts';
import type { Work } from '../../common/work.ts';
import { MAX_STRING_BYTES, MAX_VALUES } from './limits.ts';
import { floatFromText, int64FromText } from './numbers.ts';
import { LineCursor, Malformed } from './prometheus-line-cursor.ts';
import { readSeries, type Series } from './prometheus-series.ts';
import { quotable, TooLarge } from './unreadable.ts';

/** Receives a sample. The value may be NaN or infinite. */
export type SampleVisitor = (series: Series, value: number) => void;

const [LF, CR] = [0x0a, 0x0d];
const BYTE_ORDER_MARK = Buffer.from('\ufeff');

/** Visits the samples of a body in steps. Returns the problem of the first skipped line, or null. @throws TooLarge */
export function* readSamples(body: Buffer, visit: SampleVisitor): Work<string | null> {
  const lines = new LineReader(visit);
  const first = BYTE_ORDER_MARK.equals(body.subarray(0, BYTE_ORDER_MARK.length)) ? BYTE_ORDER_MARK.length : 0;
  for (let start = first; start < body.length;) {
    if (start > first) yield;
    const lineEnd = body.indexOf(LF, start + PART_BYTES);
    const end = lineEnd < 0 ? body.length : lineEnd + 1;
    // A line that is cut here is still too long, and so is refused.
    lines.read(body.subarray(start, Math.min(end, start + PART_BYTES + MAX_STRING_BYTES + 1)));
    start = end;
  }
  return lines.firstProblem;
}

class LineReader {
  firstProblem: string | null = null;
  readonly #visit: SampleVisitor;
  #number = 0;

  constructor(visit: SampleVisitor) {
    this.#visit = visit;
  }

  /** Reads the next part of the body. Only the last part may end inside a line. */
  read(part: Buffer): void {
    const line = new LineCursor(part);
    const { text } = line;
    for (let start = 0; start < text.length;) {
      const newline = text.indexOf('\n', start);
      const end = newline < 0 ? text.length : newline;
      if (++this.#number > MAX_VALUES) throw new TooLarge(`more than ${MAX_VALUES} lines`);
      if (end - start > MAX_STRING_BYTES)
        throw new TooLarge(`line ${this.#number} is longer than ${MAX_STRING_BYTES} bytes`);
      const contentEnd = newline > start && part[end - 1] === CR ? end - 1 : end;
      line.moveTo(start, contentEnd);
      try {
        this.#readLine(line, newline >= 0);
      } catch (error) {
        if (!(error instanceof Malformed)) throw error;
        this.firstProblem ??= problemText(
          this.#number,
          error.cause,
          part.toString('utf8', start, contentEnd),
        );
      }
      start = end + 1;
    }
  }

  #readLine(line: LineCursor, hasLineBreak: boolean): void {
    line.skipBlanks();
    if (line.isAtEnd || line.skip('#')) return;
    // A counter that has lost its last digits would look valid.
    if (!hasLineBreak) throw new Malformed('no line break at the end; the body may be truncated');
    const series = readSeries(line);
    const value = floatFromText(line.word());
    if (value === undefined) throw new Malformed('the value is not a number');
    line.skipBlanks();
    const timestamp = line.word();
    line.skipBlanks();
    if (!line.isAtEnd || (timestamp !== '' && int64FromText(timestamp) === undefined))
      throw new Malformed('only an integer timestamp may follow the value');
    this.#visit(series, value);
  }
}

const problemText = (number: number, cause: string, line: string): string =>
  `invalid Prometheus text in line ${number}: ${cause}: '${quotable(line).replace(/\p{Cc}/gu, '?')}'`;
