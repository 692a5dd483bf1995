/** Tells which parts of the page are out of date because their routes fail. */

import { byId, element } from './dom.ts';
import { moment } from './format.ts';
import { webUiUrl } from './groups.ts';
import { monitorNow } from './monitor-api.ts';
import type { GroupMember } from './types.ts';

/** The parts that each route feeds. */
const parts: Readonly<Record<string, { readonly name: string; readonly selector: string }>> = {
  'api/overview': { name: 'the summary', selector: '.tile:not(#tile-services, #tile-groups)' },
  'api/caches': { name: 'the caches', selector: '#view-caches, #view-cachegroups, #view-map' },
  'api/moment': { name: 'the past moment', selector: '#past-tiles' },
  'api/cache-index': { name: 'the search by address and service', selector: '#scope' },
  'api/delivery-services': { name: 'the delivery services', selector: '#view-services, #tile-services' },
  'api/monitor-groups': {
    name: 'the groups and peers',
    selector: '#view-groups, #tile-groups, #tile-disputed',
  },
  'api/trends': { name: 'the trends', selector: '#view-trends, #bandwidth-spark' },
  'api/incidents': { name: 'the events', selector: '#view-events, #beside' },
  'api/changes': { name: 'the events', selector: '#view-events' },
  'api/outages': { name: 'the outages', selector: '#view-outages' },
  'api/places': { name: 'the map', selector: '#view-map' },
  'api/reach': { name: 'who reaches whom', selector: '#view-reach' },
};

/** The page always reads these routes. If both fail, the monitor does not answer at all. */
const isSilent = (routes: readonly string[]) =>
  routes.includes('api/overview') && routes.includes('api/delivery-services');

/** @param others monitors that may answer */
export function showFailures(routes: readonly string[], sinceMs: number, others: readonly GroupMember[]) {
  const since = `since ${moment(sinceMs, monitorNow())} UTC`;
  const isAllStale = isSilent(routes);
  const names = [...new Set(routes.map((route) => parts[route]?.name ?? route))];
  const selectors = isAllStale
    ? ['.tile, main > section, #beside']
    : routes.flatMap((route) => parts[route]?.selector ?? []);
  const stale = new Set(selectors.flatMap((selector) => [...document.querySelectorAll(selector)]));
  for (const part of [...document.querySelectorAll('.stale'), ...stale])
    part.classList.toggle('stale', stale.has(part));
  byId('notice-silent').hidden = !isAllStale;
  byId('notice-failing').hidden = isAllStale || routes.length === 0;
  byId(isAllStale ? 'notice-silent' : 'notice-failing').replaceChildren(
    isAllStale
      ? `This monitor has not answered ${since}: this page shows its last known state.`
      : `Part of this page has had no update ${since}: ${names.join(', ')}. The monitor fails to answer /${routes.join(', /')}.`,
    ...(others.length === 0 ? [] : [' Try another monitor: ']),
    ...others.flatMap((member) => [
      element('a', { href: webUiUrl(member, location.protocol) + location.hash }, member.name),
      ' ',
    ]),
  );
}
