import { PART_BYTES } from '../../common/large-json.ts';
import type { Work } from '../../common/work.ts';
import { MOST_VALUES } from './cache-json.ts';
import { LONGEST_TEXT_BYTES } from './json-value.ts';
import { TooLarge } from './unreadable.ts';

/**
 * Visits every `key,value` line of a text: the key ends at the first comma, the value is the rest. Lines end in
 * `\n` or `\r\n`; lines without a comma are left out (reference 4.1). Lines may be of any length (D26).
 */
export function forEachCsvLine(text: string, visit: (key: string, value: string) => void): void {
  let comma = text.indexOf(',');
  for (let start = 0; start < text.length && comma >= 0; ) {
    const newline = text.indexOf('\n', start);
    const end = newline < 0 ? text.length : newline;
    // Searches for each comma once, not once a line: otherwise many lines without a comma take quadratic
    // time.
    if (comma < start) comma = text.indexOf(',', start);
    if (comma >= 0 && comma < end) {
      visit(text.slice(start, comma), text.slice(comma + 1, withoutReturn(text, comma + 1, end)));
    }
    start = end + 1;
  }
}

const LF = 0x0a;

/** Like `forEachCsvLine`, in steps. Very long lines are cut. @throws TooLarge */
export function* readCsvLines(body: Buffer, visit: (key: string, value: string) => void): Work {
  let lines = 0;
  for (let start = 0; start < body.length; ) {
    if (start > 0) yield;
    const lineEnd = body.indexOf(LF, start + PART_BYTES);
    const end = lineEnd < 0 ? body.length : lineEnd + 1;
    const text = body.toString('utf8', start, Math.min(end, start + PART_BYTES + LONGEST_TEXT_BYTES));
    forEachCsvLine(text, (key, value) => {
      if (++lines > MOST_VALUES) throw new TooLarge(`more than ${MOST_VALUES} values`);
      visit(key, value);
    });
    start = end;
  }
}

function withoutReturn(text: string, start: number, end: number): number {
  return end > start && text[end - 1] === '\r' ? end - 1 : end;
}
