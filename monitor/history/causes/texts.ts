import { andMore, someNames as firstNames, plural } from '../../../common/message-text.ts';

/** The limits of a timeline entry. */
export const MAX_LINE_LENGTH = 250;
export const MAX_LINES = 20;

const MAX_NAMES = 3;
const MAX_NAMES_LENGTH = 100;
const CONTINUED = '… ';

/** Returns how many of the names fit into a list of this length, but at least one. */
function countFitting(names: readonly string[], maxLength: number): number {
  let length = 0;
  for (const [index, name] of names.entries()) {
    length += name.length + 2;
    if (length > maxLength && index > 0) return index;
  }
  return names.length;
}

const countShown = (names: readonly string[]): number =>
  Math.min(MAX_NAMES, countFitting(names, MAX_NAMES_LENGTH));

/** Lists as many names as fit into a timeline entry. */
export const someNames = (names: readonly string[]): string => firstNames(names, countShown(names));

/** Lists the names that `someNames` leaves out, in lines that continue the one before. */
export function otherNames(names: readonly string[], maxLines: number): string[] {
  const room = MAX_LINE_LENGTH - CONTINUED.length - andMore(names.length).length;
  const rest = names.slice(countShown(names));
  const lines: string[] = [];
  while (rest.length > 0 && lines.length < maxLines) {
    const listed = rest.splice(0, countFitting(rest, room)).join(', ');
    lines.push(CONTINUED + listed + (lines.length === maxLines - 1 ? andMore(rest.length) : ''));
  }
  return lines;
}

export function oneLine(text: string, maxLength = MAX_LINE_LENGTH): string {
  const line = text.replace(/\s+/g, ' ');
  return line.length <= maxLength ? line : `${line.slice(0, maxLength - 1).toWellFormed()}…`;
}

/** Returns `2026-12-29 10:20:08 UTC`. */
export function dateText(timeMs: number | null): string {
  const date = new Date(timeMs ?? Number.NaN);
  return Number.isNaN(date.getTime()) ? '(date unknown)' : date.toISOString().replace(/T(.*)\..*/, ' $1 UTC');
}

export function durationText(ms: number): string {
  const seconds = Math.max(1, Math.round(ms / 1000));
  const minutes = Math.round(seconds / 60);
  if (seconds < 120) return `${seconds} s`;
  return minutes < 120 ? `${minutes} min` : `${Math.floor(minutes / 60)} h ${minutes % 60} min`;
}

/** Joins as many changes as fit into one line, and counts the rest. */
export function summaryOf(all: readonly string[]): string {
  const lines = all.filter((line) => !line.startsWith(CONTINUED));
  for (let count = lines.length; ; count--) {
    const left = lines.length - count;
    const end = left === 0 ? '' : `; and ${plural(left, 'more change')}`;
    const start = lines.slice(0, count).join('; ');
    if (count <= 1 || start.length + end.length <= MAX_LINE_LENGTH)
      return oneLine(start, MAX_LINE_LENGTH - end.length) + end;
  }
}
