import type { Coordinates } from '../traffic-ops/monitoring.ts';

const EARTH_RADIUS_KM = 6371.0;

/** A location, with the values that every distance needs precomputed. */
export interface Place {
  /** Both angles are in radians. */
  readonly latitude: number;
  readonly longitude: number;
  readonly cosLatitude: number;
}

/** Unknown coordinates count as 0,0, as in the Go monitor. */
export function placeAt(coordinates: Coordinates | null): Place {
  const latitude = radians(coordinates?.latitude ?? 0);
  return { latitude, longitude: radians(coordinates?.longitude ?? 0), cosLatitude: Math.cos(latitude) };
}

/**
 * Returns the great-circle distance by the haversine formula. The terms are in the same order as in the Go
 * monitor, so that rounding gives the same ties.
 */
export function distanceKm(from: Place, to: Place): number {
  const sinLatitude = Math.sin((to.latitude - from.latitude) / 2);
  const sinLongitude = Math.sin((to.longitude - from.longitude) / 2);
  const a = sinLatitude * sinLatitude + from.cosLatitude * to.cosLatitude * sinLongitude * sinLongitude;
  return 2 * EARTH_RADIUS_KM * Math.atan2(Math.sqrt(a), Math.sqrt(Math.max(0, 1 - a)));
}

const radians = (degrees: number): number => (degrees * Math.PI) / 180;
