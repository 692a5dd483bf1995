/** Saves a table as a CSV file (RFC 4180). */
import { monitorNow } from './clock.js';
import { element } from './dom.js';

/** @typedef {string | number | boolean | null | undefined} Cell */

/**
 * The columns of a table by their titles.
 * @template T @typedef {Readonly<Record<string, (item: T) => Cell>>} Columns
 */

/** @param {Cell} cell */
function cellText(cell) {
  if (typeof cell !== 'string') return String(cell ?? '');
  // Spreadsheets run text that starts with one of these signs, also after spaces. Some split cells at a
  // semicolon or a tab, whatever the quotes say. An apostrophe makes it text.
  const text = cell.replace(/(^|[;\t\r\n])(?=[\s"]*[=+\-@＝＋－＠])/g, "$1'");
  return /[",;\t\r\n]/.test(text) ? `"${text.replaceAll('"', '""')}"` : text;
}

/** @template T @param {Columns<T>} columns @param {readonly T[]} items */
export function csvText(columns, items) {
  const rows = items.map((item) => Object.values(columns).map((cellOf) => cellOf(item)));
  return [Object.keys(columns), ...rows].map((row) => `${row.map(cellText).join(',')}\r\n`).join('');
}

/** A time as spreadsheets read it, in UTC. @param {number | null | undefined} ms */
export const csvTime = (ms) => (ms == null ? '' : new Date(ms).toISOString().slice(0, 19).replace('T', ' '));

/** @param {string} name of the table @param {string} text */
export function saveCsv(name, text) {
  // Without the byte order mark, Excel does not read UTF-8.
  const url = URL.createObjectURL(new Blob(['\uFEFF', text], { type: 'text/csv;charset=utf-8' }));
  const time = csvTime(monitorNow()).replace(' ', '-').replaceAll(':', '');
  element('a', { href: url, download: `${name}-${time}.csv` }).click();
  setTimeout(() => URL.revokeObjectURL(url), 60_000);
}
