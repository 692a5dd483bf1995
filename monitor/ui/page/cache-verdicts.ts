/** Lists what each monitor and group says about one cache. */

import { element } from './dom.ts';
import { causeIn, causeText } from './reasons.ts';
import type { CacheDetail, MonitorGroups, MonitorVerdict, Opinion, PeerStates } from './types.ts';

export interface VerdictRow {
  readonly who: string;
  /** Null without a verdict. */
  readonly isAvailable: boolean | null;
  /** The cause, the IP families that work, or the reason why there is no verdict. */
  readonly remark: string;
}

/** `/publish/PeerStates` and `/publish/DistributedPeerStates`. */
export interface Reports {
  readonly peers: PeerStates;
  readonly groups: PeerStates;
}

/** Returns what routers get, then the verdicts of this monitor, its peers and the groups. */
export function listVerdicts(
  detail: CacheDetail,
  reports: Reports,
  document: MonitorGroups | null,
): VerdictRow[] {
  const { name, isAvailable, own, keptBy } = detail;
  const sightings = own?.cause?.sightings ?? [];
  // A verdict that combines several sightings would contradict the rows that list them.
  const combined = sightings.length > 0 ? 'combines the polls below' : null;
  const rowOf = (who: string, opinion: Opinion | undefined, reason = ''): VerdictRow => ({
    who,
    isAvailable: opinion?.value ?? null,
    remark: opinion?.value ? (combined ?? familiesOf(opinion)) : (opinion && combined) || reason,
  });
  const rows = new Map<string, VerdictRow>();
  const add = (row: VerdictRow) => rows.set(row.who, row);
  add({ who: 'Reported to routers', isAvailable, remark: keptBy === null ? '' : 'kept' });
  const self = own?.from == null ? 'This monitor' : `This monitor, as reported by ${own.from}`;
  add(rowOf(self, own ? opinionIn(own) : undefined, textOf(own)));
  for (const [peer, opinion] of opinionsOn(name, reports.peers)) {
    const known = detail.peers.find((each) => each.name === peer);
    // The last response of a lost peer is out of date.
    add(rowOf(`peer ${peer}`, known?.isAvailable === null ? undefined : opinion, textOf(known)));
  }
  const groups = new Map(document?.groups.map((group) => [group.name, group]));
  const label = (group: string) => `${groups.get(group)?.site ? 'site' : 'group'} ${group}`;
  for (const [group, opinion] of opinionsOn(name, reports.groups)) {
    const { reachable = true, cachegroups } = groups.get(group) ?? {};
    const isPoller = cachegroups?.includes(detail.cachegroup) ?? true;
    if (!reachable) add(rowOf(label(group), undefined, 'its monitors are unreachable'));
    else add(rowOf(label(group), opinion, isPoller || opinion ? '' : 'does not poll it'));
  }
  for (const verdict of detail.pollerVerdicts) {
    if (rows.has(`peer ${verdict.name}`) || sightings.length > 0) continue;
    add(rowOf(`monitor ${verdict.name}`, opinionIn(verdict), textOf(verdict)));
  }
  for (const { by, problem } of sightings) {
    const isMonitor = document?.groups.some(({ members }) => members.some((member) => member.name === by));
    const who = isMonitor && !groups.has(by) ? `monitor ${by}` : label(by);
    rows.delete(who);
    add({ who, isAvailable: problem === null, remark: problem ?? 'reaches it' });
  }
  return [...rows.values()];
}

type Verdict = Omit<MonitorVerdict, 'name'>;

const textOf = (verdict?: Verdict | null) => (verdict ? causeText(causeIn(verdict)) : '');

const opinionIn = ({ isAvailable: value, ipv4Available, ipv6Available }: Verdict) =>
  value === null ? undefined : { value, ipv4Available: !!ipv4Available, ipv6Available: !!ipv6Available };

/** Sorted by name. Every object inherits members such as `constructor`, and a cache may have that name. */
const opinionsOn = (cache: string, { peers }: PeerStates) =>
  Object.entries(peers)
    .sort(([a], [b]) => (a < b ? -1 : 1))
    .map(([peer, caches]) => [peer, Object.hasOwn(caches, cache) ? caches[cache]?.[0] : undefined] as const);

const familiesOf = ({ ipv4Available, ipv6Available }: Opinion) =>
  [ipv4Available ? 'IPv4' : '', ipv6Available ? 'IPv6' : ''].filter(Boolean).join(', ');

export function drawVerdicts(verdicts: readonly VerdictRow[], isKept: boolean) {
  // A kept cache is reported available although the monitors see it down.
  const reported = isKept ? null : (verdicts[0]?.isAvailable ?? null);
  const rows = verdicts.map(({ who, isAvailable, remark }) => {
    const differs = isAvailable !== null && reported !== null && isAvailable !== reported;
    const [state, word] =
      isAvailable === null
        ? ['none', 'no verdict']
        : isAvailable
          ? ['up', '✓ available']
          : ['down', '✕ down'];
    return element(
      'tr',
      differs ? { class: 'differs' } : {},
      element('th', { scope: 'row' }, who),
      element('td', { class: `says ${state}` }, word),
      element('td', {}, [remark, differs ? '(differs)' : ''].filter(Boolean).join(' ')),
    );
  });
  return element(
    'table',
    { class: 'opinions' },
    element('caption', { class: 'unseen' }, 'Verdicts on this cache'),
    element('tbody', {}, ...rows),
  );
}
