/** Lists the protections in force. Traffic Ops silently drops a parameter that is in the wrong config file. */

import { counted } from '../../../common/message-text.ts';
import type { MonitoredCache } from '../../health/monitored-cache.ts';
import { NO_PROTECTION, type Protection, protectionValues } from '../../health/protection.ts';

/** Returns a line for the profiles that have the same protections, and one for the monitors' profile. */
export function protectionLines(caches: readonly MonitoredCache[], isFromFile = false): string[] {
  const from = (configFile: string): string => (isFromFile ? '' : `, from ${configFile}`);
  const byProfile = new Map(caches.map(({ server, protection }) => [server.profile, protection]));
  const byText = Map.groupBy(byProfile, ([, protection]) => describe(protection ?? NO_PROTECTION));
  const lines = [...byText].map(([text, same]) => {
    const names = same.map(([name]) => name).sort();
    return `protections of ${counted(names, 'profile')}${from('rascal.properties')}: ${text}`;
  });
  const percent = caches.reduce((most, { protection }) => Math.max(most, protection?.cdnMinPercent ?? 0), 0);
  const minimum = percent > 0 ? `health.min.available.percent ${percent}` : 'none';
  return [...lines, `protections of the monitors' profile${from('rascal-config.txt')}: ${minimum}`];
}

function describe(protection: Protection): string {
  const values = protectionValues(protection);
  const on = values.flatMap(([name, value]) => (value === null ? [] : `${name} ${value}`));
  const off = values.flatMap(([name, value]) => (value === null ? name : []));
  if (on.length === 0) return 'none';
  return off.length === 0 ? on.join(', ') : `${on.join(', ')}; off: ${off.join(', ')}`;
}
