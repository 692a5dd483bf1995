/**
 * The table of delivery services. A click on one lists its caches.
 * @import { DeliveryService, PageState, ServiceSortKey } from '../types.ts'
 */
import { conditionWords, showSince } from './caches-view.js';
import { byId, element, meter, replaceChanged, setAttribute, setText } from './dom.js';
import { bitRate, count } from './format.js';
import { initialState, serviceSortKeys, writeState } from './page-state.js';
import { availableShare, conditionOfService, pickServices } from './service-table.js';
import { silenceLinks } from './silence.js';

/** The search and the CSV file have the others. */
const MOST_ROWS = 500;

export class ServicesView {
  /** @type {readonly DeliveryService[]} */
  #services = [];
  #filter = initialState;
  #heads = serviceSortKeys.map((key) => ({ key, head: byId(`services-by-${key}`) }));

  /** @param {(key: ServiceSortKey) => void} onSort */
  constructor(onSort) {
    for (const { key, head } of this.#heads) head.addEventListener('click', () => onSort(key));
    byId('services-rows').addEventListener('click', ({ target }) => {
      // A drag selects text, and links do their own work.
      if (!(target instanceof Element) || target.closest('a') !== null || String(getSelection()) !== '')
        return;
      const link = target.closest('tr')?.querySelector('th a');
      if (link instanceof HTMLElement) link.click();
    });
  }

  /** @param {PageState} filter */
  filter(filter) {
    this.#filter = filter;
    this.#draw();
  }

  /** @param {{ deliveryServices: DeliveryService[] }} document */
  show({ deliveryServices }) {
    this.#services = deliveryServices;
    this.#draw();
  }

  get all() {
    return this.#services;
  }

  /** Those that pass the filter, in its order. */
  get picked() {
    return pickServices(this.#services, this.#filter);
  }

  /** Does nothing while the view is not open. */
  #draw() {
    if (byId('view-services').hidden) return;
    const { serviceSort, serviceDescending } = this.#filter;
    for (const { key, head } of this.#heads) {
      const order = serviceDescending ? 'descending' : 'ascending';
      setAttribute(head, 'aria-sort', key === serviceSort ? order : 'none');
    }
    const shown = this.picked;
    replaceChanged(byId('services-rows'), shown.slice(0, MOST_ROWS).map(rowOf));
    setText(
      byId('services-count'),
      shown.length > MOST_ROWS
        ? `the first ${MOST_ROWS} of ${shown.length}: search for the others`
        : `${shown.length} of ${this.#services.length}`,
    );
  }
}

/** @param {DeliveryService} service */
function rowOf(service) {
  const { xmlId, type, caches, cachesAvailable, kbps, tps } = service;
  const condition = conditionOfService(service);
  const { sign, word } = conditionWords[condition];
  const since = element('td', { class: 'c-since' });
  showSince(since, service.since ?? null);
  return element(
    'tr',
    { 'data-condition': condition },
    element(
      'td',
      { class: 'c-state' },
      element('span', { class: 'sign', 'aria-hidden': 'true' }, sign),
      element('span', { class: 'word' }, word),
    ),
    since,
    element('th', { scope: 'row' }, element('a', { href: writeState({ ds: xmlId }) }, xmlId)),
    element('td', { class: 'wide' }, type ?? ''),
    element(
      'td',
      { class: 'num c-caches' },
      `${cachesAvailable} of ${caches}`,
      meter(availableShare(service), 'health'),
    ),
    element('td', { class: 'num c-kbps' }, bitRate(kbps)),
    element('td', { class: 'num wide' }, count(tps === null ? null : Math.round(tps))),
    element(
      'td',
      { class: 'why' },
      ...whyOf(service),
      ...(condition === 'down' ? [' ', ...silenceLinks('delivery_service', xmlId)] : []),
    ),
  );
}

/** What is wrong, with links to the caches and cachegroups concerned.
 * @param {DeliveryService} service */
function whyOf({ isAvailable, reason, caches, cachesDown: { count: down, first }, cachegroupsDown }) {
  const why =
    reason || (isAvailable ? '' : caches === 0 ? 'no caches are assigned' : 'no cache is available');
  const more = down > first.length ? ` and ${down - first.length} more` : '';
  return [
    why === '' ? [] : [why],
    cachegroupsDown.length === 0 ? [] : ['no cache left in ', ...linksTo('cachegroup', cachegroupsDown)],
    down === 0 ? [] : ['down: ', ...linksTo('cache', first), more],
  ]
    .filter((part) => part.length > 0)
    .flatMap((part, index) => (index === 0 ? part : ['; ', ...part]));
}

/** @param {'cache' | 'cachegroup'} kind @param {readonly string[]} names */
const linksTo = (kind, names) =>
  names.flatMap((name, index) => [
    index === 0 ? '' : ', ',
    element('a', { href: writeState({ [kind]: name }) }, name),
  ]);
