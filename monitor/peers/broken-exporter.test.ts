import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { networkInterface } from '../health/testing/builders.ts';
import { firstOf, ProtectedCdn } from './testing/protected-cdn.ts';

const ALL = firstOf('a', 8);

for (const protocol of ['optimistic', 'pessimistic'] as const) {
  describe(`a cache whose service URL passes without a payload, with ${protocol} monitors`, () => {
    const start = (more = {}) =>
      new ProtectedCdn({ monitors: 2, protocol, hasIpv6: true, minPercent: 75, maxHoldMs: 300_000, ...more });

    it('is down while enough others pass, and returns without a hold', () => {
      const cdn = start().set(['a0'], { answer: 'unmeasured' });
      assert.deepEqual(cdn.run(2).down, ['a0']);
      assert.deepEqual(cdn.set(['a0'], { answer: 'good' }).run(1).down, []);
    });

    it('is kept over both IP families without a gap, until it dies', () => {
      const cdn = start({ fall: 3, rise: 2 }).set(ALL, { answer: 'unmeasured' });
      cdn.run(10, () => assert.equal(cdn.flags('a0'), '46'));
      assert.match(
        cdn.status('a0'),
        /kept available: only 0 of 8 .*; service URL passes.*503; serving on IPv4 and IPv6$/,
      );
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
      cdn.set(['a0'], { answer: (_, family) => (family === 'ipv4' ? 'overloaded' : 'unmeasured') }).run(4);
      cdn.run(10, () => assert.deepEqual([cdn.down, cdn.flags('a1')], [['a0'], '46']));
    });

    it('is served only over IPv4 if its exporter listens only there, and it has no minimum', () => {
      const cdn = start({ minPercent: 0 });
      cdn.set(['a0'], { answer: (_, family) => (family === 'ipv4' ? 'good' : 'unmeasured') }).run(2);
      cdn.run(2, () => assert.equal(cdn.flags('a0'), '4'));
    });
  });
}
