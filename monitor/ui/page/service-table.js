/**
 * Picks, sorts and counts delivery services. Pure.
 * @import { Condition, DeliveryService, PageState, ServiceSortKey } from '../types.ts'
 */
import { wordsIn } from './format.js';
import { ageRank, sortedBy } from './sorting.js';

/** Steering services have no caches: they are never available, but not down.
 * @param {DeliveryService} service @returns {Condition} */
export const conditionOfService = ({ isAvailable, caches }) =>
  isAvailable ? 'available' : caches > 0 ? 'down' : 'out';

/** Share of its caches that are available; null: it has none. @param {DeliveryService} service */
export const availableShare = ({ caches, cachesAvailable }) =>
  caches === 0 ? null : cachesAvailable / caches;

/** @type {Record<ServiceSortKey, (service: DeliveryService) => string | number | null>} */
const sortValues = {
  // Those that are down come first, then those that have lost the most caches.
  condition: (service) => (availableShare(service) ?? 1) - (conditionOfService(service) === 'down' ? 2 : 0),
  since: ({ since }) => ageRank(since),
  name: ({ xmlId }) => xmlId,
  type: ({ type }) => type,
  caches: availableShare,
  kbps: ({ kbps }) => kbps,
  tps: ({ tps }) => tps,
};

/** The services that have all searched words, in the chosen order.
 * @param {readonly DeliveryService[]} services
 * @param {Pick<PageState, 'service' | 'serviceSort' | 'serviceDescending'>} filter */
export function pickServices(services, { service: text, serviceSort, serviceDescending }) {
  const words = wordsIn(text);
  const passing = services.filter((service) => {
    const searched = `${service.xmlId} ${service.type ?? ''} ${service.reason}`.toLowerCase();
    return words.every((word) => searched.includes(word));
  });
  return sortedBy(passing, sortValues[serviceSort], serviceDescending, ({ xmlId }) => xmlId);
}

/** @param {readonly DeliveryService[]} services */
export const countServices = (services) => ({
  count: services.length,
  available: services.filter(({ isAvailable }) => isAvailable).length,
  down: services.filter((service) => conditionOfService(service) === 'down').length,
});
