/** Collects what `status --at` shows. `--json` prints the report, so its members are public. */

import { bareName } from '../../../common/final-dot.ts';
import type { FullPeriod, Moment } from '../../api/moment-route.ts';
import type { CacheTableDocument, Overview } from '../../ui/page/types.ts';
import type { StatusOptions } from './arguments.ts';
import type { AtTime } from './at-time.ts';
import { type CachegroupUse, type CacheStatus, readCaches } from './cache-rows.ts';
import { type CdnReport, inCachegroups, listCaches, type MonitorStatus } from './cdn-report.ts';
import { CommandError, EXIT } from './exit-codes.ts';
import type { StatusClient } from './status-client.ts';
import { suggest } from './suggestions.ts';
import { utc } from './terminal.ts';

export interface PastReport
  extends Pick<Moment, 'atMs' | 'refusal' | 'notes' | 'failovers' | 'lostGroups' | 'servicesDown'>,
    Pick<CdnReport, 'counts' | 'caches'> {
  readonly monitor: Pick<MonitorStatus, 'name' | 'cdn' | 'url' | 'nowMs'>;
  /** `use` is the peak of the period that includes the moment. */
  readonly fullCachegroups: readonly (CachegroupUse & Pick<FullPeriod, 'fromMs' | 'toMs' | 'peakMs'>)[];
}

/** @throws {CommandError} if the monitor has no record of that time, or a name does not exist */
export async function readPastReport(
  client: StatusClient,
  at: AtTime,
  { cache, cachegroups, states }: Pick<StatusOptions, 'cache' | 'cachegroups' | 'states'>,
): Promise<PastReport> {
  const { monitor: name, cdn, nowMs } = await client.read<Overview>('api/overview', 'refusal');
  const atMs = at(nowMs);
  if (atMs > nowMs)
    throw new CommandError(
      EXIT.usage,
      `--at is ${utc(atMs)}, which is in the future: the clock of ${name} shows ${utc(nowMs)}; times are in UTC unless they have an offset such as +02:00`,
    );
  const moment = await client.read<Moment>(`api/moment?at=${atMs}`, 'coverage');
  const { coverage, refusal, notes, failovers, lostGroups, servicesDown } = moment;
  if (coverage !== 'recorded' && refusal === null)
    throw new CommandError(EXIT.noAnswer, `${name} has no record of ${utc(atMs)}. ${notes.join(' ')}`);
  // The columns of a moment have the names of those of `/api/caches`.
  const all = readCaches(moment.table as unknown as CacheTableDocument);
  const chosen = cache === null ? inCachegroups(all, cachegroups, cdn) : [findCache(all, cache, moment, cdn)];
  const { counts, caches } = listCaches(chosen, states);
  const selected = new Set(chosen.map(({ cachegroup }) => cachegroup));
  const isSelected = ({ cachegroup }: { cachegroup: string }): boolean => selected.has(cachegroup);
  return {
    ...{ monitor: { name, cdn, url: client.shownUrl, nowMs }, atMs, refusal, notes, counts },
    caches: refusal !== null ? [] : cache === null ? caches : chosen,
    fullCachegroups: moment.fullCachegroups
      .filter(isSelected)
      .map(({ cachegroup, peakUse, ...times }) => ({ name: cachegroup, use: peakUse, ...times })),
    ...{ failovers: failovers.filter(isSelected), lostGroups, servicesDown },
  };
}

function findCache(
  all: readonly CacheStatus[],
  given: string,
  { atMs, added }: Moment,
  cdn: string,
): CacheStatus {
  const isNamed = (name: string): boolean => bareName(name) === bareName(given);
  const found = all.find(({ name }) => name === given) ?? all.find(({ name }) => isNamed(name));
  if (found !== undefined) return found;
  const names = all.map(({ name }) => name);
  const advice = added.some(isNamed)
    ? 'it was added later, or was OFFLINE'
    : suggest(given, names, '--all lists the caches of that time');
  throw new CommandError(EXIT.usage, `CDN ${cdn} had no cache "${given}" at ${utc(atMs)}; ${advice}`);
}
