import assert from 'node:assert/strict';
import { it } from 'node:test';
import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import { cachegroupName, cdnName, type GroupName, groupName, monitorName } from '../../../common/ids.ts';
import { Responsibility } from '../../fleet/ownership/responsibility.ts';
import { movesBetween, type Polling } from './moves.ts';
import { whoPolls } from './who-polls.ts';

const cachegroup = cachegroupName('london');
const [emea, amer, apac] = [groupName('emea'), groupName('amer'), groupName('apac')];

interface Step extends Partial<Pick<AssignmentDocument, 'handovers' | 'failovers'>> {
  readonly owners: readonly GroupName[];
  readonly silent?: GroupName;
  readonly silenceMs?: number;
  readonly withoutMembers?: GroupName;
  /** If set, emea and amer are sites, and this one polls the cachegroup in place of emea. */
  readonly standIn?: GroupName | null;
}

/** Returns what a monitor of apac logs. */
function logOf(...steps: Step[]): string[] {
  let pollings: ReadonlyMap<string, Polling> = new Map();
  return steps.flatMap(({ owners, silent, silenceMs = 30_000, withoutMembers, standIn, ...lists }) => {
    const hasSites = standIn !== undefined;
    const groups = [amer, apac, emea].map((name) => ({
      name,
      cachegroups: owners.includes(name) ? [cachegroup] : [],
      members: name === withoutMembers ? [] : [{ name: monitorName(name), host: '', port: 1 }],
      ...(hasSites && name !== apac && { isSite: true as const }),
    }));
    const head = { version: 1, revision: 1, cdn: cdnName('cdn'), group: apac, redundancy: 'All' } as const;
    const assignment = { ...head, groups, handovers: [], failovers: [], ...lists };
    const taker = hasSites ? standIn : silent !== undefined && owners.includes(silent) ? apac : null;
    const cause = silent === undefined ? 'split' : 'silent';
    const takeovers = new Map(taker === null ? [] : [[cachegroup, { standIn: taker, cause } as const]]);
    const placements = new Map([[cachegroup, { homes: [emea], backups: [] }]]);
    const before = pollings;
    const presence = { liveMembers: new Set([]), takeovers };
    const input = {
      config: {
        assignment,
        sites: hasSites ? { others: [emea, amer], placements, failoverMs: 30_000 } : null,
      },
      responsibility: new Responsibility(assignment, monitorName(apac), presence),
      silenceMs: (group: GroupName) => (group === silent ? silenceMs : 0),
    };
    pollings = whoPolls(
      { ...input, takeovers, cachegroups: [cachegroup], uptimeMs: 60_000, ownSite: 'asia' },
      before,
    );
    return movesBetween(before, pollings, 0).map(({ kind, reason }) => `${kind} ${reason}`);
  });
}

const atHome = { owners: [emea] };
const handover = (from: GroupName, to: GroupName): Step => ({
  owners: [from, to],
  handovers: [{ cachegroup, from, to }],
});
const failover = (standIn: GroupName): Step => ({
  owners: [standIn],
  failovers: [{ cachegroup, home: emea, standIn }],
});

it('logs a handover with its start and its end, and a plain change of owner', () => {
  assert.deepEqual(
    logOf(atHome, atHome, handover(emea, apac), handover(emea, amer), { owners: [amer] }, atHome),
    [
      'handover from emea to apac: started',
      'handover from emea to apac: cancelled',
      'handover from emea to amer: started',
      'handover from emea to amer: finished',
      'handover from amer to emea',
    ],
  );
});

it("follows a silent group through the operator's failover and back", () => {
  assert.deepEqual(
    logOf(
      atHome,
      { ...atHome, silent: emea },
      { ...failover(amer), silent: emea },
      handover(amer, emea),
      atHome,
    ),
    [
      'failover from emea to apac: no report from emea',
      'failover from apac to amer: emea is down',
      'failback from amer back to emea',
      'handover from amer to emea: finished',
    ],
  );
});

it('a group that loses its members is not back, and one that is deleted ends its failover', () => {
  assert.deepEqual(logOf(atHome, failover(amer), { ...atHome, withoutMembers: emea }, { owners: [amer] }), [
    'failover from emea to amer: emea is down',
    'handover from emea to amer: this ends the failover',
  ]);
});

it('logs only the end of a failover whose cause is older than this process', () => {
  assert.deepEqual(logOf(failover(amer), failover(amer), atHome), ['failback from amer back to emea']);
  assert.deepEqual(logOf(atHome, { ...atHome, silent: emea, silenceMs: Number.POSITIVE_INFINITY }, atHome), [
    'failback from apac back to emea',
  ]);
});

it('logs takeovers between sites, also by a third site', () => {
  const takenBy = (standIn: GroupName | null): Step => ({ ...atHome, standIn });
  assert.deepEqual(logOf(takenBy(null), { ...takenBy(amer), silent: emea }, takenBy(null), takenBy(apac)), [
    'failover from site emea to site amer: no report from site emea',
    'failback from site amer back to site emea',
    'failover from site emea to site asia: site emea splits the CDN differently',
  ]);
});
