import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { cacheName, deliveryServiceId } from '../../common/ids.ts';
import { type Cause, HEALTHY, NO_CAUSE } from '../health/cause.ts';
import { explain } from '../health/explain.ts';
import { findingsOf } from '../health/findings.ts';
import { heldCause } from '../health/overload.ts';
import { DOWN } from '../health/verdict.ts';
import { readPeerAnswer } from '../peers/peer-answer.ts';
import { planHealth } from '../pipeline/cache-plan.ts';
import {
  cacheServer,
  networkInterface,
  recordError,
  recordGood,
  snapshotOf,
  statesOf,
} from '../testing/configs.ts';
import { CrStatesWriter } from './cr-states.ts';

const T = Date.UTC(2026, 4, 7, 4, 5, 6, 789);

describe('CrStates', () => {
  it('has the exact format of the Go monitor', () => {
    const demo = { deliveryServices: [deliveryServiceId('demo')] };
    const states = statesOf({
      caches: [
        cacheServer('edge-2', demo),
        cacheServer('edge-1', demo),
        cacheServer('edge-3', { status: 'ONLINE' }),
        cacheServer('edge-4', {
          status: 'ONLINE',
          interfaces: [networkInterface(['192.0.2.4', '2001:db8::4'])],
        }),
        cacheServer('edge-5', { status: 'ADMIN_DOWN' }),
        cacheServer('edge-6'),
        cacheServer('edge-7', { status: 'OFFLINE' }),
      ],
      deliveryServices: ['other', 'demo'],
    });
    recordGood(states, 'edge-1', T);
    recordError(states, 'edge-2', T + 1, 'id edge-2 url <http://a/?b&c> \u2028\u2029 "quoted"');
    recordGood(states, 'edge-5', T + 2);
    const flags = (combined: boolean, ipv4: boolean, ipv6 = false): string =>
      `"isAvailable":${combined},"ipv4Available":${ipv4},"ipv6Available":${ipv6}`;
    const unset = '"lastPoll":"0001-01-01T00:00:00Z"';
    assert.equal(
      String(new CrStatesWriter(states.combined).write()),
      '{"caches":{' +
        `"edge-1":{${flags(true, true)},"status":"REPORTED - available","lastPoll":"2026-05-07T04:05:06.789Z"},` +
        `"edge-2":{${flags(false, false)},"status":"REPORTED - id edge-2 url \\u003chttp://a/?b\\u0026c\\u003e \\u2028\\u2029 \\"quoted\\"; bond0: not found in polled data","lastPoll":"2026-05-07T04:05:06.790Z"},` +
        `"edge-3":{${flags(true, true)},"status":"",${unset}},` +
        `"edge-4":{${flags(true, true, true)},"status":"",${unset}},` +
        `"edge-5":{${flags(false, false)},"status":"ADMIN_DOWN - available","lastPoll":"2026-05-07T04:05:06.791Z"},` +
        `"edge-6":{${flags(false, false)},"status":"",${unset}}` +
        '},"deliveryServices":{' +
        '"demo":{"disabledLocations":[],"isAvailable":true},"other":{"disabledLocations":[],"isAvailable":false}}}',
    );
  });

  it('is empty for an empty CDN', () => {
    assert.equal(
      String(new CrStatesWriter(statesOf({}).combined).write()),
      '{"caches":{},"deliveryServices":{}}',
    );
  });

  it('rewrites only the entries that a poll has touched', (t) => {
    const states = statesOf({ caches: ['edge-1', 'edge-2', 'edge-3'].map((name) => cacheServer(name)) });
    for (const name of ['edge-1', 'edge-2', 'edge-3']) recordGood(states, name, T);
    const writer = new CrStatesWriter(states.combined);
    const first = String(writer.write());
    const written = t.mock.method(Date.prototype, 'toISOString');
    assert.equal(String(writer.write()), first);
    assert.equal(written.mock.callCount(), 0);

    recordGood(states, 'edge-2', T + 2000);
    const second = String(writer.write());
    assert.equal(written.mock.callCount(), 1);
    assert.equal(second, first.replace(/("edge-2".*?)06\.789Z/, '$108.789Z'));
  });

  it('has a new verdict even if the time is the same', () => {
    const states = statesOf({ caches: [cacheServer('edge-1')] });
    recordGood(states, 'edge-1', T);
    const writer = new CrStatesWriter(states.combined);
    assert.equal(JSON.parse(String(writer.write())).caches['edge-1'].isAvailable, true);
    recordError(states, 'edge-1', T, 'gone');
    assert.equal(JSON.parse(String(writer.write())).caches['edge-1'].isAvailable, false);
  });

  it('equals a fresh document after any sequence of polls', async () => {
    const names = ['edge-1', 'edge-2', 'edge-3', 'edge-4'];
    const states = statesOf({
      caches: names.map((name) => cacheServer(name, { deliveryServices: [deliveryServiceId('demo')] })),
      deliveryServices: ['demo'],
    });
    const writer = new CrStatesWriter(states.combined);
    const poll = fc.record({
      cache: fc.constantFrom(...names),
      ms: fc.nat(5000),
      reason: fc.constantFrom(null, 'gone', 'away', 'é', 'a longer reason'),
    });
    await fc.assert(
      fc.property(fc.array(poll, { maxLength: 6 }), (polls) => {
        for (const { cache, ms, reason } of polls) {
          if (reason === null) recordGood(states, cache, T + ms);
          else recordError(states, cache, T + ms, reason);
        }
        assert.equal(String(writer.write()), String(new CrStatesWriter(states.combined).write()));
      }),
    );
  });

  it('leaves the previous body as it is, because it may still be on its way', () => {
    const caches = ['edge-1', 'edge-2', 'edge-3'].map((name) => ({
      monitored: { name: cacheName(name) },
      served: null,
      lastPollMs: T,
    }));
    const view = { sorted: caches, deliveryServices: { sorted: [], isAvailable: () => true } };
    const writer = new CrStatesWriter(view);
    const first = writer.write();
    const text = String(first);
    for (const cache of caches) cache.lastPollMs += 1000;
    assert.deepEqual([String(writer.write()), String(first)], [text.replaceAll(':06.', ':07.'), text]);
  });

  it('encodes names, reasons and delivery services as UTF-8, also after the next poll', () => {
    const states = statesOf({ caches: [cacheServer('kant-é')], deliveryServices: ['動画'] });
    const writer = new CrStatesWriter(states.combined);
    const reason = 'échec 😀 "lastPoll":"';
    for (const timeMs of [T, T + 1000]) {
      recordError(states, 'kant-é', timeMs, reason);
      const { caches, deliveryServices } = JSON.parse(String(writer.write()));
      assert.ok(caches['kant-é'].status.startsWith(`REPORTED - ${reason}`));
      assert.equal(Date.parse(caches['kant-é'].lastPoll), timeMs);
      assert.deepEqual(Object.keys(deliveryServices), ['動画']);
    }
  });

  it('follows a view that gains and loses caches with equal verdicts and times', () => {
    const all = Array.from({ length: 600 }, (_, index) => ({
      monitored: { name: cacheName(`edge-${index}`) },
      served: null,
      lastPollMs: T,
    }));
    const view = { sorted: all, deliveryServices: { sorted: [], isAvailable: () => true } };
    const writer = new CrStatesWriter(view);
    for (const sorted of [all, all.slice(1), all.slice(0, 300), [], all.slice(299), all]) {
      view.sorted = sorted;
      assert.deepEqual(
        Object.keys(JSON.parse(String(writer.write())).caches),
        sorted.map(({ monitored }) => monitored.name),
      );
    }
  });

  it('follows caches that are added, removed or set ONLINE', () => {
    const states = statesOf({ caches: [cacheServer('edge-1'), cacheServer('edge-2')] });
    recordGood(states, 'edge-1', T);
    const writer = new CrStatesWriter(states.combined);
    writer.write();
    const caches = [cacheServer('edge-1', { status: 'ONLINE' }), cacheServer('edge-0')];
    states.apply(
      planHealth(snapshotOf({ caches }), { cachePollingProtocol: 'both', statPolling: false }).health,
      T,
    );
    const { caches: written } = JSON.parse(String(writer.write()));
    assert.deepEqual(Object.keys(written), ['edge-0', 'edge-1']);
    assert.deepEqual(written['edge-1'], {
      isAvailable: true,
      ipv4Available: true,
      ipv6Available: false,
      status: '',
      lastPoll: '0001-01-01T00:00:00Z',
    });
  });
});

