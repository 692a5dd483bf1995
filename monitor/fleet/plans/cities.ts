/** What the snapshot says about places, so that no clock has to. */

import { distanceKm, isUnplaced, placeAt } from '../../../common/assignment/closest.ts';
import type { CachegroupName, MonitorName } from '../../../common/ids.ts';
import type { Coordinates, MonitoringConfig } from '../../../common/snapshot/monitoring.ts';
import { HERE } from '../verdicts/verdicts-config.ts';

/** Places that are nearer may share an uplink, and those that are farther do not. In between, times decide. */
const [SAME_CITY_KM, OTHER_CITY_KM] = [25, 100];

type Places = Pick<MonitoringConfig, 'cachegroups' | 'monitors'>;

/** Returns the city of each cachegroup that is surely in this monitor's, or surely not. Other cities are named after a cachegroup. */
export function citiesOf(
  { cachegroups, monitors }: Places,
  self: MonitorName,
): ReadonlyMap<CachegroupName, string> {
  const own = monitors.get(self)?.cachegroup;
  if (!own) return new Map();
  const cities = new Map([[own, HERE]]);
  const here = cachegroups.get(own) ?? null;
  if (here === null || isUnplaced(here)) return cities;
  const kmBetween = (a: Coordinates, b: Coordinates): number => distanceKm(placeAt(a), placeAt(b));
  // Only cachegroups in the same square of a degree are compared, so that the work grows no faster than their number.
  const squares = new Map<string, (readonly [CachegroupName, Coordinates])[]>();
  for (const [name, place] of cachegroups) {
    const km = kmBetween(here, place);
    if (isUnplaced(place) || (km > SAME_CITY_KM && km < OTHER_CITY_KM)) continue;
    const square = squares.getOrInsert(`${Math.round(place.latitude)} ${Math.round(place.longitude)}`, []);
    const [city] = square.find(([, other]) => kmBetween(place, other) <= SAME_CITY_KM) ?? [];
    if (city === undefined && km > SAME_CITY_KM) square.push([name, place]);
    cities.set(name, km <= SAME_CITY_KM ? HERE : (city ?? name));
  }
  return cities;
}
