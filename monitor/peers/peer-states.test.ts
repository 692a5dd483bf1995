import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import { explain } from '../health/explain.ts';
import { UNMEASURED } from '../health/status-text.ts';
import { DISTRIBUTED_PEERS, PEERS, type PeerKind, PeerStates } from './peer-states.ts';
import { answered, answerOf, failed, opinion } from './testing/answers.ts';

const STALE_MS = 5000;
const edge1 = cacheName('edge-1');

function watched(names: readonly string[] = ['tm-b', 'tm-c'], kind: PeerKind = PEERS) {
  const events: AvailabilityEvent[] = [];
  const peers = new PeerStates<string>(kind, (event) => events.push(event));
  peers.apply(names, STALE_MS);
  return {
    peers,
    drainEvents: () => events.splice(0).map((event) => `${event.name}: ${event.description}`),
    events,
  };
}

const namesOf = (peers: readonly { readonly name: string }[]): string[] => peers.map(({ name }) => name);

describe('a peer', () => {
  it('is added as soon as the config lists it (D47), and counts after its first good response', () => {
    const { peers, drainEvents } = watched();
    assert.deepEqual(namesOf(peers.sorted), ['tm-b', 'tm-c']);
    assert.deepEqual(peers.available, []);
    peers.record(answered('tm-b', answerOf({ 'edge-1': 'up 4' })));
    assert.deepEqual(namesOf(peers.available), ['tm-b']);
    assert.equal(peers.opinions(edge1)[0]?.isAvailable, true);
    assert.deepEqual(peers.opinions(cacheName('edge-9')), []);
    assert.deepEqual(drainEvents(), ['tm-b: Peer is reachable']);
  });

  it('reports its caches as changed if the same answer returns after it has expired', () => {
    const { peers } = watched();
    const same = answered('tm-b', answerOf({ 'edge-1': 'up 4' }));
    peers.record(same);
    assert.deepEqual(peers.record(same).caches, []);
    assert.deepEqual(peers.expire(same.monotonicMs + STALE_MS, 0).caches, [edge1]);
    assert.deepEqual(peers.record(same).caches, [edge1]);
  });

  it('has an event when it becomes reachable or unreachable, not in between', () => {
    const { peers, drainEvents, events } = watched();
    peers.record(failed('tm-b'));
    assert.deepEqual(drainEvents(), [], 'it was never reachable');
    for (const endMs of [1, 2]) peers.record(answered('tm-b', answerOf({}), endMs));
    assert.deepEqual(drainEvents(), ['tm-b: Peer is reachable']);
    peers.record(failed('tm-b', 3, 'connection refused'));
    const { cause, ...event } = events[0] ?? assert.fail();
    assert.deepEqual(explain(cause), { summary: 'connection refused', loss: 'silent' });
    assert.deepEqual(event, {
      timeMs: 3,
      description: 'connection refused',
      name: 'tm-b',
      type: 'PEER',
      isAvailable: false,
      ipv4Available: false,
      ipv6Available: false,
    });
    peers.record(failed('tm-b', 4));
    assert.equal(events.length, 1);
  });

  it('stops counting when a poll fails', () => {
    const { peers } = watched();
    peers.record(answered('tm-b', answerOf({ 'edge-1': 'up 4' }, { demo: true })));
    const change = peers.record(failed('tm-b', 1));
    assert.deepEqual(change, { caches: ['edge-1'], deliveryServices: ['demo'] });
    assert.deepEqual(peers.opinions(edge1), []);
    assert.equal(peers.get('tm-b')?.answer.caches.size, 0);
    assert.equal(peers.get('tm-b')?.error, 'refused');
  });

  it('keeps the error of its last poll, however old that is', () => {
    const { peers } = watched();
    peers.record(failed('tm-b'));
    peers.expire(STALE_MS, 0);
    assert.deepEqual(
      peers.sorted.map(({ error }) => error),
      ['refused', null],
    );
  });

  it('is shown as unreadable if it responds with an error page, but not if it is down', () => {
    const { peers } = watched();
    peers.record({
      ...failed('tm-b'),
      outcome: { kind: 'error', reason: 'invalid JSON', loss: 'unreadable' },
    });
    peers.record(failed('tm-c'));
    assert.deepEqual(
      peers.sorted.map(({ loss }) => loss),
      ['unreadable', 'silent'],
    );
    peers.record(answered('tm-b', answerOf({}), 1));
    assert.equal(peers.get('tm-b')?.loss, undefined);
  });

  it('does not count when its last result is too old', () => {
    const { peers, drainEvents } = watched();
    peers.record(answered('tm-b', answerOf({ 'edge-1': 'up 4' }), 1000));
    drainEvents();
    assert.deepEqual(peers.expire(1000 + STALE_MS - 1, 0), { caches: [], deliveryServices: [] });
    assert.deepEqual(peers.expire(1000 + STALE_MS, 0), { caches: ['edge-1'], deliveryServices: [] });
    assert.deepEqual(peers.available, []);
    assert.deepEqual(drainEvents(), ['tm-b: no result for 5000 ms']);
    assert.deepEqual(peers.expire(20_000, 0), { caches: [], deliveryServices: [] });
    peers.record(answered('tm-b', answerOf({ 'edge-1': 'up 4' }), 20_000));
    assert.deepEqual(drainEvents(), ['tm-b: Peer is reachable']);
  });

  it('that answers but has stopped polling does not keep caches up forever', () => {
    const { peers, drainEvents } = watched(['tm-b']);
    peers.apply(['tm-b'], STALE_MS, 60_000);
    const report = (second: number, lastPollMs: number | null): void => {
      const caches = new Map([[edge1, opinion('up 4', lastPollMs)]]);
      peers.record(answered('tm-b', { caches, deliveryServices: new Map() }, second * 1000));
    };
    for (let second = 0; second < 600; second += 5) report(second, second * 1000 + 1);
    assert.deepEqual(drainEvents(), ['tm-b: Peer is reachable']);
    for (let second = 600; second < 700; second += 5) report(second, 42);
    assert.deepEqual(peers.opinions(edge1), []);
    assert.deepEqual(drainEvents(), ['tm-b: it has reported no new poll of a cache for 60 s']);
    report(700, 700_000);
    assert.equal(peers.opinions(edge1).length, 1);
    for (let second = 705; second < 900; second += 5) report(second, null);
    assert.equal(peers.opinions(edge1).length, 1, 'an old Traffic Monitor does not report poll times');
  });

  it('that sends reports but has stopped polling has its caches recombined without it', () => {
    const { peers } = watched();
    peers.apply(['tm-b'], STALE_MS, 60_000);
    const answer = { ...answerOf({}), caches: new Map([[edge1, opinion('up 4', null)]]), lastPollMs: 42 };
    const changedAt = (endMs: number) => peers.record(answered('tm-b', answer, endMs)).caches;
    assert.deepEqual([0, 59_999, 60_000].map(changedAt), [[edge1], [], [edge1]]);
    assert.deepEqual(peers.opinions(edge1), []);
  });

  it('that reports no new verdicts costs no work per cache', (context) => {
    const { peers } = watched();
    const answer = answerOf({ 'edge-1': 'up 4' });
    peers.record(answered('tm-b', answer));
    const { mock: lookups } = context.mock.method(answer.caches, 'get');
    peers.record(answered('tm-b', { ...answer }));
    assert.equal(lookups.callCount(), 0);
  });

  const TOO_HIGH = 'REPORTED - loadavg too high (30.00 > 25.00)';
  for (const [what, before, now, isChanged] of [
    ['comes back over IPv4', 'up 6', 'up 4 6', true],
    ['goes down with the same IP families and text', 'up 4', 'down 4', true],
    [
      'is overloaded over IPv6, and then unmeasured',
      `up 4: ${TOO_HIGH}`,
      `up 4: REPORTED - ${UNMEASURED}x`,
      true,
    ],
    [
      'has another error over IPv6 with each poll',
      'up 4: REPORTED - refused',
      'up 4: REPORTED - timed out',
      false,
    ],
  ] as const) {
    it(`${isChanged ? 'changes' : 'does not change'} a cache that ${what}`, () => {
      const { peers } = watched();
      peers.record(answered('tm-b', answerOf({ 'edge-1': before })));
      assert.deepEqual(
        peers.record(answered('tm-b', answerOf({ 'edge-1': now }))).caches,
        isChanged ? [edge1] : [],
      );
    });
  }

  it('is forgotten as soon as the config does not name it (D48), and late answers are ignored', () => {
    const { peers, drainEvents } = watched();
    for (const peer of ['tm-b', 'tm-c']) peers.record(answered(peer, answerOf({ 'edge-1': 'up 4' })));
    drainEvents();
    peers.apply(['tm-c', 'tm-d'], STALE_MS);
    assert.deepEqual(namesOf(peers.sorted), ['tm-c', 'tm-d']);
    assert.deepEqual(namesOf(peers.available), ['tm-c'], 'a remaining peer keeps its state');
    peers.record(answered('tm-b', answerOf({ 'edge-1': 'down' })));
    assert.equal(peers.opinions(edge1).length, 1);
    assert.deepEqual(drainEvents(), []);
  });

  it('changes only what it reports differently than before', () => {
    const { peers } = watched();
    const first = answerOf(
      { 'edge-1': 'up 4', 'edge-2': 'up 4', 'edge-3': 'down' },
      { demo: true, other: false },
    );
    peers.record(answered('tm-b', first));
    assert.deepEqual(peers.record(answered('tm-b', { ...first })), { caches: [], deliveryServices: [] });
    const next = answerOf(
      { 'edge-1': 'up 4', 'edge-2': 'up 4 6', 'edge-4': 'up 6' },
      { demo: false, other: false },
    );
    assert.deepEqual(peers.record(answered('tm-b', next)), {
      caches: ['edge-2', 'edge-4', 'edge-3'],
      deliveryServices: ['demo'],
    });
  });
});

it('a group of peers has events like one peer', () => {
  const { peers, drainEvents, events } = watched(['far'], DISTRIBUTED_PEERS);
  peers.record(answered('far', answerOf({})));
  assert.equal(events[0]?.type, 'DISTRIBUTED_PEER');
  assert.deepEqual(drainEvents(), ['far: Distributed peer group is reachable']);
});

it("a group's report is stored without building the verdicts of all its caches", () => {
  const { peers } = watched(['far'], DISTRIBUTED_PEERS);
  let builds = 0;
  const answer = {
    deliveryServices: new Map(),
    get caches() {
      builds++;
      return new Map();
    },
  };
  peers.store(answered('far', answer));
  assert.deepEqual([namesOf(peers.available), builds], [['far'], 0]);
});
