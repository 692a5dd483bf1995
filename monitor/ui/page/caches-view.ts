/** Renders the header and rows of the table of caches. */

import { type CacheTable, hasWarning, sinceOf } from './cache-table.ts';
import { reasonOf } from './cache-texts.ts';
import { useOfCache } from './capacity.ts';
import { dayBar } from './day-bar.ts';
import type { Day } from './day-texts.ts';
import { Days } from './days.ts';
import { byId, element, meter, setAttribute, setMeter, setText } from './dom.ts';
import { FittedName } from './fitted-name.ts';
import { bitRate, count, dateAndTime, decimal, interval, lastingText, percent } from './format.ts';
import { monitorNow } from './monitor-api.ts';
import { NameSet } from './names.ts';
import { errorPercent, isOutlier } from './protection.ts';
import type { Cache, Condition, Since, SortKey } from './types.ts';
import { VirtualList } from './virtual-list.ts';

/** Each condition has a symbol and a label, so that it does not depend on colour. */
export const conditionWords: Record<Condition, { sign: string; word: string }> = {
  down: { sign: '✕', word: 'Down' },
  unconfirmed: { sign: '?', word: 'Unconfirmed' },
  waiting: { sign: '…', word: 'Waiting' },
  out: { sign: '–', word: 'Out' },
  available: { sign: '✓', word: 'Up' },
};

const holdWords = { overload: 'Held', errors: 'Ejected' };

export function wordsOf(cache: Cache) {
  const { sign, word } = conditionWords[cache.condition];
  if (cache.past !== undefined && cache.condition === 'waiting') return { sign: '?', word: 'Unknown' };
  if (cache.condition === 'unconfirmed') return { sign, word };
  if (cache.heldFor !== null) return { sign, word: holdWords[cache.heldFor] };
  return { sign: hasWarning(cache) ? '!' : sign, word: cache.keptBy === null ? word : 'Kept' };
}

const columns: readonly { key: SortKey | ''; name: string; title: string; className: string }[] = [
  { key: 'condition', name: 'State', title: 'state reported to routers', className: 'c-state' },
  { key: 'since', name: 'For', title: 'time in this state, or with this trouble', className: 'c-since' },
  { key: 'name', name: 'Cache', title: 'host name', className: 'c-name' },
  {
    key: '',
    name: 'Last day',
    title:
      'the worst state of each hour: low is up, tall is down, striped is unknown, a raised dash is out of service',
    className: 'c-day',
  },
  { key: 'cachegroup', name: 'Cachegroup', title: 'location of the cache', className: 'c-group' },
  { key: 'polledBy', name: 'Polled by', title: 'group of monitors that polls it', className: 'c-poller' },
  { key: 'type', name: 'Type', title: 'edge or mid', className: 'c-type' },
  { key: 'reason', name: 'Status and reason', title: 'the cause, and who saw it', className: 'c-reason' },
  {
    key: 'healthMs',
    name: 'Response',
    title: 'response time: the duration of the last health poll, for the monitor that polls the cache',
    className: 'c-poll num',
  },
  { key: 'loadAverage', name: 'Load', title: 'one-minute load average', className: 'c-load num' },
  {
    key: 'kbps',
    name: 'Sending',
    title: 'outgoing bandwidth of all monitored interfaces',
    className: 'c-kbps num',
  },
  {
    key: 'use',
    name: 'Use',
    title: 'traffic as a share of its lowest limit: a bandwidth threshold, maxBandwidth or the link speed',
    className: 'c-use num',
  },
  {
    key: 'errorShare',
    name: '5xx',
    title: 'share of 5xx among its responses to clients',
    className: 'c-errors num',
  },
  { key: 'connections', name: 'Conns', title: 'connected clients', className: 'c-conns num' },
  { key: '', name: 'v4 v6', title: 'available over IPv4 and IPv6', className: 'c-families' },
];

/** A response time stands out from here on. It is half of the default timeout. */
const SLOW_MS = 1000;

/** The time for which a changed row is highlighted. */
const FLASH_MS = 6000;

interface CachesViewOptions {
  readonly onSort: (key: SortKey) => void;
  readonly onOpen: (cache: Cache, index: number) => void;
  readonly pollerOf: (cachegroup: string) => string;
  readonly names: CacheTable['names'];
  /** Returns the time that the rows are from: now, or a past moment. */
  readonly shownMs: () => number;
}

export class CachesView {
  #grid = byId('caches-grid');
  readonly #list: VirtualList<Cache>;
  readonly #options;
  #heads = new Map<SortKey, HTMLElement>();
  #rows = 0;
  #pollers = new NameSet();
  /** The cache in each cell for the last day. */
  readonly #dayCells = new Map<HTMLElement, string>();
  readonly #days = new Days(
    () => [...this.#dayCells].flatMap(([cell, name]) => (cell.checkVisibility() ? name : [])),
    () => this.#list.refresh(),
  );

  constructor(options: CachesViewOptions) {
    this.#options = options;
    this.#grid.append(this.#makeHead());
    this.#list = new VirtualList(this.#grid, () => this.#makeRow(), 1);
  }

  get list() {
    return this.#list;
  }

  /** @param pollers the names in the column "Polled by" */
  show(caches: readonly Cache[], sort: SortKey, descending: boolean, pollers: NameSet) {
    this.#pollers = pollers;
    for (const [key, head] of this.#heads) {
      setAttribute(head, 'aria-sort', key !== sort ? 'none' : descending ? 'descending' : 'ascending');
    }
    setAttribute(this.#grid, 'data-sort', sort);
    this.#grid.classList.toggle(
      'long-states',
      caches.some(({ condition, past }) => condition === 'unconfirmed' || (past && condition === 'waiting')),
    );
    this.#list.set(caches);
    byId('caches-empty').hidden = caches.length > 0;
  }

