import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { endpointOf } from '../../common/snapshot/cache-identity.ts';
import type { CacheServer } from '../../common/snapshot/monitoring.ts';
import { cacheServer, networkInterface, statesOf } from '../testing/configs.ts';
import { opinion } from './testing/answers.ts';

const edge = cacheName('edge');
const at = (addresses: string[], changes: Partial<CacheServer> = {}): CacheServer =>
  cacheServer(edge, { interfaces: [networkInterface(addresses)], ...changes });
const [here, elsewhere] = [at(['192.0.2.1', '2001:db8::1']), at(['192.0.2.2', '2001:db8::1'])];
const movedCaches = (server = here) => statesOf({ caches: [server] }).moved;
const answer = (server: CacheServer | null, text = 'up 4', name = edge) =>
  new Map([[name, { ...opinion(text), endpoint: server ? endpointOf(server) : undefined }]]);

describe("another monitor's result", () => {
  for (const [what, theirs, family, counts] of [
    ['the same endpoint', here, undefined, true],
    ['another address', elsewhere, undefined, false],
    ['another address in its own family', elsewhere, 'ipv4', false],
    ['another address in the other family', elsewhere, 'ipv6', true],
    ['only one of the families', at(['192.0.2.1']), undefined, true],
    ['another port', { ...here, port: 8080 }, 'ipv6', false],
    ['another port for HTTPS', { ...here, httpsPort: 8443 }, 'ipv4', false],
  ] as const)
    it(`${counts ? 'counts' : 'does not count'} with ${what}`, () =>
      assert.equal(movedCaches().counts(edge, endpointOf(theirs), family), counts));

  it('from Traffic Ops counts with another endpoint, unless the cache has left that one or has just moved', () => {
    const [moved, third] = [movedCaches(), endpointOf(at(['192.0.2.3']))];
    moved.formerEndpoints = new Map([[edge, [endpointOf(elsewhere)]]]);
    assert.deepEqual([moved.counts(edge, third), moved.counts(edge, endpointOf(elsewhere))], [true, false]);
    moved.recent.add(edge);
    assert.equal(moved.counts(edge, third), false);
  });

  it('never counts with another address from DNS', () => {
    const moved = movedCaches({ ...here, followsDns: true });
    moved.formerEndpoints = new Map();
    assert.equal(moved.counts(edge, endpointOf(elsewhere)), false);
  });

  it('counts whether or not the name of a cache has a final dot', () => {
    const named = (fqdn: string) => at([fqdn], { fqdn, followsDns: true });
    assert.equal(movedCaches(named('e.test')).counts(edge, endpointOf(named('e.test.'))), true);
  });

  it('counts without an endpoint, except just after a move', () => {
    const [moved, caches] = [movedCaches(), answer(null)];
    assert.equal(moved.fitted(caches), caches);
    moved.recent.add(edge);
    assert.equal(moved.fitted(caches).size, 0);
  });

  it('gets the new name of a cache', () => {
    const [moved, old] = [movedCaches(), cacheName('old')];
    moved.newNames = new Map([[old, edge]]);
    assert.deepEqual(moved.fitted(answer(here, 'up 4', old)), answer(here));
  });
});

describe("in legacy mode, a peer's verdict", () => {
  it('stays for 10 s if the peer moves first, and its new ones never count', () => {
    const moved = movedCaches();
    let last = moved.bridged(answer(here), null, 0);
    const seen = [1000, 10_999, 11_000, 12_000].map((nowMs) => {
      last = moved.bridged(answer(elsewhere, 'down'), last, nowMs);
      return last.get(edge)?.isAvailable;
    });
    assert.deepEqual(seen, [true, true, undefined, undefined]);
  });

  it('counts for the old endpoint only while the cache is moving here', () => {
    const [moved, caches] = [movedCaches(), answer(elsewhere)];
    moved.movingFrom.set(edge, elsewhere);
    assert.equal(moved.bridged(caches, null, 0), caches);
    moved.movingFrom.clear();
    assert.equal(moved.bridged(caches, null, 0).size, 0);
  });
});
