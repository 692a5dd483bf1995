import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { seenBy } from '../health/explanation.ts';
import { listVerdicts } from './page/cache-verdicts.ts';
import type { CacheDetail, MonitorGroups, PeerStates } from './page/types.ts';

const own = {
  isAvailable: false,
  ipv4Available: false,
  ipv6Available: false,
  reason: 'REPORTED - gone',
  cause: { summary: 'gone' },
  poller: 'health',
  timeMs: 1,
  from: null,
  receivedMs: null,
} as const;

const cache = (changes: Partial<CacheDetail> = {}): CacheDetail =>
  ({
    name: 'edge-1',
    cachegroup: 'paris',
    keptBy: null,
    isAvailable: true,
    own,
    pollerVerdicts: [],
    peers: [],
    ...changes,
  }) as CacheDetail;

const up = { value: true, ipv4Available: true, ipv6Available: false };
const groups = {
  groups: [
    { name: 'amer', reachable: true, cachegroups: ['paris'], members: [{ name: 'amer-0' }] },
    { name: 'apac', reachable: false, cachegroups: [], members: [] },
    { name: 'emea', reachable: true, cachegroups: [], members: [] },
  ],
} as unknown as MonitorGroups;

type Verdicts = PeerStates['peers'];

const lines = (detail: CacheDetail, peers: Verdicts = {}, others: Verdicts = {}) =>
  listVerdicts(detail, { peers: { peers }, groups: { peers: others } }, groups).map(
    ({ who, isAvailable, remark }) => `${who}: ${isAvailable} ${remark}`.trim(),
  );

describe('the verdicts on a cache', () => {
  it('are what routers get, what this monitor sees, then peers and groups by name', () => {
    const peers = { 'tm-3': { 'edge-1': [up] }, 'tm-2': { 'edge-2': [up] } };
    assert.deepEqual(
      lines(cache(), peers, { emea: {}, apac: { 'edge-1': [up] }, amer: { 'edge-1': [up] } }),
      [
        'Reported to routers: true',
        'This monitor: false gone',
        'peer tm-2: null',
        'peer tm-3: true IPv4',
        'group amer: true IPv4',
        'group apac: null its monitors are unreachable',
        'group emea: null does not poll it',
      ],
    );
  });

  it('have every group and monitor that the cause names', () => {
    const named = (failing: readonly string[], by?: string) =>
      lines(
        cache({
          own: { ...own, cause: seenBy(failing, 'gone', by === undefined ? by : { by, problem: null }) },
        }),
        {},
        { amer: { 'edge-1': [up] }, emea: {} },
      ).slice(2);
    assert.deepEqual(named(['amer', 'emea']), ['group amer: false gone', 'group emea: false gone']);
    assert.deepEqual(named(['amer'], 'emea'), ['group amer: false gone', 'group emea: true reaches it']);
    assert.ok(named(['amer-0'], 'amer-1').includes('monitor amer-0: false gone'));
  });

  it('leave out the last verdict of a lost peer', () => {
    const lost = {
      name: 'tm-2',
      isAvailable: null,
      ipv4Available: null,
      ipv6Available: null,
      reason: 'refused',
    };
    assert.equal(
      lines(cache({ peers: [lost] }), { 'tm-2': { 'edge-1': [up] } })[2],
      'peer tm-2: null refused',
    );
  });

  it('work for a cache whose name every object has as a member', () => {
    for (const name of ['constructor', '__proto__']) {
      const peers = JSON.parse(`{"tm-2":{},"tm-3":{"${name}":[${JSON.stringify(up)}]}}`);
      assert.deepEqual(lines(cache({ name }), peers).slice(2), ['peer tm-2: null', 'peer tm-3: true IPv4']);
    }
  });

  it('name the monitor whose verdict this one passes on', () => {
    assert.equal(
      lines(cache({ own: { ...own, from: 'apac-0' } }))[1],
      'This monitor, as reported by apac-0: false gone',
    );
  });

  it('are all null if nobody has polled it', () => {
    assert.deepEqual(lines(cache({ isAvailable: null, own: null })), [
      'Reported to routers: null',
      'This monitor: null',
    ]);
  });
});
