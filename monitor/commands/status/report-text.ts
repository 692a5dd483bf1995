/** Writes the reports as lines for people. Scripts use `--json`, so the layout may change. */

import type { Availability } from '../../api/cache-routes.ts';
import { FULL } from '../../ui/page/capacity.ts';
import { listOf, percent, shareText } from '../../ui/page/format.ts';
import { routersTile } from '../../ui/page/routers.ts';
import type { Limit } from '../../ui/page/types.ts';
import type { StatusOptions } from './arguments.ts';
import type { CacheReport } from './cache-report.ts';
import { type CacheStatus, FLAGS, isUnconfirmed } from './cache-rows.ts';
import type { CdnReport, MonitorStatus } from './cdn-report.ts';
import type { PastReport } from './past-report.ts';
import { age, amount, table, utc } from './terminal.ts';

const NONE = '-';
const DAY_MS = 86_400_000;

/** Returns the summary, and the table of the listed caches. */
export function cdnLines(
  { monitor, counts, caches, fullCachegroups }: CdnReport,
  cachegroups: readonly string[],
): readonly string[] {
  const { name, cdn, nowMs, notReady, routers } = monitor;
  return [
    ...notices(monitor),
    ...(counts.all === 0 && notReady !== null
      ? []
      : [`CDN ${cdn}, seen by ${name}: ${totalsText(counts, cachegroups, 'waiting')}`]),
    ...fullCachegroups.map(
      ({ name, use }) => `Cachegroup ${name} is ${fullText(use)}: ${percent(use)} of its capacity.`,
    ),
    // Requests that get 503 are no good news.
    ...(notReady !== null ? [] : [routersTile({ monitor: name, routers }).sentence]),
    ...cacheTable(caches, nowMs, 'waiting'),
  ];
}

/** Returns the same for a past moment. The first and the last line say so, because a long table hides one of them. */
export function pastLines(
  report: PastReport,
  { cache, cachegroups }: Pick<StatusOptions, 'cache' | 'cachegroups'>,
): readonly string[] {
  const { monitor, atMs, refusal, notes, counts, caches, lostGroups, servicesDown } = report;
  const ago = age({ timeMs: atMs, isLonger: false }, monitor.nowMs);
  const title = `PAST: ${utc(atMs)} (${ago} ago), from the history of ${monitor.name}`;
  if (refusal !== null) return [title, ...notes];
  const standIns = Map.groupBy(report.failovers, ({ home, standIn }) => `from ${home} to ${standIn}`);
  return [
    title,
    ...(cache === null ? [`CDN ${monitor.cdn} then: ${totalsText(counts, cachegroups, 'unknown')}`] : []),
    ...report.fullCachegroups.map(
      ({ name, use, fromMs, toMs, peakMs }) =>
        `Cachegroup ${name} was ${fullText(use)} between ${utc(fromMs)} and ${toMs === null ? 'now' : utc(toMs)}: up to ${percent(use)} of its capacity, at ${utc(peakMs)}.`,
    ),
    ...(lostGroups.length > 0 ? [`Lost monitor groups: ${listOf(lostGroups)}.`] : []),
    ...[...standIns].map(
      ([move, moved]) => `Failover ${move}: ${listOf(moved.map(({ cachegroup }) => cachegroup))}.`,
    ),
    ...(servicesDown.length > 0 ? [`Delivery services down: ${listOf(servicesDown)}.`] : []),
    ...notes.map((note) => `Note: ${note}`),
    ...cacheTable(caches, atMs, 'unknown'),
    ...(caches.length === 0 ? [] : ['', `These are the states of ${utc(atMs)}, not the current ones.`]),
  ];
}

/** A cache without a state waits for its first verdict, or the history does not have it. */
type NoState = 'waiting' | 'unknown';

function totalsText(counts: CdnReport['counts'], cachegroups: readonly string[], noState: NoState): string {
  const { all, up, available, down, out, unknown } = counts;
  const some = (count: number, word: string) => (count > 0 ? [`${amount(count)} ${word}`] : []);
  const totals = [
    `${amount(up)} of ${amount(all)} caches${cachegroups.length === 0 ? '' : ` in ${cachegroups.join(', ')}`} available`,
    ...some(available - up, 'unconfirmed'),
    // "0 down" would be good news that nobody can confirm.
    ...(up + out === all ? ['0 down'] : some(down, 'down')),
    ...some(out, 'out of service'),
    ...some(unknown, noState),
  ];
  const flags = FLAGS.flatMap((flag) => (flag === 'unconfirmed' ? [] : some(counts[flag], flag)));
  return `${totals.join(', ')}${flags.length === 0 ? '' : ` (${flags.join(', ')})`}`;
}

const fullText = (use: number): string => (use >= FULL ? 'full' : 'nearly full');

const cacheTable = (caches: readonly CacheStatus[], atMs: number, noState: NoState): readonly string[] =>
  section(
    null,
    ['CACHE', 'CACHEGROUP', 'STATE', 'SINCE', 'FOR', 'REASON'],
    caches.map((cache) => [
      cache.name,
      cache.cachegroup,
      stateText(cache, noState),
      cache.since === null ? NONE : utc(cache.since.timeMs),
      cache.since === null ? NONE : age(cache.since, atMs),
      cache.cause,
    ]),
  );

