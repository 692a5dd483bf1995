import { PART_BYTES } from '../../common/json/large-json.ts';
import type { Work } from '../../common/work.ts';
import { MAX_STRING_BYTES, MAX_VALUES } from './limits.ts';
import { TooLarge } from './unreadable.ts';

/**
 * Visits every `key,value` line, of any length. The key ends at the first comma. Lines end in LF or CRLF; lines
 * without a comma are skipped.
 */
export function forEachCsvLine(text: string, visit: (key: string, value: string) => void): void {
  let comma = text.indexOf(',');
  for (let start = 0; start < text.length && comma >= 0;) {
    const newline = text.indexOf('\n', start);
    const end = newline < 0 ? text.length : newline;
    // Search for each comma once, not once per line: many lines without a comma would take quadratic time.
    if (comma < start) comma = text.indexOf(',', start);
    if (comma >= 0 && comma < end) {
      visit(text.slice(start, comma), text.slice(comma + 1, withoutReturn(text, comma + 1, end)));
    }
    start = end + 1;
  }
}

const LF = 0x0a;

/** Visits the lines of a body in steps. Very long lines are cut. @throws TooLarge */
export function* readCsvLines(body: Buffer, visit: (key: string, value: string) => void): Work {
  let lines = 0;
  for (let start = 0; start < body.length;) {
    if (start > 0) yield;
    const lineEnd = body.indexOf(LF, start + PART_BYTES);
    const end = lineEnd < 0 ? body.length : lineEnd + 1;
    const text = body.toString('utf8', start, Math.min(end, start + PART_BYTES + MAX_STRING_BYTES));
    forEachCsvLine(text, (key, value) => {
      if (++lines > MAX_VALUES) throw new TooLarge(`more than ${MAX_VALUES} values`);
      visit(key, value);
    });
    start = end;
  }
}

function withoutReturn(text: string, start: number, end: number): number {
  return end > start && text[end - 1] === '\r' ? end - 1 : end;
}
