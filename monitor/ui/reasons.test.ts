import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { groupName } from '../../common/ids.ts';
import type { Cause, SecondOpinion } from '../health/cause.ts';
import { HEALTHY } from '../health/cause.ts';
import { explain } from '../health/explain.ts';
import { lastKnown, seenBy } from '../health/explanation.ts';
import { explainText } from '../health/parse-status-text.ts';
import { UNMEASURED } from '../health/status-text.ts';
import { withCause } from '../history/change.ts';
import { newCache } from './page/cache-rows.ts';
import { reasonOf } from './page/cache-texts.ts';
import { asIncident, incidentTexts } from './page/incident-texts.ts';
import { causeText, withPeriod } from './page/reasons.ts';
import { isSite } from './page/sites.ts';
import type { Cache, Change, MonitorGroups } from './page/types.ts';

const FETCH = 'id edge-1 url http://192.0.2.1/_astats fetch error: Get "http://192.0.2.1/_astats": ';
const REFUSED = `${FETCH}dial tcp 192.0.2.1:80: connect: connection refused; bond0: not found in polled data`;
const SERVICE_REFUSED = REFUSED.replace('error: ', 'error: health.service.url: ');
const LOAD = 'loadavg too high (30.50 > 25.00)';

const causeFirst = (status: string) => causeText(explainText(status));

/** Adds the causes that a monitor serves with these texts, unless the cache has one. */
const served = (cache: Cache): Cache => ({
  ...cache,
  cause: cache.cause ?? explainText(cache.reason),
  peerCause: cache.peerReason === null ? null : explainText(cache.peerReason),
});

describe('a status text is reworded with the cause first', () => {
  const rows: readonly [wire: string, shown: string][] = [
    ['available', 'available'],
    [LOAD, LOAD],
    [REFUSED, 'connection refused'],
    [
      `${FETCH}context deadline exceeded (Client.Timeout exceeded while awaiting headers)`,
      'timeout waiting for a response',
    ],
    [SERVICE_REFUSED, 'connection refused at health.service.url'],
    ['health.service.url: bad HTTP status: 503', 'bad HTTP status: 503 at health.service.url'],
    [`${FETCH}dial tcp: socket: too many open files`, 'too many open files'],
    [
      `${FETCH}net/http: HTTP/1.x transport connection broken: malformed HTTP response (x)`,
      'malformed HTTP response (x)',
    ],
    ['available; bond0: maximum bandwidth exceeded', 'maximum bandwidth exceeded: interface bond0'],
    ['available; bond0: not found in polled data', 'not found in polled data: interface bond0'],
  ];
  for (const [wire, shown] of rows) it(shown, () => assert.equal(causeFirst(`REPORTED - ${wire}`), shown));

  it('a cache that is out of service is never called available', () => {
    assert.equal(causeFirst('ADMIN_DOWN - available'), 'set to ADMIN_DOWN; it answers polls');
    assert.equal(causeFirst('ADMIN_DOWN - unavailable'), 'set to ADMIN_DOWN; it does not answer polls');
  });

  it('other texts stay as they are', () => {
    for (const text of ['', 'bond0: not found - really', 'down for tm-02; available for this monitor'])
      assert.equal(causeFirst(text), text);
  });
});

describe('a cause names who saw it', () => {
  const load: Cause = {
    kind: 'threshold',
    violation: { stat: 'loadavg', comparator: '<', value: 25, actual: 30.5 },
    interfaces: [],
  };
  const failed = (reason: string, second: Partial<SecondOpinion> = {}): Cause => ({
    ...{ kind: 'poll-failed', reason, interfaces: [] },
    second: { failing: ['emea'], upFrom: null, ...second },
  });
  const error = REFUSED.replace(/; bond0.*/, '');
  const rows: readonly [cause: Cause, shown: string][] = [
    [failed(error, { failing: ['apac', 'amer', 'emea'] }), 'connection refused, seen by apac, amer, emea'],
    [
      failed(error, { upFrom: groupName('amer'), answer: { by: 'amer', cause: HEALTHY } }),
      'connection refused, seen by emea; amer reaches it',
    ],
    [
      failed(error, { answer: { by: 'amer', cause: load } }),
      `${LOAD}, seen by amer; connection refused, seen by emea`,
    ],
    [
      failed(error, { wasOverloaded: true }),
      'connection refused, seen by emea; overloaded when it last answered',
    ],
    [
      failed(UNMEASURED + error),
      'no usable payload: connection refused; the service URL passes, seen by emea',
    ],
    [
      failed(error.replace('error: ', 'error: health.service.url: ')),
      'connection refused at health.service.url, seen by emea',
    ],
    [{ kind: 'overruled', by: 'tm-02', cause: load }, `${LOAD}; reported by tm-02`],
  ];
  for (const [cause, shown] of rows) it(shown, () => assert.equal(causeText(explain(cause)), shown));

  it('and then why the cache is kept', () =>
    assert.equal(
      causeText({ summary: LOAD, keptBecause: 'only 4 of 8 pass' }),
      `${LOAD}; kept available: only 4 of 8 pass`,
    ));
});

