import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import {
  cachegroupName,
  cacheName,
  cdnName,
  type GroupName,
  groupName,
  monitorName,
} from '../../../common/ids.ts';
import type { HealthProtocol } from '../../config/settings.ts';
import { DISTRIBUTED_PEERS, PEERS, PeerStates } from '../../peers/peer-states.ts';
import { answerOf } from '../../peers/testing/answers.ts';
import { Responsibility } from './responsibility.ts';
import { resolveVerdict, sourcesByPriority } from './verdict-sources.ts';

const edge = cacheName('edge-1');
const group = (name: string, ...cachegroups: string[]) => ({
  name: groupName(name),
  cachegroups: cachegroups.map(cachegroupName),
  members: [{ name: monitorName(`${name}-0`), host: name, port: 80 }],
});

/** The verdicts on edge-1, keyed by member or group. Null stands for an answer without edge-1. */
interface Said {
  readonly members?: Readonly<Record<string, string | null>>;
  readonly groups?: Readonly<Record<string, string | null>>;
  readonly silent?: readonly string[];
  readonly protocol?: HealthProtocol;
}

/** `paris` belongs to emea, `tokyo` to apac, `kyiv` to both apac and amer. */
function verdictFrom(
  cachegroup: string,
  { members = {}, groups = {}, silent = [], protocol = 'optimistic' }: Said,
) {
  const sources = {
    members: new PeerStates<ReturnType<typeof monitorName>>(PEERS, () => {}),
    groups: new PeerStates<GroupName>(DISTRIBUTED_PEERS, () => {}),
  };
  const answer = (flags: string | null) =>
    ({ kind: 'answer', answer: answerOf(flags === null ? {} : { [edge]: flags }) }) as const;
  sources.members.apply(Object.keys(members).map(monitorName), 1000);
  sources.groups.apply(Object.keys(groups).map(groupName), 1000);
  for (const [name, flags] of Object.entries(members))
    sources.members.record({ peer: monitorName(name), endMs: 0, monotonicMs: 0, outcome: answer(flags) });
  for (const [name, flags] of Object.entries(groups))
    sources.groups.record({ peer: groupName(name), endMs: 0, monotonicMs: 0, outcome: answer(flags) });
  const responsibility = new Responsibility(
    {
      version: 1,
      revision: 1,
      cdn: cdnName('cdn-1'),
      group: groupName('emea'),
      redundancy: 1,
      groups: [group('amer', 'kyiv'), group('apac', 'kyiv', 'tokyo'), group('emea', 'paris')],
      handovers: [],
      failovers: [],
    },
    monitorName('emea-0'),
    { liveMembers: new Set(), silentGroups: new Set(silent.map(groupName)) },
  );
  const found = resolveVerdict(
    edge,
    sourcesByPriority(cachegroupName(cachegroup), responsibility, sources),
    protocol,
  );
  return found === null ? null : `${found.from}: ${found.verdict.isAvailable ? 'up' : 'down'}`;
}

describe('the verdict that counts for a cache that is not polled here', () => {
  const cases: readonly (readonly [what: string, cachegroup: string, said: Said, counts: string | null])[] = [
    [
      'is that of the member that polls it',
      'paris',
      { members: { 'emea-1': 'up 4', 'emea-2': null } },
      'emea-1: up',
    ],
    ['is that of its group', 'tokyo', { groups: { apac: 'down', amer: 'up 4' } }, 'apac: down'],
    [
      'is that of its group, even if members of this group still poll it',
      'tokyo',
      { groups: { apac: 'down' }, members: { 'emea-1': 'up 4' } },
      'apac: down',
    ],
    [
      'is that of members while its own group does not know it yet',
      'tokyo',
      { groups: { apac: null }, members: { 'emea-1': 'up 4' } },
      'emea-1: up',
    ],
    [
      'is that of any group that polls it, if no monitor else reports it: that group may have another assignment',
      'paris',
      { groups: { apac: 'up 4' }, members: { 'emea-1': null } },
      'apac: up',
    ],
    [
      'is that of members that take over while its group is unreachable',
      'tokyo',
      { members: { 'emea-1': 'up 4' }, groups: { amer: 'down' }, silent: ['apac'] },
      'emea-1: up',
    ],
    [
      'is missing if no monitor knows it',
      'tokyo',
      { groups: { apac: null }, members: { 'emea-1': null } },
      null,
    ],
    ['is the better of two', 'kyiv', { groups: { apac: 'down', amer: 'up 4' } }, 'amer: up'],
    [
      'is the worse of two with the pessimistic protocol',
      'kyiv',
      { groups: { apac: 'down', amer: 'up 4' }, protocol: 'pessimistic' },
      'apac: down',
    ],
  ];
  for (const [what, cachegroup, said, counts] of cases) {
    it(what, () => assert.equal(verdictFrom(cachegroup, said), counts));
  }
});
