import type { DeliveryServiceId } from '../../common/ids.ts';
import type { HealthProtocol } from '../config/settings.ts';
import type { DeliveryServiceAvailability } from '../health/delivery-service-states.ts';
import type { PeerAnswer } from './peer-answer.ts';
import type { PeerStates } from './peer-states.ts';

/**
 * Combines the availability of delivery services. Optimistic: up here or at any available peer. Pessimistic:
 * up here and at every available peer that knows the delivery service.
 */
export class PeerServices {
  readonly #local: Pick<DeliveryServiceAvailability, 'sorted' | 'isAvailable'>;
  readonly #hasServiceStates = new WeakMap<PeerAnswer, boolean>();
  #peers: Pick<PeerStates<string>, 'available'> = { available: [] };
  #protocol: HealthProtocol = 'optimistic';

  constructor(local: Pick<DeliveryServiceAvailability, 'sorted' | 'isAvailable'>) {
    this.#local = local;
  }

  /** With groups no peer counts, because each monitor knows the traffic of the whole CDN. */
  countPeers(peers: PeerStates<string>, protocol: HealthProtocol): void {
    this.#peers = peers;
    this.#protocol = protocol;
  }

  isAvailable(id: DeliveryServiceId): boolean {
    const local = this.#local.isAvailable(id);
    const { available } = this.#peers;
    if (this.#protocol === 'optimistic')
      return local || available.some(({ answer }) => answer.deliveryServices.get(id) ?? false);
    if (!local) return false;
    return available.every(
      ({ answer }) => !this.#reportsServices(answer) || (answer.deliveryServices.get(id) ?? true),
    );
  }

  /** The locally configured delivery services, sorted by name. */
  get sorted(): readonly DeliveryServiceId[] {
    return this.#local.sorted;
  }

  /** Returns false for a Go monitor without stat polling, which reports every delivery service down (D44). */
  #reportsServices(answer: PeerAnswer): boolean {
    let reports = this.#hasServiceStates.get(answer);
    if (reports === undefined) {
      const caches = [...answer.caches.values()];
      reports =
        [...answer.deliveryServices.values()].includes(true) || !caches.some((cache) => cache.isAvailable);
      this.#hasServiceStates.set(answer, reports);
    }
    return reports;
  }
}
