import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { lostFamily } from './lost-family.ts';
import { firstOf, ProtectedCdn } from './testing/protected-cdn.ts';

/** Three caches with both IP families, of which this monitor reaches none over one family. */
const cutOffFrom = (lost: Family): ProtectedCdn =>
  new ProtectedCdn({ cachegroups: { a: 3 }, hasIpv6: true }).set(firstOf('a', 3), {
    answer: (_, family) => (family === lost ? 'dead' : 'good'),
  });

function lostIn(cdn: ProtectedCdn): Family | null {
  const { states, combined } = cdn.run(2).first;
  return lostFamily(states.sorted, combined, 'both');
}

describe('an IP family', () => {
  it('is not lost while one cache answers over it', () =>
    assert.equal(lostIn(cutOffFrom('ipv6').set(['a2'], { answer: 'good' })), null));

  it('is lost although one cache is dead', () =>
    assert.equal(lostIn(cutOffFrom('ipv6').set(['a2'], { answer: 'dead' })), 'ipv6'));

  it('is lost although an ONLINE cache, which is never polled, is up over it', () =>
    assert.equal(lostIn(cutOffFrom('ipv6').configure(['a2'], { status: 'ONLINE' })), 'ipv6'));

  it('is lost although one cache has no address of it', () => {
    assert.equal(lostIn(cutOffFrom('ipv6').configure(['a2'], { hasIpv6: false })), 'ipv6');
    assert.equal(lostIn(cutOffFrom('ipv4').configure(['a2'], { hasIpv4: false })), 'ipv4');
  });
});