  /** The next visible column that can be sorted. */
  columnAfter(key: SortKey) {
    const shown = [...this.#heads].filter(([, head]) => head.checkVisibility()).map(([each]) => each);
    return shown[(shown.indexOf(key) + 1) % shown.length] ?? key;
  }

  #makeHead() {
    const row = element('div', { role: 'row', class: 'row head', 'aria-rowindex': 1 });
    for (const { key, name, title, className } of columns) {
      const cell = element('div', { role: 'columnheader', class: className, title });
      if (key === '') cell.append(name);
      else {
        const button = element('button', { type: 'button', tabindex: -1 }, name);
        button.addEventListener('click', () => this.#options.onSort(key));
        cell.append(button);
        this.#heads.set(key, cell);
      }
      row.append(cell);
    }
    return element('div', { role: 'rowgroup', class: 'head-group' }, row);
  }

  #makeRow() {
    const node = element('div', { role: 'row', class: 'row', id: `cache-row-${this.#rows++}` });
    const cell = (className: string, ...children: Node[]) => {
      const made = element('div', { role: 'gridcell', class: className }, ...children);
      node.append(made);
      return made;
    };
    const sign = element('span', { class: 'sign', 'aria-hidden': 'true' });
    const word = element('span', { class: 'word' });
    cell('c-state', sign, word);
    const since = cell('c-since');
    const nameCell = (className: string) => new FittedName(cell(className), () => this.#list.refresh());
    const name = nameCell('c-name');
    const dayCell = cell('c-day');
    let shownDay: Day | null = null;
    const group = nameCell('c-group');
    const poller = nameCell('c-poller');
    const type = cell('c-type');
    const reason = cell('c-reason');
    const poll = cell('c-poll num');
    const load = cell('c-load num');
    const kbps = cell('c-kbps num');
    const use = meter(null, 'use');
    const useText = element('span');
    cell('c-use num', useText, use);
    const errors = cell('c-errors num');
    const connections = cell('c-conns num');
    const [v4, v6] = [element('span'), element('span')];
    cell('c-families', v4, v6);
    let shown: Cache | null = null;
    node.addEventListener('click', () => {
      if (shown !== null) this.#options.onOpen(shown, this.#list.items.indexOf(shown));
    });
    const show = (cache: Cache) => {
      shown = cache;
      const words = wordsOf(cache);
      setAttribute(node, 'data-condition', cache.condition);
      setAttribute(node, 'data-warning', String(hasWarning(cache)));
      setAttribute(node, 'data-outlier', String(isOutlier(cache)));
      setAttribute(node, 'data-disputed', String(cache.isDisputed));
      setAttribute(node, 'data-fresh', String(Date.now() - cache.changedMs < FLASH_MS));
      setText(sign, words.sign);
      setText(word, words.word);
      const { names, pollerOf, shownMs } = this.#options;
      showSince(since, sinceOf(cache), shownMs());
      name.show(cache.name, names.caches);
      this.#dayCells.set(dayCell, cache.name);
      const day = this.#days.of(cache.name);
      if (day !== shownDay) dayCell.replaceChildren(day === null ? '' : dayBar(day));
      shownDay = day;
      group.show(cache.cachegroup, names.cachegroups);
      poller.show(pollerOf(cache.cachegroup), this.#pollers);
      setText(type, cache.type);
      const text = reasonOf(cache);
      setText(reason, text);
      setAttribute(reason, 'title', text);
      setText(load, decimal(cache.loadAverage, 2));
      setText(kbps, bitRate(cache.kbps));
      const share = useOfCache(cache);
      setMeter(use, share);
      setText(useText, percent(share));
      // A phone has no column for the use, and shows it after the traffic.
      setAttribute(kbps, 'data-use', share === null ? '' : ` · ${percent(share)} used`);
      setText(errors, errorPercent(cache.errorShare));
      setText(connections, count(cache.connections));
      showFamily(v4, 'IPv4', cache.ipv4, cache.isUnconfirmed);
      showFamily(v6, 'IPv6', cache.ipv6, cache.isUnconfirmed);
      setText(poll, cache.responseMs === null ? '–' : interval(cache.responseMs));
      setAttribute(poll, 'data-slow', String((cache.responseMs ?? 0) >= SLOW_MS));
    };
    return { node, show };
  }
}

/** Writes the age of a state into a cell. */
export function showSince(target: HTMLElement, since: Since | null, nowMs = monitorNow()) {
  setText(target, since === null ? '' : lastingText(since, nowMs));
  const before = since?.isLonger ? 'before ' : '';
  setAttribute(target, 'title', since === null ? '' : `since ${before}${dateAndTime(since.timeMs)}`);
}

/** @param isUp null without an address */
function showFamily(target: HTMLElement, family: string, isUp: boolean | null, isUnconfirmed: boolean) {
  const [kind, sign, label]: readonly [string, string, string] =
    isUp === null
      ? ['none', '–', `no ${family} address`]
      : !isUp
        ? ['down', '✕', `${family} not available`]
        : isUnconfirmed
          ? ['none', '?', `${family} unconfirmed`]
          : ['up', '✓', `${family} available`];
  setAttribute(target, 'class', `family ${kind}`);
  setText(target, sign);
  setAttribute(target, 'title', label);
  setAttribute(target, 'aria-label', label);
  setAttribute(target, 'role', 'img');
}
