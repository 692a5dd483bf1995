import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeLeaseReport } from './lease-report.ts';

const decode = (annotations: Readonly<Record<string, string>>) =>
  decodeLeaseReport({ metadata: { annotations }, spec: { renewTime: 't1', holderIdentity: 'tm-a-0_now' } });

test('a Lease that was never renewed has no report', () => {
  assert.equal(decodeLeaseReport({}), null);
  assert.equal(decodeLeaseReport({ spec: { renewTime: '' } }), null);
});

test('the annotations of a Lease are the report of its monitor', () => {
  const report = decode({
    'trafficcontrol.cdn/applied-revision': '7',
    'trafficcontrol.cdn/polled-revision': '6',
    'trafficcontrol.cdn/unpolled': '{"count":2}',
    'trafficcontrol.cdn/ready': 'true',
    'trafficcontrol.cdn/not-ready-because': 'starting',
    'trafficcontrol.cdn/traffic-ops-problem': 'login refused',
    'trafficcontrol.cdn/unreachable': '["cg-a"]',
    'trafficcontrol.cdn/unreachable-holder': 'tm-a-0_now',
  });
  assert.deepEqual(report, {
    renewTime: 't1',
    appliedRevision: 7,
    polledRevision: 6,
    unpolled: 2,
    ready: true,
    notReadyReason: 'starting',
    trafficOpsProblem: 'login refused',
    unreachable: ['cg-a'],
  });
});

test('invalid annotations count as missing', () => {
  for (const value of ['', '-1', '1.5', 'null', '{', '{"count":-1}', '{"count":"2"}']) {
    const names = ['applied-revision', 'polled-revision', 'unpolled', 'ready'];
    const annotations = Object.fromEntries(names.map((name) => [`trafficcontrol.cdn/${name}`, value]));
    assert.deepEqual(decode(annotations), decode({}), value);
  }
});

test('unreachable cachegroups are unknown if the list is missing, invalid or left by another process', () => {
  const unreachable = (list: string, holder = 'tm-a-0_now') =>
    decode({ 'trafficcontrol.cdn/unreachable': list, 'trafficcontrol.cdn/unreachable-holder': holder })
      ?.unreachable;
  assert.deepEqual(unreachable('[]'), []);
  assert.equal(decode({})?.unreachable, null);
  assert.equal(unreachable('["cg-a"]', 'tm-a-0_earlier'), null);
  for (const list of ['', '[', '{}', '"cg-a"', '[1]']) assert.equal(unreachable(list), null, list);
});

test('a memory problem ends with an empty text, or with the process that had it', () => {
  const problemIn = (text: string) => decode({ 'trafficcontrol.cdn/memory': text })?.memoryProblem;
  assert.equal(problemIn('{"holder":"tm-a-0_now","problem":"full"}'), 'full');
  for (const text of ['{"holder":"tm-a-0_now","problem":""}', '{"holder":"tm-a-0_earlier","problem":"full"}'])
    assert.equal(problemIn(text), undefined, text);
});

test('a disk problem is unknown if it is missing, invalid or left by another process', () => {
  const problemIn = (text: string) => decode({ 'trafficcontrol.cdn/disk': text })?.diskProblem;
  assert.equal(problemIn('{"holder":"tm-a-0_now","problem":"full"}'), 'full');
  assert.equal(problemIn('{"holder":"tm-a-0_now","problem":""}'), '');
  for (const text of ['', '1', '{"holder":"tm-a-0_now"}', '{"holder":"tm-a-0_earlier","problem":"full"}'])
    assert.equal(problemIn(text), undefined, text);
});

const siteStatus = {
  split: 'ours',
  certificate: { expires: '2030-01-01T00:00:00.000Z', problem: null },
  others: [{ name: 'b', state: 'reachable', error: null, split: 'theirs', silent: false }],
};
const siteOf = (status: unknown, holder = 'tm-a-0_now') =>
  decode({
    'trafficcontrol.cdn/site': typeof status === 'string' ? status : JSON.stringify(status),
    'trafficcontrol.cdn/unreachable-holder': holder,
  })?.site;

test('the report on the sites counts only if the current holder has written it', () => {
  assert.deepEqual(siteOf(siteStatus), {
    expiresMs: Date.UTC(2030, 0),
    certificateProblem: null,
    others: [{ name: 'b', state: 'reachable', error: null, silent: false, disagrees: true }],
  });
  assert.equal(siteOf(siteStatus, 'tm-a-0_earlier'), undefined);
});

test('an invalid report on the sites counts as missing', () => {
  const invalid = [
    '',
    '{',
    'null',
    '[]',
    {},
    { ...siteStatus, others: [null] },
    { ...siteStatus, certificate: 1 },
  ];
  for (const status of invalid) assert.equal(siteOf(status), undefined, JSON.stringify(status));
});

test('odd values in a report on the sites do not reach the status', () => {
  const long = 'x'.repeat(100_000);
  for (const expires of ['soon', '+020000-01-01T00:00:00Z']) {
    const others = [{ ...siteStatus.others[0], state: 'new', error: long }];
    const site = siteOf({ ...siteStatus, certificate: { expires, problem: long }, others });
    assert.deepEqual([site?.expiresMs, site?.others[0]?.state], [null, 'unknown']);
    assert.ok(JSON.stringify(site).length < 1000);
  }
});
