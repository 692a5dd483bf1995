/** The table of delivery services. Clicking one lists its caches. */

import { conditionWords, showSince } from './caches-view.ts';
import { andUnconfirmed } from './capacity-texts.ts';
import { byId, element, meter, replaceChanged, setAttribute, setText } from './dom.ts';
import { bitRate, count, wordsIn } from './format.ts';
import { initialState, serviceSortKeys, writeState } from './page-state.ts';
import { silenceLinks } from './silence.ts';
import { ageRank, sortedBy } from './sorting.ts';
import type { Condition, DeliveryService, PageState, ServiceSortKey } from './types.ts';

/** Further rows are available through the search and the CSV file. */
const MAX_ROWS = 500;

export class ServicesView {
  #services: readonly DeliveryService[] = [];
  #filter = initialState;
  #heads = serviceSortKeys.map((key) => ({ key, head: byId(`services-by-${key}`) }));

  constructor(onSort: (key: ServiceSortKey) => void) {
    for (const { key, head } of this.#heads) head.addEventListener('click', () => onSort(key));
    byId('services-rows').addEventListener('click', ({ target }) => {
      // Ignore clicks that select text or hit a link.
      if (!(target instanceof Element) || target.closest('a') !== null || String(getSelection()) !== '')
        return;
      const link = target.closest('tr')?.querySelector('th a');
      if (link instanceof HTMLElement) link.click();
    });
  }

  filter(filter: PageState) {
    this.#filter = filter;
    this.#draw();
  }

  show({ deliveryServices }: { deliveryServices: DeliveryService[] }) {
    this.#services = deliveryServices;
    this.#draw();
  }

  get all() {
    return this.#services;
  }

  /** The services that pass the filter, sorted. */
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
    replaceChanged(byId('services-rows'), shown.slice(0, MAX_ROWS).map(rowOf));
    setText(
      byId('services-count'),
      shown.length > MAX_ROWS
        ? `the first ${MAX_ROWS} of ${shown.length}: search for the others`
        : `${shown.length} of ${this.#services.length}`,
    );
  }
}

function rowOf(service: DeliveryService) {
  const { xmlId, type, caches, kbps, tps } = service;
  const condition = conditionOfService(service);
  const { sign, word } = conditionWords[condition];
  const since = element('td', { class: 'c-since' });
  showSince(since, condition === 'unconfirmed' ? null : (service.since ?? null));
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
      `${cachesUp(service)} of ${caches}${andUnconfirmed(service.cachesUnconfirmed)}`,
      // The rest of the bar is red, which would call unconfirmed caches down.
      service.cachesUnconfirmed > 0 ? '' : meter(availableShare(service), 'health'),
    ),
    element('td', { class: 'num c-kbps' }, bitRate(kbps)),
    element('td', { class: 'num wide' }, count(tps === null ? null : Math.round(tps))),
    element(
      'td',
      { class: 'why' },
      ...problemOf(service),
      ...(condition === 'down' ? [' ', ...silenceLinks('delivery_service', xmlId)] : []),
    ),
  );
}

/** Describes the problem, with links to the affected caches and cachegroups. */
function problemOf({
  isAvailable,
  reason,
  caches,
  cachesDown: { count: down, first },
  cachegroupsDown,
}: DeliveryService) {
  const why =
    reason || (isAvailable ? '' : caches === 0 ? 'no caches are assigned' : 'no cache is available');
  const more = down > first.length ? ` and ${down - first.length} more` : '';
  return [
    why === '' ? [] : [why],
    cachegroupsDown.length === 0 ? [] : ['no cache left in ', ...linksTo('cachegroup', cachegroupsDown)],
    down === 0 ? [] : [`${down === 1 ? 'cache' : 'caches'} down: `, ...linksTo('cache', first), more],
  ]
    .filter((part) => part.length > 0)
    .flatMap((part, index) => (index === 0 ? part : ['; ', ...part]));
}

const linksTo = (kind: 'cache' | 'cachegroup', names: readonly string[]) =>
  names.flatMap((name, index) => [
    index === 0 ? '' : ', ',
    element('a', { href: writeState({ [kind]: name }) }, name),
  ]);

/** Steering services have no caches, so they are never available but not down either. */
export function conditionOfService(service: DeliveryService): Condition {
  if (!service.isAvailable) return service.caches > 0 ? 'down' : 'out';
  return service.cachesUnconfirmed > 0 && cachesUp(service) === 0 ? 'unconfirmed' : 'available';
}

/** Returns the number of its caches that are confirmed to be available. */
export const cachesUp = ({ cachesAvailable, cachesUnconfirmed = 0 }: DeliveryService) =>
  cachesAvailable - cachesUnconfirmed;

/** Returns the share of its caches that are available, or null if it has none. */
const availableShare = (service: DeliveryService) =>
  service.caches === 0 ? null : cachesUp(service) / service.caches;

const sortValues: Record<ServiceSortKey, (service: DeliveryService) => string | number | null> = {
  // Services that are down come first, then those that have lost the most caches.
  condition: (service) => (availableShare(service) ?? 1) - (conditionOfService(service) === 'down' ? 2 : 0),
  since: ({ since }) => ageRank(since),
  name: ({ xmlId }) => xmlId,
  type: ({ type }) => type,
  caches: availableShare,
  kbps: ({ kbps }) => kbps,
  tps: ({ tps }) => tps,
};

/** Returns the services that match all search words, sorted as selected. */
function pickServices(
  services: readonly DeliveryService[],
  {
    service: text,
    serviceSort,
    serviceDescending,
  }: Pick<PageState, 'service' | 'serviceSort' | 'serviceDescending'>,
) {
  const words = wordsIn(text);
  const passing = services.filter((service) => {
    const searched = `${service.xmlId} ${service.type ?? ''} ${service.reason}`.toLowerCase();
    return words.every((word) => searched.includes(word));
  });
  return sortedBy(passing, sortValues[serviceSort], serviceDescending, ({ xmlId }) => xmlId);
}

export function countServices(services: readonly DeliveryService[]) {
  const counts = { count: services.length, available: 0, unconfirmed: 0, down: 0, waiting: 0, out: 0 };
  for (const service of services) counts[conditionOfService(service)]++;
  return counts;
}

export type ServiceCounts = ReturnType<typeof countServices>;
