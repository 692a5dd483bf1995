import type { CacheName } from '../ids.ts';
import { parseDocument } from '../json/document.ts';
import { Fields } from '../json/fields.ts';

/** Returns the monitoring config with these statuses replaced and everything else unchanged. */
export function replaceStatuses(bytes: Buffer, statuses: ReadonlyMap<CacheName, string>): Buffer {
  const members = Object.entries(parseDocument(bytes) as object).map(([key, value]) =>
    key.toLowerCase() === 'trafficservers' && Array.isArray(value)
      ? [key, value.map((server) => withStatus(server, statuses))]
      : [key, value],
  );
  return Buffer.from(JSON.stringify(Object.fromEntries(members)));
}

function withStatus(server: unknown, statuses: ReadonlyMap<string, string>): unknown {
  const status = statuses.get(new Fields(server, '').string('hostName'));
  if (status === undefined || typeof server !== 'object') return server;
  const others = Object.entries(server ?? {}).filter(([key]) => key.toLowerCase() !== 'status');
  return Object.fromEntries([...others, ['status', status]]);
}
