/** Formats text for a terminal. Names and reasons come from caches and Traffic Ops, so none of it is trusted. */

import { unicodeEscaped } from '../../../common/log.ts';
import type { Since } from '../../ui/page/types.ts';

/** Control codes, line breaks, and invisible characters such as those that reverse the text. */
const UNSAFE = /[\p{Cc}\p{Cf}\p{Zl}\p{Zp}]/gu;

/** Replaces unsafe characters with escapes. They are those of JSON, so a line of JSON keeps its meaning. */
export const printable = (line: string): string => line.replace(UNSAFE, unicodeEscaped);

/** One long cell must not widen thousands of rows. */
const MAX_PADDED_WIDTH = 64;

/** Aligns rows in columns. Nothing is cut off. */
export function table(rows: readonly (readonly string[])[]): readonly string[] {
  const cells = rows.map((row) => row.map(printable));
  const widths: number[] = [];
  for (const row of cells)
    for (const [column, { length }] of row.entries())
      widths[column] = Math.max(widths[column] ?? 0, length > MAX_PADDED_WIDTH ? 0 : length);
  return cells.map((row) =>
    row
      .map((cell, column) => cell.padEnd(widths[column] ?? 0))
      .join('  ')
      .trimEnd(),
  );
}

const DIGITS = new Intl.NumberFormat('en-US', {
  maximumFractionDigits: 2,
  maximumSignificantDigits: 3,
  roundingPriority: 'morePrecision',
});

/** Formats a number with two decimals or three digits, whichever shows more. */
export const amount = (value: number): string => DIGITS.format(value);

/** Returns a time such as `2026-05-07T04:05:06Z`. */
export const utc = (timeMs: number): string => `${new Date(timeMs).toISOString().slice(0, 19)}Z`;

const UNITS = [
  ['d', 86_400],
  ['h', 3600],
  ['m', 60],
] as const;

/** Returns the age of a state, such as `3h12m`. `>` means that it began before the monitor first saw it. */
export function age({ timeMs, isLonger }: Since, nowMs: number): string {
  const seconds = Math.max(0, Math.floor((nowMs - timeMs) / 1000));
  const index = UNITS.findIndex(([, size]) => seconds >= size);
  const [large, [small, smallSize]] = [UNITS[index], UNITS[index + 1] ?? ['s', 1]];
  const text =
    large === undefined
      ? `${seconds}s`
      : `${Math.floor(seconds / large[1])}${large[0]}${Math.floor((seconds % large[1]) / smallSize)}${small}`;
  return isLonger ? `>${text}` : text;
}
