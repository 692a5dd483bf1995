/** The top of a cache's details: its state, the cause, and how close it is to its limits. */

import { pair } from './cache-facts.ts';
import { drawLimits } from './cache-limits.ts';
import { conditionOf, newCache } from './cache-rows.ts';
import { hasWarning, sinceOf } from './cache-table.ts';
import { disputeNote, reasonOf, unconfirmedNote } from './cache-texts.ts';
import { wordsOf } from './caches-view.ts';
import { useOfCache } from './capacity.ts';
import { element } from './dom.ts';
import { bitRate, count, decimal, duration, interval, moment, percent } from './format.ts';
import { errorPercent, protectionNotes } from './protection.ts';
import { silenceLinks } from './silence.ts';
import type { Cache, CacheDetail, Since } from './types.ts';

/** Returns the table's row if it agrees with the details. The table may be older, or not loaded yet. */
export function currentRow(detail: CacheDetail, row: Cache | undefined): Cache {
  const { name, status, isAvailable, own, keptBy, hold, errorShare, typicalErrorShare } = detail;
  const condition = conditionOf(
    isAvailable === null ? 'unknown' : isAvailable ? 'available' : 'down',
    status,
  );
  if (row !== undefined && (row.condition === 'unconfirmed' ? 'available' : row.condition) === condition)
    return row;
  return {
    ...newCache(name),
    status,
    condition,
    keptBy,
    errorShare,
    typicalErrorShare,
    heldFor: hold?.reason ?? null,
    limitKbps: row?.limitKbps ?? null,
    own: own?.isAvailable ?? null,
    isDisputed: own !== null && own.isAvailable !== isAvailable,
    reason: own?.reason ?? '',
    cause: own?.cause ?? null,
  };
}

export function drawSummary(detail: CacheDetail, row: Cache, nowMs: number) {
  const { condition } = row;
  const since = condition === 'unconfirmed' || hasWarning(row) ? sinceOf(row) : detail.since;
  const notes = [unconfirmedNote(row), disputeNote(row), ...protectionNotes(detail, nowMs)].filter(Boolean);
  const silences =
    condition === 'down' || detail.keptBy !== null || detail.typicalErrorShare !== null
      ? [...silenceLinks('cache', detail.name), ...silenceLinks('cachegroup', detail.cachegroup)]
      : [];
  return element(
    'div',
    { class: 'summary' },
    verdictLine(row, `${sinceText(since, nowMs)}${detail.status}`),
    element('p', { class: 'reason' }, reasonOf(row)),
    ...notes.map((note) => element('p', { class: 'note' }, note)),
    drawLimits(detail.limits, detail.kbps),
    element(
      'dl',
      { class: 'now' },
      pair('Response', row.responseMs === null ? '–' : interval(row.responseMs)),
      pair('Load', decimal(detail.loadAverage, 2)),
      pair('Sending', bitRate(detail.kbps)),
      pair('Use', percent(useOfCache({ ...detail, limitKbps: row.limitKbps }))),
      pair('5xx', errorPercent(detail.errorShare)),
      pair('Clients', count(detail.connections)),
    ),
    ...(silences.length === 0 ? [] : [element('p', { class: 'links' }, ...silences)]),
  );
}

/** Returns the top of the details at a past moment. */
export const drawPastSummary = (row: Cache, atMs: number) =>
  element(
    'div',
    { class: 'summary' },
    verdictLine(row, sinceText(sinceOf(row), atMs).replace(/ · $/, '')),
    element('p', { class: 'reason' }, reasonOf(row)),
    element(
      'dl',
      { class: 'now' },
      pair('Cachegroup', row.cachegroup),
      pair('Load', decimal(row.loadAverage, 2)),
      pair('Sending', bitRate(row.kbps)),
    ),
  );

function verdictLine(row: Cache, text: string) {
  const { sign, word } = wordsOf(row);
  return element(
    'p',
    { class: 'verdict', 'data-condition': row.condition, 'data-warning': String(hasWarning(row)) },
    element('span', { class: 'badge' }, `${sign} ${word}`),
    ` ${text}`,
  );
}

function sinceText(since: Since | null, nowMs: number) {
  if (since === null) return '';
  const at = `${moment(since.timeMs, nowMs)} UTC`;
  const lasted = duration(nowMs - since.timeMs);
  return since.isLonger ? `since before ${at}, for more than ${lasted} · ` : `since ${at}, for ${lasted} · `;
}
