/** Collects what `status CACHE` shows. `--json` prints the report, so its members are public. */
import type { CacheDetail, CacheHistory, Change, HistoryPoll, Limit, MonitorVerdict } from '../ui/types.ts';
import type { CacheStatus } from './cache-rows.ts';
import { type MonitorStatus, readMonitor, readTable } from './cdn-report.ts';
import { EXIT, StatusError } from './exit-codes.ts';
import type { MonitorClient } from './monitor-client.ts';
import { findPollingMonitor, type PollingMonitor, readDetail } from './polling-monitor.ts';
import { suggest } from './suggestions.ts';

const MAX_POLLS = 10;
const MAX_CHANGES = 10;

export interface CacheReport {
  readonly monitor: MonitorStatus;
  readonly cache: CacheStatus & Pick<CacheDetail, 'fqdn' | 'profile' | 'hasIpv4' | 'hasIpv6'>;
  /** The monitor that has measured `limits` and `polls`, or null if no monitor that polls the cache was reached. */
  readonly measuredBy: string | null;
  readonly limits: readonly Limit[];
  /** `from` is the monitor or group that has reported the verdict, or null if it is the monitor's own. */
  readonly verdicts: readonly (MonitorVerdict & { readonly from: string | null })[];
  /** Newest first, like `changes`. */
  readonly polls: readonly HistoryPoll[];
  readonly changes: readonly Pick<Change, 'timeMs' | 'kind' | 'reason'>[];
  /** The parts of the report that are missing, and why. */
  readonly notes: readonly string[];
}

/**
 * @param othersMs the time that other monitors get to answer
 * @throws {StatusError} if the monitor does not answer, or the cache does not exist
 */
export async function readCacheReport(
  client: MonitorClient,
  given: string,
  othersMs: number,
): Promise<CacheReport> {
  const { monitor, groups } = await readMonitor(client);
  const row = await findCache(client, given, monitor);
  const name = encodeURIComponent(row.name);
  const notes: string[] = [];
  const missing = (what: string) => (error: Error) => void notes.push(`no ${what}: ${error.message}`);
  const [detail, log] = await Promise.all([
    readDetail(client, row.name),
    client
      .read<{ changes: Change[] }>(`api/changes?only=all&limit=${MAX_CHANGES}&cache=${name}`, 'changes')
      .catch(missing('changes')),
  ]);
  const here: PollingMonitor = { name: monitor.name, client, detail };
  const isPolled = groups.mode === 'distributed' && /^(REPORTED|ADMIN_DOWN)$/i.test(row.status);
  const found = detail.isPolledHere
    ? here
    : isPolled
      ? await findPollingMonitor(client, detail, groups, othersMs)
      : null;
  if (typeof found === 'string') notes.push(found);
  const poller = typeof found === 'string' ? null : found;
  const source = poller ?? here;
  const [history, cache] = await Promise.all([
    poller?.client.read<CacheHistory>(`api/cache-history?cache=${name}`, 'polls').catch(missing('polls')),
    source === here ? row : withFamilyFailure(row, source.client),
  ]);
  const { fqdn, profile, hasIpv4, hasIpv6 } = detail;
  return {
    monitor,
    cache: { ...cache, fqdn, profile, hasIpv4, hasIpv6 },
    measuredBy: poller?.name ?? null,
    limits: source.detail.limits ?? source.detail.thresholds.map(withoutValue),
    verdicts: verdictsOf([here, source]),
    polls: history?.polls.slice(-MAX_POLLS).reverse() ?? [],
    changes: log?.changes.map(({ timeMs, kind, reason }) => ({ timeMs, kind, reason })) ?? [],
    notes,
  };
}

/** Letter case counts only if it tells two caches apart. */
async function findCache(
  client: MonitorClient,
  given: string,
  { name, cdn, notReady }: MonitorStatus,
): Promise<CacheStatus> {
  const rows = await readTable(client, `?name=${encodeURIComponent(given)}`);
  const found =
    rows.find((row) => row.name === given) ??
    rows.find((row) => row.name.toLowerCase() === given.toLowerCase());
  if (found !== undefined) return found;
  const names = (await readTable(client)).map((row) => row.name);
  if (names.length === 0 && notReady !== null)
    throw new StatusError(
      EXIT.notReady,
      `monitor ${name} is not ready, and knows no caches yet: ${notReady}`,
    );
  const advice = suggest(
    given,
    names,
    '--all lists the caches, and a new one needs a snapshot in Traffic Ops',
  );
  throw new StatusError(EXIT.usage, `CDN ${cdn} has no cache "${given}"; ${advice}`);
}

/** Only a monitor that polls the cache knows since when and why it is down over one IP family. */
async function withFamilyFailure(row: CacheStatus, poller: MonitorClient): Promise<CacheStatus> {
  if (!row.flags.some((flag) => flag === 'ipv4-down' || flag === 'ipv6-down')) return row;
  // The row is right without this.
  const rows = await readTable(poller, `?name=${encodeURIComponent(row.name)}`).catch(() => []);
  return rows.find(({ name, flags }) => name === row.name && `${flags}` === `${row.flags}`) ?? row;
}

/** Lists each monitor once. What it says itself takes precedence over what its peers have heard from it. */
function verdictsOf(asked: readonly PollingMonitor[]): CacheReport['verdicts'] {
  const all = [
    ...asked.map(({ name, detail: { own } }) => ({
      name,
      isAvailable: own?.isAvailable ?? null,
      ipv4Available: own?.ipv4Available ?? null,
      ipv6Available: own?.ipv6Available ?? null,
      reason: own?.reason ?? 'no verdict',
      from: own?.from ?? null,
    })),
    ...asked.flatMap(({ detail }) => detail.peers ?? []).map((peer) => ({ ...peer, from: null })),
  ];
  return all.filter(({ name }, index) => all.findIndex((one) => one.name === name) === index);
}

const withoutValue = ({ stat, comparator, value }: CacheDetail['thresholds'][number]): Limit => ({
  kind: 'threshold',
  name: stat,
  comparator: comparator as Limit['comparator'],
  limit: value,
  value: null,
  margin: null,
  result: 'unknown',
  note: 'this release of the monitor does not serve the value',
});
