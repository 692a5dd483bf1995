import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { CacheReach } from '../../../common/assignment/reach.ts';
import { networkInterface } from '../../testing/configs.ts';
import { cacheReach } from './cache-reach.ts';
import type { FleetOptions, Request } from './testing/script.ts';
import { ScriptedFleet } from './testing/scripted-fleet.ts';

const groups = { a: { members: 2, cachegroups: { a1: 2 } } };
const families = ['ipv4', 'ipv6'] as const;

function reachOf(fleet: ScriptedFleet, name = 'a-0'): CacheReach {
  const { verdicts, states } = fleet.monitor(name);
  return cacheReach(verdicts.known, states.tracked);
}

/** Returns what `a-0` tells the operator, if these requests have been refused since its start. */
function reachWithout(isRefused: (request: Request) => boolean, options: FleetOptions = {}): CacheReach {
  const fleet = new ScriptedFleet({ groups, ...options });
  fleet.replyTo = (request) => (isRefused(request) ? 'refusing' : 'healthy');
  return reachOf(fleet.pass(15_000));
}

describe('a new monitor tells the operator', () => {
  it('of a cachegroup that only the other member reaches', () => {
    const { missed, missedBy, missedCachegroups, example } = reachWithout(({ monitor }) => monitor === 'a-0');
    assert.deepEqual([missed, missedBy, missedCachegroups], [2, ['a/a-1'], ['a1']]);
    assert.match(example, /^a1-0 over IPv4: connection refused/);
  });

  it('of caches that it misses over IPv6, but not of their cachegroup', () => {
    const reach = reachWithout(({ monitor, family }) => monitor === 'a-0' && family === 'ipv6', { families });
    assert.deepEqual([reach.missed, reach.missedCachegroups], [2, []]);
    assert.match(reach.example, /^a1-0 over IPv6: /);
  });

  it('of caches that answer only over the IP family that it no longer polls', () => {
    const monitors = { 'a-0': { settings: { cachePollingProtocol: 'ipv6only' } } } as const;
    assert.equal(reachWithout(({ family }) => family === 'ipv6', { families, monitors }).missed, 2);
  });

  it('of no cache that answers over the only IP family that it polls', () => {
    const monitors = { 'a-0': { settings: { cachePollingProtocol: 'ipv4only' } } } as const;
    assert.equal(reachWithout(() => false, { families, monitors }).unanswered, 0);
  });

  it('of no cache that is drained or has no address', () => {
    const servers = {
      'a1-0': { status: 'ADMIN_DOWN' },
      'a1-1': { interfaces: [networkInterface([])] },
    } as const;
    assert.equal(reachWithout(() => true, { servers }).unanswered, 0);
  });

  it('of no missed cache right after a takeover, for the second opinions that it gave itself', () => {
    const fleet = ScriptedFleet.settled({
      groups: { a: { members: 1, cachegroups: { a1: 2 } }, b: { members: 1, cachegroups: { b1: 2 } } },
    });
    fleet.replyTo = ({ group, cachegroup }) =>
      group === 'b' && cachegroup === 'b1' ? 'refusing' : 'healthy';
    fleet.pass(6000).monitor('a-0').pollOnly('a1', 'b1');
    const { unanswered, missed } = reachOf(fleet.pass(100));
    assert.deepEqual({ unanswered, missed }, { unanswered: 2, missed: 0 });
  });
});
