/** Interprets `/api/moment`: the tiles, notices and groups of a past moment. */

import { bitRate, count, listOf, moment, percent } from './format.ts';
import type { GroupMember, Moment, MonitorGroups, PageState, ViewName } from './types.ts';

export interface PastTile {
  readonly id: string;
  readonly name: string;
  readonly figure: string;
  /** The words after the figure. */
  readonly total?: string;
  readonly text: string;
  readonly level: 'good' | 'unknown' | 'warn' | 'bad';
  readonly link: Partial<PageState>;
}

const NOT_RECORDED = { figure: '?', text: 'not recorded', level: 'unknown' } as const;

/** Returns the tiles. Each `id` is that of the live tile, without `tile-`. */
export function pastTiles(past: Moment): PastTile[] {
  const { coverage, refusal, servicesDown, lostGroups } = past;
  const listTile = (names: readonly string[]) =>
    coverage === 'recorded'
      ? ({
          figure: count(names.length),
          text: listOf(names) || 'none',
          level: names.length > 0 ? 'bad' : 'good',
        } as const)
      : NOT_RECORDED;
  const routers =
    refusal !== null
      ? ({ figure: 'refused', text: `503 from ${refusal.monitor}`, level: 'bad' } as const)
      : coverage === 'recorded'
        ? ({ figure: 'served', text: 'they could get states', level: 'good' } as const)
        : NOT_RECORDED;
  return [
    { id: 'caches', name: 'Caches available', link: { condition: 'down' }, ...cachesOf(past) },
    { id: 'bandwidth', name: 'Sending', link: { view: 'cachegroups' }, ...trafficOf(past) },
    { id: 'services', name: 'Services down', link: { view: 'services' }, ...listTile(servicesDown) },
    { id: 'groups', name: 'Groups lost', link: { view: 'map' }, ...listTile(lostGroups) },
    { id: 'routers', name: 'Routers', link: { view: 'events', only: 'causes' }, ...routers },
  ];
}

type Reading = Pick<PastTile, 'figure' | 'total' | 'text' | 'level'>;

function cachesOf({ caches, coverage, refusal }: Moment): Reading {
  const { all, available, down, unconfirmed, unknown, outOfService } = caches;
  const total = ` of ${count(all)}`;
  if (coverage !== 'recorded')
    return refusal === null ? NOT_RECORDED : { figure: '?', total, text: 'no verdicts', level: 'bad' };
  const parts = Object.entries({ down, unconfirmed, unknown, 'out of service': outOfService });
  const texts = parts.flatMap(([word, some]) => (some > 0 ? `${count(some)} ${word}` : []));
  const isSure = unconfirmed + unknown === 0;
  return {
    figure: count(available),
    total,
    text: [...(down === 0 && isSure ? ['none down'] : []), ...texts].join(' · '),
    level: down > 0 ? 'bad' : isSure && available > 0 ? 'good' : 'warn',
  };
}

function trafficOf({ traffic, fullCachegroups }: Moment): Reading {
  if (traffic === null) return NOT_RECORDED;
  const { kbps, stepMs, unmeasured } = traffic;
  const full = fullCachegroups.map(({ cachegroup }) => cachegroup);
  const remarks = [
    stepMs >= 60_000 && `peak of ${stepMs / 60_000} min`,
    unmeasured > 0 && `${count(unmeasured)} not measured`,
    full.length > 0 && `over 80 % in ${listOf(full)}`,
  ];
  return {
    figure: bitRate(kbps),
    text: remarks.filter(Boolean).join(' · '),
    level: full.length > 0 ? 'warn' : 'unknown',
  };
}

/** Returns the notices, the worst first. */
export function pastNotices({ refusal, notes, fullCachegroups, atMs }: Moment) {
  const time = (ms: number) => moment(ms, atMs);
  const period = ({ fromMs, toMs }: { fromMs: number; toMs: number | null }) =>
    toMs === null ? `since ${time(fromMs)}` : `from ${time(fromMs)} to ${time(toMs)}`;
  const full = fullCachegroups.map(
    (one) => `${one.cachegroup} ${period(one)} (peak ${percent(one.peakUse)} at ${time(one.peakMs)})`,
  );
  return [
    { isBad: refusal !== null, text: notes.join(' ') },
    { isBad: false, text: full.length === 0 ? '' : `Near or over capacity: ${listOf(full)}.` },
  ].filter(({ text }) => text !== '');
}

/** Returns true if a view follows the chosen time. */
export const showsMoment = (view: ViewName) => view === 'caches' || view === 'map' || view === 'cachegroups';

/** These views have no history, so a note replaces them. */
export const hasNoHistory = (view: ViewName) => view === 'services' || view === 'groups' || view === 'reach';

/** Returns what a view leaves out at a past moment, or takes from the present. It is empty if there is nothing. */
export function viewNote(
  { view, ds }: Pick<PageState, 'view' | 'ds'>,
  past: Moment | null,
  isDistributed: boolean,
) {
  if (past === null && showsMoment(view)) return 'Loading…';
  const named = (label: string, names: readonly string[] = []) =>
    past?.coverage === 'recorded' ? ` ${label} then: ${names.join(', ') || 'none'}.` : '';
  const untilNow = 'This tab ignores the chosen time: it shows the history up to now.';
  const notes: Partial<Record<ViewName, string>> = {
    caches: `Traffic and load are from the last sample before that time.${ds && ` These caches serve ${ds} today.`}`,
    map: isDistributed
      ? "Failovers and lost groups are of that time. Solid lines show today's assignment."
      : '',
    services: `The history has only the outages of delivery services.${named('Down', past?.servicesDown)}`,
    groups: `The history does not have the state of each monitor.${named('Groups that were lost', past?.lostGroups)}`,
    reach: 'The history does not have who reached whom. Caches shows the paths that were lost then.',
    cachegroups: 'The history has the states and the traffic of the caches, but not their capacity.',
    events: untilNow,
    outages: untilNow,
    trends: untilNow,
    routes: 'These routes answer for the present, except /api/moment.',
  };
  return notes[view] ?? '';
}

/** Returns today's groups with the failovers and losses of a moment, for the map. */
export function groupsAt(today: MonitorGroups | null, past: Moment): MonitorGroups | null {
  if (today === null || past.coverage !== 'recorded') return null;
  const homes = new Map(today.failovers.map(({ cachegroup, home }) => [cachegroup, home]));
  const assigned = today.groups.flatMap(({ name, cachegroups }) =>
    cachegroups.map((cachegroup) => ({ cachegroup, home: homes.get(cachegroup) ?? name })),
  );
  const groups = today.groups.map((group) => {
    const reachable = !past.lostGroups.includes(group.name);
    const own = assigned.filter(({ home }) => home === group.name).map(({ cachegroup }) => cachegroup);
    // The history has no members. One stands for all, at the place where the map draws the group.
    const place = group.members.find(({ cachegroup }) => cachegroup !== undefined)?.cachegroup;
    const member: GroupMember = {
      ...{
        name: group.name,
        host: '',
        port: 0,
        self: false,
        error: null,
        ...(place && { cachegroup: place }),
      },
      ...{ live: reachable, lastSeenMs: past.atMs, since: { timeMs: past.atMs, isLonger: true } },
    };
    return { ...group, reachable, cachegroups: [...new Set(own)], members: [member] };
  });
  return { ...today, groups, failovers: [], takeovers: past.failovers };
}
