/** The limits of a timeline entry. */
export const MAX_LINE_LENGTH = 250;
export const MAX_LINES = 20;

const MAX_NAMES = 3;

export const plural = (count: number, noun: string): string => `${count} ${noun}${count === 1 ? '' : 's'}`;

export function someNames(names: readonly string[]): string {
  const more = names.length - MAX_NAMES;
  return names.slice(0, MAX_NAMES).join(', ') + (more > 0 ? ` and ${more} more` : '');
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

/** Joins as many lines as fit into one, and counts the rest. */
export function summaryOf(lines: readonly string[]): string {
  for (let count = lines.length; ; count--) {
    const left = lines.length - count;
    const end = left === 0 ? '' : `; and ${plural(left, 'more change')}`;
    const start = lines.slice(0, count).join('; ');
    if (count <= 1 || start.length + end.length <= MAX_LINE_LENGTH)
      return oneLine(start, MAX_LINE_LENGTH - end.length) + end;
  }
}
