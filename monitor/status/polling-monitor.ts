/** In distributed mode, only the monitors that poll a cache have its values. This finds and asks one of them. */
import type { CacheDetail, GroupMember, MonitorGroup, MonitorGroups } from '../ui/types.ts';
import { authorityOf } from './monitor-address.ts';
import { MonitorClient } from './monitor-client.ts';

const MAX_ASKED = 32;

export interface PollingMonitor {
  readonly name: string;
  readonly client: MonitorClient;
  readonly detail: CacheDetail;
}

/** Reads `/api/cache`. */
export const readDetail = (client: MonitorClient, cache: string): Promise<CacheDetail> =>
  client.read<CacheDetail>(`api/cache?name=${encodeURIComponent(cache)}`, 'isPolledHere');

/**
 * Asks the monitors that may poll a cache, and returns the first one that does. If none answers in time, it
 * returns a text that says where the values are.
 */
export async function findPollingMonitor(
  { address, signal }: MonitorClient,
  cache: CacheDetail,
  view: MonitorGroups,
  timeoutMs: number,
): Promise<PollingMonitor | string> {
  const groups = groupsPolling(cache, view);
  const isSource = ({ name }: GroupMember): number => Number(name === cache.own?.from);
  const members = groups
    .flatMap(({ site, members }) => (site ? [] : members))
    .filter(({ self }) => !self)
    .sort((a, b) => isSource(b) - isSource(a))
    .slice(0, MAX_ASKED);
  const limit = AbortSignal.any([signal, AbortSignal.timeout(timeoutMs)]);
  const ask = async ({ name, host, port }: GroupMember): Promise<PollingMonitor> => {
    // The credentials of --url are not for other hosts.
    const other = {
      url: new URL(`http://${authorityOf(host, port)}/`),
      ca: address.foundIn === null ? address.ca : null,
      foundIn: null,
    };
    const client = new MonitorClient(other, limit);
    const detail = await readDetail(client, cache.name);
    if (!detail.isPolledHere || detail.fqdn !== cache.fqdn)
      throw new Error(`${name} does not poll the cache`);
    return { name, client, detail };
  };
  // One answer is enough, and the text below covers all failures.
  const found = await Promise.any(members.map(ask)).catch(() => null);
  if (found !== null) return found;
  const owners =
    groups.map(({ site, name }) => `${site ? 'site' : 'group'} ${name}`).join(' or ') || 'another group';
  const asked = members.map(({ name }) => name).join(', ');
  const why = asked === '' ? '' : `, and none of them answered (asked: ${asked})`;
  return `only the monitors that poll this cache have its values and polls${why}; run this command on a monitor of ${owners}`;
}

/** Returns the owners of the cachegroup, the groups that have taken it over, and the source of the verdict. */
function groupsPolling(
  { cachegroup, own }: CacheDetail,
  { groups, failovers = [], handovers }: MonitorGroups,
): readonly MonitorGroup[] {
  const names = [
    own?.from,
    ...failovers.filter((one) => one.cachegroup === cachegroup).map(({ standIn }) => standIn),
    ...handovers.filter((one) => one.cachegroup === cachegroup).flatMap(({ from, to }) => [from, to]),
  ];
  return groups.filter(
    ({ name, cachegroups, members }) =>
      cachegroups.includes(cachegroup) ||
      names.includes(name) ||
      members.some((member) => member.name === own?.from),
  );
}