it('a peer reads the minimums that stay in force, and skips invalid ones', () => {
  const { sorted, deliveryServices } = statesOf({ caches: [cacheServer('edge-1')] }).combined;
  const stays = [
    ['köln "1"', 75, T],
    ['', 50.5, T],
  ] as const;
  const body = new CrStatesWriter({ sorted, deliveryServices, staysForPeers: () => stays }).write();
  assert.deepEqual(readPeerAnswer(body).stays, stays);
  assert.equal(readPeerAnswer(Buffer.from('{"stays":[null,["a",75],[1,2,3]]}')).stays, undefined);
});

describe('findings in CrStates', () => {
  const hold = { errors: null, count: 2, firstMs: T - 90_000, untilMs: T + 30_211 };
  const held = heldCause(
    hold,
    { kind: 'passed', interfaces: [{ name: 'eth0:1', kind: 'max-bandwidth' }] },
    T,
  );
  const write = (cause: Cause, hasFindings: boolean) =>
    new CrStatesWriter(
      {
        sorted: [{ monitored: { name: cacheName('edge') }, served: { ...DOWN, cause }, lastPollMs: T }],
        deliveryServices: { sorted: [], isAvailable: () => false },
      },
      hasFindings,
    )
      .write()
      .toString();
  const causeIn = (body: string) => readPeerAnswer(Buffer.from(body)).caches.get(cacheName('edge'))?.cause;

  it('give a peer the overload and the hold without the text', () => {
    const cause = causeIn(write(held, true).replace(/"status":"[^"]*"/, '"status":"other words"'));
    assert.deepEqual(findingsOf(cause), { overload: 'limit', needs: 'rates', hold });
    assert.match(
      explain(cause).summary,
      /^maximum bandwidth exceeded: interface eth0:1; held until 04:05:37/,
    );
  });

  const causes: readonly Cause[] = [
    { kind: 'poll-failed', reason: 'a; reported by b', isTooSlow: true, second: null, interfaces: [] },
    { kind: 'passed', interfaces: [{ name: 'eth0:1', kind: 'missing' }] },
    { kind: 'out-of-service', status: 'ADMIN_DOWN', isAnswering: true, interfaces: [] },
    { kind: 'not-available', interfaces: [] },
    { kind: 'profile-missing', interfaces: [] },
  ];
  for (const cause of causes)
    it(`explain the cause "${cause.kind}" without the text, and have the same facts`, () => {
      const received = causeIn(write(cause, true).replace(/"status":"[^"]*"/, '"status":"other words"'));
      assert.equal(JSON.stringify(explain(received)), JSON.stringify(explain(cause)));
      assert.equal(
        JSON.stringify(findingsOf(received)),
        JSON.stringify(findingsOf(causeIn(write(cause, false)))),
      );
    });

  it('are replaced by the text if they are missing or invalid', () => {
    const full: Cause = { kind: 'passed', interfaces: [{ name: 'eth0:1', kind: 'max-bandwidth' }] };
    for (const body of [
      write(full, false),
      write(full, true).replace('"overload":"limit"', '"overload":1'),
    ]) {
      assert.deepEqual(findingsOf(causeIn(body)), { overload: 'limit', needs: 'rates' });
      assert.deepEqual(explain(causeIn(body)), explain(full));
    }
  });

  it('are not sent to routers, or for a healthy or unpolled cache', () =>
    assert.doesNotMatch(write(held, false) + write(HEALTHY, true) + write(NO_CAUSE, true), /findings/));
});
