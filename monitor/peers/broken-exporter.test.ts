import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { networkInterface } from '../health/testing/builders.ts';
import { firstOf, ProtectedCdn } from './testing/protected-cdn.ts';

const ALL = firstOf('a', 8);
const GAP_SECONDS = 15;

for (const protocol of ['optimistic', 'pessimistic'] as const) {
  describe(`a cache whose service URL passes without a payload, with ${protocol} monitors`, () => {
    const start = (more = {}) =>
      new ProtectedCdn({ monitors: 2, protocol, hasIpv6: true, minPercent: 75, maxHoldMs: 300_000, ...more });

    it('is down while enough others pass, and returns without a hold', () => {
      const cdn = start().set(['a0'], { answer: 'unmeasured' });
      assert.deepEqual(cdn.run(GAP_SECONDS + 3).down, ['a0']);
      assert.deepEqual(cdn.set(['a0'], { answer: 'good' }).run(1).down, []);
    });

    it('outlasts each short restart of its exporter, also without any protection', () => {
      const cdn = new ProtectedCdn({ monitors: 2, protocol, hasIpv6: true });
      const events = cdn.first.events.length;
      for (let restart = 0; restart < 3; restart++) {
        cdn.set(['a0'], { answer: 'unmeasured' }).run(GAP_SECONDS, () => assert.equal(cdn.flags('a0'), '46'));
        cdn.set(['a0'], { answer: 'good' }).run(2);
      }
      assert.deepEqual(cdn.first.events.slice(events), []);
    });

    for (const answer of ['overloaded', 'not-available', 'dead'] as const)
      it(`does not return because its exporter restarts, if it was ${answer}`, () => {
        const cdn = start({ maxHoldMs: 0 }).set(['a0'], { answer }).run(2);
        cdn.set(['a0'], { answer: 'unmeasured' }).run(4, () => assert.deepEqual(cdn.down, ['a0']));
      });

    it('goes down as usual if it dies while its exporter restarts', () => {
      const cdn = start().set(['a0'], { answer: 'unmeasured' }).run(4);
      assert.deepEqual(cdn.set(['a0'], { answer: 'dead' }).run(2).down, ['a0']);
    });

    it('is kept over both IP families without a gap, until it dies', () => {
      const cdn = start({ fall: 3, rise: 2 }).set(ALL, { answer: 'unmeasured' });
      cdn.run(GAP_SECONDS + 10, () => assert.equal(cdn.flags('a0'), '46'));
      assert.match(cdn.status('a0'), /kept available: only 0 of 8 .*; service URL passes.*503$/);
      assert.deepEqual(cdn.set(['a0'], { answer: 'dead' }).run(6).down, ['a0']);
    });

    it('is kept if its payload lacks a monitored interface, unless it asks not to be used', () => {
      const cdn = start().configure(ALL, { hasServiceUrl: true, monitoredInterfaces: [networkInterface()] });
      assert.deepEqual(cdn.set(['a0'], { answer: 'not-available' }).run(4).down, ['a0']);
      assert.match(cdn.status('a1'), /kept available.*it lacks interface eth0/);
    });

    it('is not kept while it is ejected', () => {
      const cdn = start({ maxErrorPercent: 10 }).set(['a0'], { errorShare: 1 });
      cdn.runUntil('a0', false);
      assert.deepEqual(cdn.set(ALL, { answer: 'unmeasured' }).run(10).down, ['a0']);
    });

    it('keeps its thresholds if its exporter listens only on IPv4', () => {
      const cdn = start().set(ALL, { answer: (_, family) => (family === 'ipv4' ? 'good' : 'unmeasured') });
      cdn
        .set(['a0'], { answer: (_, family) => (family === 'ipv4' ? 'overloaded' : 'unmeasured') })
        .run(GAP_SECONDS + 4);
      cdn.run(10, () => assert.deepEqual([cdn.down, cdn.flags('a1')], [['a0'], '46']));
    });

    it('is served only over IPv4 if its exporter listens only there, and it has no minimum', () => {
      const cdn = start({ minPercent: 0 });
      cdn
        .set(['a0'], { answer: (_, family) => (family === 'ipv4' ? 'good' : 'unmeasured') })
        .run(GAP_SECONDS + 3);
      cdn.run(2, () => assert.equal(cdn.flags('a0'), '4'));
    });
  });
}