/** Returns the details of one cache. */
export function cacheLines(report: CacheReport): readonly string[] {
  const { monitor, cache, measuredBy, limits, verdicts, polls, changes, availability, notes } = report;
  const { since } = cache;
  const measured = measuredBy === null ? '' : `, measured by ${measuredBy}`;
  const upOrDown = (isUp: boolean | null, exists = true): string =>
    isUp === null || !exists ? NONE : isUp ? 'up' : 'down';
  return [
    ...notices(monitor),
    ...table([
      [
        'Cache:',
        `${cache.name}${cache.fqdn && ` (${cache.fqdn})`}, ${cache.type} in ${cache.cachegroup}, profile ${cache.profile}`,
      ],
      ['State:', `${stateText(cache)}, seen by ${monitor.name}`],
      [
        'Since:',
        since === null
          ? 'unknown'
          : `${utc(since.timeMs)}${since.isLonger ? ' or earlier' : ''} (${age(since, monitor.nowMs)})`,
      ],
      ['Reason:', cache.cause],
      ...(report.serviceMs === null ? [] : [['Service URL:', `answered in ${amount(report.serviceMs)} ms`]]),
      ...(availability === null
        ? []
        : [
            ['Day:', availabilityText(availability.day, DAY_MS)],
            ['Week:', availabilityText(availability.week, 7 * DAY_MS)],
          ]),
      ...notes.map((note) => ['Note:', note]),
    ]),
    ...(limits.length === 0 ? ['', 'It has no thresholds.'] : []),
    ...section(
      `Thresholds${measured}`,
      ['NAME', 'HEALTHY IF', 'VALUE', 'MARGIN', 'RESULT'],
      limits.map(limitRow),
    ),
    ...section(
      'Verdicts',
      ['MONITOR', 'VERDICT', 'IPV4', 'IPV6', 'REASON'],
      verdicts.map((one) => [
        one.from === null ? one.name : `${one.name} (from ${one.from})`,
        upOrDown(one.isAvailable),
        upOrDown(one.ipv4Available, cache.hasIpv4),
        upOrDown(one.ipv6Available, cache.hasIpv6),
        one.cause,
      ]),
    ),
    ...section(
      `Recent polls${measured}`,
      ['TIME', 'POLL', 'VERDICT', 'MS', 'LOADAVG', 'KBPS'],
      polls.map((poll) => [
        utc(poll.timeMs),
        poll.isAnswered ? 'answered' : 'failed',
        upOrDown(poll.isAvailable),
        amount(poll.durationMs),
        ...[poll.loadAverage, poll.kbpsOut].map((value) =>
          poll.isAnswered && poll.loadAverage !== null && value !== null ? amount(value) : NONE,
        ),
      ]),
    ),
    ...section(
      'Recent changes',
      ['TIME', 'CHANGE', 'REASON'],
      changes.map(({ timeMs, kind, cause }) => [utc(timeMs), kind, cause]),
    ),
  ];
}

function availabilityText(availability: Availability, periodMs: number): string {
  const { share, outages, downMs, watchedMs, unknownMs = 0 } = availability;
  const coveredMs = watchedMs + unknownMs;
  const duration = (ms: number): string => age({ timeMs: 0, isLonger: false }, ms);
  const unknown = unknownMs < 1000 ? [] : [`unknown for ${duration(unknownMs)}`];
  if (share === null) return unknown[0] ?? 'no data';
  return [
    `${shareText(availability)} available${coveredMs < 0.99 * periodMs ? ` in the ${duration(coveredMs)} on record` : ''}`,
    outages === 0
      ? `no ${unknown.length > 0 ? 'known ' : ''}outages`
      : `${amount(outages)} ${outages === 1 ? 'outage' : 'outages'}`,
    ...(downMs > 0 ? [`down for ${duration(downMs)}`] : []),
    ...unknown,
  ].join(', ');
}

const notices = ({ name, notReady, warnings }: MonitorStatus): readonly string[] => [
  ...(notReady === null
    ? []
    : [`NOT READY: routers get 503 from ${name}, and its states may be incomplete or old: ${notReady}`]),
  ...warnings.map((warning) => `Warning: ${warning}`),
];

const section = (
  title: string | null,
  head: readonly string[],
  rows: readonly (readonly string[])[],
): readonly string[] =>
  rows.length === 0 ? [] : ['', ...(title === null ? [] : [`${title}:`]), ...table([head, ...rows])];

function stateText(cache: CacheStatus, noState: NoState = 'waiting'): string {
  const word = isUnconfirmed(cache) ? 'unconfirmed' : cache.state === 'unknown' ? noState : cache.state;
  const flags = cache.flags.filter((flag) => flag !== word);
  return flags.length === 0 ? word : `${word} (${flags.join(', ')})`;
}

const UNITS: Readonly<Record<Limit['kind'], string>> = { threshold: '', maxBandwidth: ' kbps', errors: ' %' };

function limitRow({ kind, name, comparator, limit, value, margin, result, note }: Limit): readonly string[] {
  const show = (number: number | string | null): string =>
    number === null ? NONE : `${typeof number === 'number' ? amount(number) : number}${UNITS[kind]}`;
  const hasShare =
    typeof limit === 'number' && limit > 0 && value !== null && value < 10 * limit && comparator !== '=';
  const share = hasShare ? ` (at ${amount(Math.round((100 * value) / limit))} % of the limit)` : '';
  const word = result === 'violated' ? 'VIOLATED' : result.replace('-', ' ');
  return [
    kind === 'maxBandwidth' ? `maxBandwidth of ${name}` : name,
    `${comparator} ${show(limit)}`,
    show(value),
    `${show(margin)}${share}`,
    note === null ? word : `${word}: ${note}`,
  ];
}
