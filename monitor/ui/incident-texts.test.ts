import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parsePeerPoll } from '../fleet/peering/parse-peer-poll.ts';
import { explain } from '../health/explain.ts';
import type { NewChange } from '../history/change.ts';
import { ChangeLog } from '../history/change-log.ts';
import { findChanges, groupIntoIncidents, NO_FILTER } from '../history/incidents.ts';
import { PEERS, PeerStates } from '../peers/peer-states.ts';
import { badStatus } from '../poll/fetch-failure.ts';
import type { FetchOutcome } from '../poll/fetch-outcome.ts';
import { incidentTexts } from './page/incident-texts.ts';

type Reason = string | Partial<NewChange>;

function incidentOf(reasons: readonly Reason[], rest: Partial<NewChange> = {}, omitted = 0) {
  const log = new ChangeLog();
  for (const [at, reason] of reasons.entries())
    log.add({
      timeMs: at,
      subject: 'cache',
      name: `n${at}`,
      cachegroup: 'paris',
      kind: 'down',
      ...(typeof reason === 'string' ? { reason } : { reason: '', ...reason }),
      ...rest,
    });
  const { incidents } = groupIntoIncidents(findChanges(log, NO_FILTER), 9, () => omitted);
  assert.equal(incidents.length, 1);
  return incidents[0] ?? assert.fail();
}

const times = (count: number, reason: string) => Array<string>(count).fill(reason);
const load = (value: number) => `REPORTED - loadavg too high (${value}.00 > 25.00)`;

/** Returns what the history gets when a poll of a peer ends like this. */
function peerError(outcome: FetchOutcome): Reason {
  let reason: Reason = '';
  const peers = new PeerStates(PEERS, ({ description, cause }) => {
    reason = { reason: description, cause: explain(cause) };
  });
  peers.apply(['tm-2'], 1000);
  for (const one of [answer('{"caches":{"a":{"isAvailable":true}}}'), outcome])
    peers.record(parsePeerPoll('tm-2', 'http://tm-2/', { endMs: 0, monotonicMs: 0, outcome: one }));
  return reason;
}
const answer = (body: string): FetchOutcome => ({ kind: 'answer', body: Buffer.from(body), contentType: '' });
const failures = [badStatus(503), badStatus(500), { class: 'refused', text: 'connection refused' } as const];

function movesOf(from: string, takers: Record<string, string>, why?: string) {
  const moves = Object.entries(takers).map(([name, to]) => {
    const reason = `from ${from} to ${to}: ${why}`;
    return { name, reason, cause: { summary: reason, move: { from, to, why } } };
  });
  return incidentOf(moves, { subject: 'cachegroup', kind: why ? 'failover' : 'failback' });
}

const cases: Record<string, readonly [ReturnType<typeof incidentOf>, string | RegExp]> = {
  'names a cause that all have once': [
    incidentOf(times(60, load(30))),
    'down: loadavg too high (30.00 > 25.00) · n0, n1, n2 and 57 more',
  ],
  'leaves out measured values that differ': [
    incidentOf([load(30), load(90)]),
    'down: loadavg too high · n0, n1',
  ],
  'does not count the groups that saw one cause as different causes': [
    incidentOf(['refused, seen by emea, amer', 'refused, seen by amer, emea', 'refused, seen by apac']),
    'down: refused · n0, n1, n2',
  ],
  'finds another cause behind the first changes': [
    incidentOf([...times(9, 'refused'), 'timeout']),
    '2 different causes · down: refused (n0, n1, n2 and 6 more) · down: timeout (n9)',
  ],
  'counts the causes that it does not list': [
    incidentOf(['a', 'b', 'c', 'd', 'e', 'e']),
    '5 different causes · down: e (n4, n5) · down: a (n0) · down: b (n1) · 2 more not listed',
  ],
  'claims no cause for dropped changes': [
    incidentOf(['a', 'a'], {}, 7),
    'down: a (n0, n1) · 7 more not listed',
  ],
  'tells groups apart whose names differ in a digit': [
    incidentOf(['from a to g1', 'from a to g2'], { subject: 'cachegroup', kind: 'failover' }),
    'failover: from a to g1 (n0) · failover: from a to g2 (n1)',
  ],
  'gives the cause of a failover to two groups once': [
    movesOf('apac', { tokyo: 'amer', sydney: 'amer', mumbai: 'emea' }, 'apac is down'),
    'apac is down: amer takes tokyo, sydney; emea takes mumbai',
  ],
  'does not blame a cachegroup that has the name of the dead group': [
    movesOf('tokyo', { tokyo: 'london', sydney: 'london' }, 'tokyo is down'),
    'group tokyo is down: london takes tokyo, sydney',
  ],
  'names the group that gets its cachegroups back': [
    movesOf('amer', { tokyo: 'apac', sydney: 'apac' }),
    'apac takes back tokyo, sydney',
  ],
  'calls only a silent peer lost': [
    incidentOf(
      failures.map((failure) => peerError({ kind: 'failure', failure })),
      { subject: 'peer' },
    ),
    /not ready: bad HTTP status: 503 \(n0\) · unusable: bad HTTP status: 500 \(n1\) · lost: connection refused/,
  ],
  'does not call a peer lost that sends garbage': [
    incidentOf([peerError(answer('<html>'))], { subject: 'peer' }),
    /^unreadable: /,
  ],
  'does not guess why an earlier release has missed a peer': [
    incidentOf(['bad HTTP status: 503'], { subject: 'peer' }),
    'unavailable: bad HTTP status: 503',
  ],
};

for (const [title, [incident, expected]] of Object.entries(cases))
  it(`an incident ${title}`, () => {
    const { what } = incidentTexts(incident);
    if (typeof expected === 'string') assert.equal(what, expected);
    else assert.match(what, expected);
  });