describe('the reason in a row', () => {
  const rows: readonly [changes: Partial<Cache>, shown: string][] = [
    [{ condition: 'waiting', reason: '' }, 'not polled yet'],
    [{ reason: '' }, 'reported available by another monitor'],
    [
      { isDisputed: true, own: false, reason: `REPORTED - ${LOAD}` },
      `${LOAD}; disputed: peers see it available`,
    ],
    [{ isDisputed: true }, 'disputed: a peer sees it down; available here'],
    [
      { isDisputed: true, condition: 'down', peerReason: `REPORTED - ${LOAD}; reported by tm-02` },
      `${LOAD}; reported by tm-02; disputed: available here`,
    ],
    [
      {
        isDisputed: true,
        upFrom: 'amer',
        cause: seenBy(['emea'], 'connection refused', { by: 'amer', problem: null }),
      },
      'connection refused, seen by emea; disputed: amer reaches it',
    ],
    [
      {
        downFamily: 'ipv6',
        familyFailure: { timeMs: 0, isLonger: false, error: REFUSED, shortError: causeFirst(REFUSED) },
      },
      'connection refused over IPv6; available over IPv4',
    ],
  ];
  const healthy = {
    condition: 'available',
    status: 'REPORTED',
    own: true,
    reason: 'REPORTED - available',
  } as const;
  for (const [changes, shown] of rows)
    it(shown, () => assert.equal(reasonOf(served({ ...newCache('edge-1'), ...healthy, ...changes })), shown));
});

describe('an incident', () => {
  const change = (changes: Partial<Change>): Change =>
    withCause({
      timeMs: 0,
      subject: 'cache',
      name: 'a',
      cachegroup: 'paris',
      kind: 'down',
      incident: '1',
      reason: `REPORTED - ${LOAD}`,
      ...changes,
    });
  const rows: readonly [changes: Partial<Change>, shown: string][] = [
    [{ seenBy: 'amer-0' }, `down: ${LOAD}`],
    [{ kind: 'up', reason: 'REPORTED - available' }, 'up'],
    [{ kind: 'up', reason: 'a peer sees it available' }, 'up: a peer sees it available'],
    [{ kind: 'up', cause: seenBy(['amer', 'emea'], 'gone') }, 'up despite gone, seen by amer, emea'],
    [
      { kind: 'disputed', reason: 'down for this monitor', seenBy: 'tm-2' },
      'disputed: down for tm-2, seen by tm-2',
    ],
    [{ subject: 'group', kind: 'up', reason: 'Distributed peer group is reachable' }, 'reachable'],
    [{ subject: 'peer', kind: 'up', reason: 'Peer is reachable', seenBy: 'tm-2' }, 'reachable, seen by tm-2'],
    [
      { subject: 'peer', cause: { summary: 'connection refused', loss: 'silent' }, seenBy: 'tm-2' },
      'lost: connection refused, seen by tm-2',
    ],
    [
      { subject: 'traffic-ops', kind: 'up', reason: 'down for 2 min' },
      'working again, after being down for 2 min',
    ],
    [{ subject: 'traffic-ops', reason: 'Invalid password.' }, 'failing: Invalid password.'],
    [{ subject: 'snapshot', kind: 'held', reason: 'it lacks 35 caches' }, 'held back: it lacks 35 caches'],
  ];
  for (const [changes, shown] of rows)
    it(shown, () => assert.equal(incidentTexts(asIncident(change(changes))).what, shown));

  it('calls a site a site', () => {
    const groups = [
      { name: 'london', own: true },
      { name: 'tokyo', site: true },
    ];
    const document = { groups, site: { name: 'london' } } as unknown as MonitorGroups;
    const where = (name: string) =>
      incidentTexts(asIncident(change({ subject: 'group', name })), (group) => isSite(document, group)).where;
    assert.deepEqual(['london', 'tokyo', 'emea'].map(where), ['site', 'site', 'group']);
  });

  it('of several caches has the cause before the names, and claims it only for those it knows', () => {
    const first = ['a', 'b', 'c'].map((name) => change({ name }));
    const what = (count: number) => incidentTexts({ ...asIncident(change({})), count, first }).what;
    assert.equal(what(3), `down: ${LOAD} · a, b, c`);
    assert.equal(what(60), `down: ${LOAD} (a, b, c) · 57 more not listed`);
  });
});

it('a state that nobody can confirm is called the last known one, once', () => {
  const cache = { ...newCache('edge'), condition: 'available', isUnconfirmed: true } as const;
  assert.equal(reasonOf(served({ ...cache, reason: 'REPORTED - available' })), 'last known state: available');
  assert.equal(
    reasonOf(
      served({
        ...cache,
        reason: 'REPORTED - available',
        cause: lastKnown({ summary: 'available' }, ['amer']),
      }),
    ),
    'the cache does not answer, seen by amer; last known state: available',
  );
});

it('a notice ends with one period', () =>
  assert.deepEqual(['timeout', 'Invalid password.'].map(withPeriod), ['timeout.', 'Invalid password.']));
