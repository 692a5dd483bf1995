import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cachegroupName, cacheName, groupName, monitorName } from '../../../common/ids.ts';
import { CacheOwnership } from '../../../monitor/fleet/ownership/cache-ownership.ts';
import { configOf, goodPoll, monitoredCache, serverOf } from '../../../monitor/health/testing/builders.ts';
import { WatchedStates } from '../../../monitor/health/testing/watched-states.ts';
import { PEERS, PeerStates } from '../../../monitor/peers/peer-states.ts';
import { verdictsOf } from '../../../monitor/testing/group-verdicts.ts';
import { documentOf } from '../handovers.ts';

const PEER_MS = 1000;
const edge1 = cacheName('edge-1');

it("a handover ends only with a report that cannot be an echo of this monitor's own verdict, whatever the wall clock says", (t) => {
  const { verdicts, clock } = verdictsOf('emea');
  const setTime = (ms: number): void => {
    t.mock.method(performance, 'now', () => 0);
    t.mock.method(Date, 'now', () => 3_600_000 - 1000 * ms);
    clock.aheadMs = ms;
    verdicts.run({ kind: 'measured', cache: edge1 });
  };
  setTime(0);
  const monitoredCaches = [monitoredCache({ server: serverOf({ cachegroup: cachegroupName('lima') }) })];
  const states = new WatchedStates();
  const ownership = new CacheOwnership({
    self: monitorName('amer-0'),
    states: states.tracked,
    members: new PeerStates(PEERS, () => {}),
    news: {
      known: verdicts.known,
      hasAsked: assert.fail,
      splitOf: assert.fail,
    },
  });
  const intervals = { intervalMs: 1000, peerIntervalMs: PEER_MS };
  const times = { groupFailoverMs: 0, handoverTimeoutMs: 60_000 };
  const giveTo = (group: number): void =>
    ownership.configure({ assignment: documentOf([group], 'All'), monitoredCaches, ...intervals, ...times });
  giveTo(0);
  states.apply(configOf(monitoredCaches), 0);
  for (const endMs of [1000, 2000]) states.record(goodPoll({ endMs }));
  giveTo(1);

  const newOwner = { kind: 'group', name: groupName('apac') } as const;
  setTime(2 * PEER_MS);
  assert.equal(ownership.recordReport(newOwner, [edge1]), false);
  assert.deepEqual([ownership.leaving, [...ownership.polledElsewhere]], [1, []]);
  setTime(2 * PEER_MS + 1);
  assert.equal(ownership.recordReport(newOwner, [edge1]), true);
  assert.deepEqual([ownership.leaving, [...ownership.polledElsewhere]], [0, [edge1]]);
});
