import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, groupName, monitorName } from '../../../common/ids.ts';
import type { Response } from '../../health/response.ts';
import { Knowledge } from './knowledge.ts';
import { OwnNetwork } from './own-network.ts';
import type { FleetOptions } from './testing/script.ts';
import { ScriptedFleet } from './testing/scripted-fleet.ts';
import { NO_CONFIG } from './verdicts-config.ts';

/** A cache of the cachegroup `failing` is silent from this time on. The retry of its poll is sent a second later. */
const SILENT_MS = 20_000;
const [DURING_MS, AFTER_MS] = [SILENT_MS + 500, SILENT_MS + 1800];

type Event = (known: Knowledge) => void;

const poll =
  (
    cachegroup: 'near' | 'far',
    response: Response | 'error',
    sentMs = DURING_MS,
    endMs = sentMs + 50,
  ): Event =>
  ({ network }) => {
    const handshakeMs = cachegroup === 'far' ? 40 : 1;
    const times = { handshakeMs, durationMs: endMs - sentMs, endMs };
    const end = { ...times, response: response === 'error' ? 'some' : response };
    network.cachePolled(cachegroupName(cachegroup), end, response === 'some');
  };

const report =
  (group: string, sentMs = DURING_MS): Event =>
  ({ network }) =>
    network.groupResponded({ group: groupName(group), sentMs, arrivedMs: sentMs + 50 });

const cacheAnswersOthers: Event = ({ network }) => network.cacheRespondedElsewhere(DURING_MS);

/** Returns true if the failure counts after these events, in a CDN with these other groups. All are distant. */
function counts(events: readonly Event[], others = ['b', 'c']): boolean {
  const known = new Knowledge(monitorName('a-0'));
  const groups = new Map(
    others.map((one) => [groupName(one), { members: [], cachegroups: [cachegroupName(one)] }]),
  );
  known.config = { ...NO_CONFIG, groups, intervalMs: 3000, peerIntervalMs: 3000 };
  known.roster.configure('a-0');
  known.uplink.review();
  const before = [0, 3000, 6000].flatMap((ms) => [poll('near', 'some', ms), poll('far', 'some', ms)]);
  known.nowMs = AFTER_MS;
  for (const event of [...before, ...events]) event(known);
  return known.network.worked(cachegroupName('failing'), {
    fromMs: SILENT_MS,
    untilMs: SILENT_MS + 1000,
    silentMs: SILENT_MS,
  });
}

describe('the failure of a cache, while a cachegroup in this building answers,', () => {
  const refusedBefore = poll('far', 'refused', 15_000);
  const cases: readonly (readonly [string, boolean, ...Event[]])[] = [
    ['does not count without news from beyond the uplink', false],
    ['counts if a distant group responds', true, report('b')],
    ['counts if a distant cache answers', true, poll('far', 'some')],
    [
      'counts if something beyond the uplink answers a neighbouring group',
      true,
      ({ network }) => network.uplinkWorked(DURING_MS),
    ],
    [
      'does not count for an HTTP error from afar, which a firewall may have sent',
      false,
      poll('far', 'error'),
    ],
    ['counts if a distant host refuses a connection', true, refusedBefore, poll('far', 'refused')],
    [
      'does not count if that refusal came only after the outage',
      false,
      refusedBefore,
      poll('far', 'refused', DURING_MS, AFTER_MS),
    ],
  ];
  for (const [what, expected, ...events] of cases)
    it(what, () => assert.equal(counts([poll('near', 'some'), ...events]), expected));
});

it('an outage of one of two groups confirms no failure, although the other reports answers from that time', () => {
  assert.equal(counts([cacheAnswersOthers, report('b', AFTER_MS)], ['b']), false);
  assert.equal(counts([cacheAnswersOthers, report('b')], ['b']), true);
});

describe('the review of the uplink, twice a second, does not go through all cachegroups', () => {
  /** Returns how often one review does so, with what a-0 knows. */
  function countSweeps(fleet: ScriptedFleet): number {
    const { known } = fleet.monitor('a-0').verdicts;
    let sweeps = 0;
    const caches = {
      doubts: known.caches.doubts,
      get byCachegroup() {
        sweeps++;
        return known.caches.byCachegroup;
      },
    };
    const network = new OwnNetwork(Object.create(known, { caches: { value: caches } }));
    network.uplinkWorked(known.network.beyondMs);
    assert.deepEqual(network.reviewUplink(), []);
    return sweeps;
  }

  it('while a cache of the only group is dead', () => {
    const alone: FleetOptions = { groups: { a: { members: 1, cachegroups: { a1: 2 } } } };
    const fleet = ScriptedFleet.settled(alone);
    fleet.replyTo = ({ cache }) => (cache === 'a1-0' ? 'silent' : 'healthy');
    assert.equal(countSweeps(fleet.pass(10_000)), 0);
  });

  it('while firewalls hide the caches of a dead group, and a third group responds', () => {
    const fleet = new ScriptedFleet();
    fleet.replyTo = ({ group, cachegroup }) => (cachegroup.startsWith(group) ? 'healthy' : 'silent');
    fleet.pass(15_000).kill('c-0');
    assert.equal(countSweeps(fleet.pass(25_000)), 0);
  });
});
