import assert from 'node:assert/strict';
import { it } from 'node:test';
import { parsePeerPoll } from '../fleet/peering/parse-peer-poll.ts';
import type { NewChange } from '../history/change.ts';
import { ChangeLog } from '../history/change-log.ts';
import { findChanges, groupIntoIncidents, NO_FILTER } from '../history/incidents.ts';
import { badStatus } from '../poll/fetch-failure.ts';
import type { FetchOutcome } from '../poll/fetch-outcome.ts';
import { incidentTexts } from './page/incident-texts.ts';

function incidentOf(reasons: readonly string[], rest: Partial<NewChange> = {}, omitted = 0) {
  const log = new ChangeLog();
  for (const [at, reason] of reasons.entries())
    log.add({
      timeMs: at,
      subject: 'cache',
      name: `n${at}`,
      cachegroup: 'paris',
      kind: 'down',
      reason,
      ...rest,
    });
  const { incidents } = groupIntoIncidents(findChanges(log, NO_FILTER), 9, () => omitted);
  assert.equal(incidents.length, 1);
  return incidents[0] ?? assert.fail();
}

const times = (count: number, reason: string) => Array<string>(count).fill(reason);
const load = (value: number) => `REPORTED - loadavg too high (${value}.00 > 25.00)`;

function peerError(outcome: FetchOutcome) {
  const polled = parsePeerPoll('tm-2', 'http://tm-2/', { endMs: 0, monotonicMs: 0, outcome }).outcome;
  return polled.kind === 'error' ? polled.reason : assert.fail();
}
const [starting, broken] = [503, 500].map((status) =>
  peerError({ kind: 'failure', failure: badStatus(status) }),
);
const garbage = peerError({ kind: 'answer', body: Buffer.from('<html>') } as FetchOutcome);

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
    '2 different causes · failover: from a to g1 (n0) · failover: from a to g2 (n1)',
  ],
  'calls only a silent peer lost': [
    incidentOf([starting ?? '', broken ?? '', 'connection refused'], { subject: 'peer' }),
    /not ready: bad HTTP status: 503 \(n0\) · unusable: bad HTTP status: 500 \(n1\) · lost: connection refused/,
  ],
  'does not call a peer lost that sends garbage': [incidentOf([garbage], { subject: 'peer' }), /^unusable: /],
};

for (const [title, [incident, expected]] of Object.entries(cases))
  it(`an incident ${title}`, () => {
    const { what } = incidentTexts(incident);
    if (typeof expected === 'string') assert.equal(what, expected);
    else assert.match(what, expected);
  });
