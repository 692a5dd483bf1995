/** Collects what `status CACHE` shows. `--json` prints the report, so its members are public. */

import { bareName } from '../../../common/final-dot.ts';
import type { Availability } from '../../api/cache-routes.ts';
import { causeIn, causeText } from '../../ui/page/reasons.ts';
import type {
  CacheDetail,
  CacheHistory,
  CacheTableDocument,
  Change,
  HistoryPoll,
  Limit,
  MonitorGroups,
  MonitorVerdict,
} from '../../ui/page/types.ts';
import { type CacheStatus, readCaches } from './cache-rows.ts';
import { type MonitorStatus, readMonitor, readTable } from './cdn-report.ts';
import { CommandError, EXIT } from './exit-codes.ts';
import type { StatusClient } from './status-client.ts';
import { suggest } from './suggestions.ts';

const MAX_POLLS = 10;
const MAX_CHANGES = 10;

/** `cause` is `reason` in the words of the web UI. */
type InWords<T> = Omit<T, 'cause'> & { readonly cause: string };

const inWords = <T extends Pick<Change, 'reason' | 'cause'>>(record: T): InWords<T> => ({
  ...record,
  cause: causeText(causeIn(record)),
});

export interface CacheReport {
  readonly monitor: MonitorStatus;
  readonly cache: CacheStatus & Pick<CacheDetail, 'fqdn' | 'profile' | 'hasIpv4' | 'hasIpv6'>;
  /** The monitor that has measured `limits` and `polls`, or null if no monitor that polls the cache was reached. */
  readonly measuredBy: string | null;
  /** The time that the service URL took in the last poll. Null if that failed, or if there is no such URL. */
  readonly serviceMs: number | null;
  readonly limits: readonly Limit[];
  /** `from` is the monitor or group that has reported the verdict, or null if it is the monitor's own. */
  readonly verdicts: readonly InWords<MonitorVerdict & { readonly from: string | null }>[];
  /** Newest first, like `changes`. */
  readonly polls: readonly HistoryPoll[];
  readonly changes: readonly InWords<Pick<Change, 'timeMs' | 'kind' | 'reason'>>[];
  /** Null if the monitor keeps none. */
  readonly availability: Readonly<Record<'day' | 'week', Availability>> | null;
  /** The parts of the report that are missing, and why. */
  readonly notes: readonly string[];
}

/** @throws {CommandError} if the monitor does not answer, or the cache does not exist */
export async function readCacheReport(client: StatusClient, given: string): Promise<CacheReport> {
  const { monitor, groups } = await readMonitor(client);
  const { row, table } = await findCache(client, given, monitor);
  const name = encodeURIComponent(row.name);
  const notes: string[] = [];
  const missing = (what: string) => (error: Error) => void notes.push(`no ${what}: ${error.message}`);
  const [detail, history, log] = await Promise.all([
    client.read<CacheDetail>(`api/cache?name=${name}`, 'isPolledHere'),
    client.read<CacheHistory>(`api/cache-history?cache=${name}`, 'polls').catch(missing('polls')),
    client
      .read<{ changes: Change[] }>(`api/changes?only=all&limit=${MAX_CHANGES}&cache=${name}`, 'changes')
      .catch(missing('changes')),
  ]);
  const { fqdn, profile, hasIpv4, hasIpv6, isPolledHere, polledBy, pollerError, health } = detail;
  if (pollerError) notes.push(withAdvice(pollerError, monitor.name, detail, groups));
  const measuredBy = isPolledHere ? monitor.name : pollerError ? null : (polledBy?.monitor ?? null);
  const cache = readCaches(table, detail.familyFailures).find((one) => one.name === row.name) ?? row;
  return {
    monitor,
    cache: { ...cache, fqdn, profile, hasIpv4, hasIpv6 },
    measuredBy,
    serviceMs: (health?.error === null ? health.serviceMs : null) ?? null,
    limits: detail.limits,
    verdicts: verdictsOf(monitor.name, detail),
    polls: measuredBy === null ? [] : (history?.polls.slice(-MAX_POLLS).reverse() ?? []),
    changes:
      log?.changes.map(({ timeMs, kind, reason, cause }) => inWords({ timeMs, kind, reason, cause })) ?? [],
    availability: history?.availability ?? null,
    notes,
  };
}

/** Adds the monitors that may poll the cache to a problem. The monitor that was asked is never one of them. */
function withAdvice(
  problem: string,
  asked: string,
  { cachegroup, own, polledBy }: CacheDetail,
  { groups }: MonitorGroups,
): string {
  const owners = groups.filter(({ cachegroups }) => cachegroups.includes(cachegroup));
  const members = owners
    .flatMap(({ site, members }) => (site ? [] : members.map(({ name }) => name)))
    .filter((name) => name !== asked);
  const poller = polledBy?.monitor ?? members.find((name) => name === own?.from);
  const sites = owners.flatMap(({ site, name }) => (site ? [`a monitor of site ${name}`] : []));
  const others = poller !== undefined && poller !== asked ? [poller] : [...members, ...sites];
  if (others.length === 0) return problem;
  return `${problem}; run this command on ${others.join(' or ')}${others.length > 1 ? ', whichever polls the cache' : ''}`;
}

/** Letter case counts only if it tells two caches apart. */
async function findCache(
  client: StatusClient,
  given: string,
  { name, cdn, notReady }: MonitorStatus,
): Promise<{ row: CacheStatus; table: CacheTableDocument }> {
  const table = await client.read<CacheTableDocument>(`api/caches?name=${encodeURIComponent(given)}`, 'rows');
  const rows = readCaches(table);
  const found =
    rows.find((row) => row.name === given) ?? rows.find((row) => bareName(row.name) === bareName(given));
  if (found !== undefined) return { row: found, table };
  const names = (await readTable(client)).map((row) => row.name);
  if (names.length === 0 && notReady !== null)
    throw new CommandError(
      EXIT.notReady,
      `monitor ${name} is not ready, and knows no caches yet: ${notReady}`,
    );
  const advice = suggest(
    given,
    names,
    '--all lists the caches, and a new one needs a snapshot in Traffic Ops, or a line in the CDN file',
  );
  throw new CommandError(EXIT.usage, `CDN ${cdn} has no cache "${given}"; ${advice}`);
}

/** Lists each monitor once. What the poller says itself takes precedence over what its peers have heard from it. */
function verdictsOf(name: string, { own, peers, pollerVerdicts }: CacheDetail): CacheReport['verdicts'] {
  const all = [
    {
      name,
      isAvailable: own?.isAvailable ?? null,
      ipv4Available: own?.ipv4Available ?? null,
      ipv6Available: own?.ipv6Available ?? null,
      reason: own?.reason ?? 'no verdict',
      cause: own?.cause,
      from: own?.from ?? null,
    },
    ...[...pollerVerdicts, ...peers].map((other) => ({ ...other, from: null })),
  ];
  return all.filter((one, index) => all.findIndex((other) => other.name === one.name) === index).map(inWords);
}
