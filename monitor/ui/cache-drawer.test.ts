import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { listVerdicts } from './page/cache-drawer.ts';
import type { CacheDetail } from './types.ts';

const own = {
  isAvailable: false,
  ipv4Available: false,
  ipv6Available: false,
  reason: 'REPORTED - gone',
  poller: 'health',
  timeMs: 1,
  from: null,
  receivedMs: null,
};

const cache = (changes: Partial<CacheDetail> = {}): CacheDetail =>
  ({ name: 'edge-1', isAvailable: true, own, ...changes }) as CacheDetail;

const up = { value: true, ipv4Available: true, ipv6Available: false };
const verdicts = (opinions: ReturnType<typeof listVerdicts>) =>
  opinions.map(({ who, isAvailable }) => [who, isAvailable]);

describe('opinions on a cache', () => {
  it('are what routers get, what this monitor sees, then peers and groups by name', () => {
    const opinions = listVerdicts(cache(), [
      { kind: 'peer', states: { peers: { 'tm-3': { 'edge-1': [up] }, 'tm-2': { 'edge-2': [up] } } } },
      { kind: 'group', states: { peers: { apac: { 'edge-1': [up] } } } },
    ]);
    assert.deepEqual(verdicts(opinions), [
      ['Reported to routers', true],
      ['This monitor', false],
      ['peer tm-2', null],
      ['peer tm-3', true],
      ['group apac', true],
    ]);
  });

  it('work for a cache whose name every object has as a member', () => {
    for (const name of ['constructor', '__proto__']) {
      const peers = JSON.parse(`{"tm-2":{},"tm-3":{"${name}":[${JSON.stringify(up)}]}}`);
      const opinions = listVerdicts(cache({ name }), [{ kind: 'peer', states: { peers } }]);
      assert.deepEqual(verdicts(opinions).slice(2), [
        ['peer tm-2', null],
        ['peer tm-3', true],
      ]);
    }
  });

  it('name the monitor whose verdict this one passes on', () => {
    const opinions = listVerdicts(cache({ own: { ...own, from: 'apac-0' } }), []);
    assert.equal(opinions[1]?.who, 'This monitor, as reported by apac-0');
  });

  it('are all null if nobody has polled it', () => {
    assert.deepEqual(verdicts(listVerdicts(cache({ isAvailable: null, own: null }), [])), [
      ['Reported to routers', null],
      ['This monitor', null],
    ]);
  });
});
