/** Finds the traffic at which a bandwidth threshold or `maxBandwidth` takes a cache down. */
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import { interfaceVitals, type Vitals } from '../../health/vitals.ts';

/** The statistics that measure traffic or spare bandwidth, with their unit in kbps. */
const TRAFFIC_UNITS = new Map(Object.entries({ kbps: 1, bandwidth: 1, gbps: 1_000_000 }));
const SPARE_UNITS = new Map(Object.entries({ availableBandwidthInKbps: 1, availableBandwidthInMbps: 1000 }));

const UNLIMITED = Number.POSITIVE_INFINITY;

export interface LinkValues {
  /** The speed of the monitored interfaces, or 0 if it is unknown. */
  readonly capacityKbps: number;
  /** The result of `interfaceLimitOf`. */
  readonly interfaceLimitKbps?: number | undefined;
}

/** Returns the traffic at which a limit takes a cache down, or null if none does. */
export function limitKbpsOf(
  { status, computedThresholds, monitoredInterfaces }: MonitoredCache,
  { capacityKbps, interfaceLimitKbps }: LinkValues,
): number | null {
  if (status !== 'REPORTED' || monitoredInterfaces.length === 0) return null;
  let kbps =
    interfaceLimitKbps ??
    monitoredInterfaces.reduce((sum, { maxBandwidth }) => sum + (maxBandwidth ?? UNLIMITED), 0);
  for (const { stat, comparator, value } of computedThresholds) {
    const [trafficUnit, spareUnit] = [TRAFFIC_UNITS.get(stat), SPARE_UNITS.get(stat)];
    if (trafficUnit && comparator.startsWith('<')) kbps = Math.min(kbps, value * trafficUnit);
    if (spareUnit && comparator.startsWith('>') && capacityKbps > 0)
      kbps = Math.min(kbps, capacityKbps - value * spareUnit);
  }
  return kbps < UNLIMITED ? Math.max(0, Math.round(kbps)) : null;
}

/**
 * Returns the total traffic at which the first of several interfaces reaches its `maxBandwidth`, if each keeps its
 * current share. It is undefined for a single interface, and while no limited one sends.
 */
export function interfaceLimitOf(
  { monitoredInterfaces }: MonitoredCache,
  vitals: Vitals,
): number | undefined {
  if (monitoredInterfaces.length < 2) return undefined;
  let use = 0;
  for (const { name, maxBandwidth } of monitoredInterfaces)
    if (maxBandwidth) use = Math.max(use, (interfaceVitals(vitals, name)?.kbpsOut ?? 0) / maxBandwidth);
  return use > 0 ? Math.round(vitals.kbpsOut / use) : undefined;
}
