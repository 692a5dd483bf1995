import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { GzipGuard, mayCrashOnGzip } from './gzip-guard.ts';
import type { Probe } from './poll-targets.ts';

const ipv4 = { kind: 'http', family: 'ipv4', url: 'http://192.0.2.1/s' } as const;
const ipv6 = { kind: 'http', family: 'ipv6', url: 'http://[2001:db8::1]/s' } as const;
const stat = { ...ipv4, url: `${ipv4.url}?application=` };
const target = {
  cache: cacheName('a'),
  fqdn: '',
  format: 'stats_over_http',
  timeoutMs: 1,
  probes: [ipv4, ipv6],
};

type Poll = readonly [bytes: number, probe?: Probe, isReadable?: boolean];

function guardAfter(...polls: readonly Poll[]): GzipGuard {
  const guard = new GzipGuard();
  for (const [bytes, probe = ipv4, isReadable = true] of polls) {
    const outcome = { kind: 'answer', body: Buffer.alloc(bytes), contentType: '' } as const;
    guard.record({ target, probe, outcome, monotonicMs: 0 }, isReadable);
  }
  return guard;
}

describe('gzip for stats_over_http', () => {
  for (const [when, isAllowed, ...polls] of [
    ['before the first payload', false],
    ['after a small payload', true, [200_000]],
    ['after a large payload over the other IP family', false, [100], [200_001, ipv6]],
    ['after a large cache has restarted', false, [700_000], [100]],
    ['after a maintenance page', false, [100], [100, ipv4, false]],
    ['between the polls of another URL', true, [100], [100, stat]],
    ['while only another URL is large', true, [100], [200_001, stat]],
    ['if only another URL has been measured', false, [100, stat]],
    ['while only the other IP family fails', true, [100], [0, ipv6, false]],
  ] as const) {
    it(`is ${isAllowed ? 'on' : 'off'} ${when}`, () =>
      assert.equal(guardAfter(...polls).allows(target, ipv4.url, 0), isAllowed));
  }

  it('is off if the last payload is old, is from another URL, or the cache was removed', () => {
    const guard = guardAfter([100]);
    assert.equal(guard.allows(target, ipv4.url, 30_001), false);
    assert.equal(guard.allows({ ...target, probes: [ipv6] }, ipv6.url, 0), false);
    guard.keepOnly(new Set());
    assert.equal(guard.allows(target, ipv4.url, 0), false);
  });

  it("is also guarded at the plugin's path in a profile with another format", () => {
    const isGuarded = (path: string) => mayCrashOnGzip({ ...target, format: '' }, `http://192.0.2.1${path}`);
    assert.deepEqual(['/_stats', '/_astats'].map(isGuarded), [true, false]);
  });
});
