import assert from 'node:assert/strict';
import { test } from 'node:test';
import { decodeLeaseReport } from './lease-report.ts';

const decode = (annotations: Readonly<Record<string, string>>) =>
  decodeLeaseReport({ metadata: { annotations }, spec: { renewTime: 't1' } });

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
  });
  assert.deepEqual(report, {
    renewTime: 't1',
    appliedRevision: 7,
    polledRevision: 6,
    unpolled: 2,
    ready: true,
    notReadyReason: 'starting',
    trafficOpsProblem: 'login refused',
  });
});

test('invalid annotations count as missing', () => {
  for (const value of ['', '-1', '1.5', 'null', '{', '{"count":-1}', '{"count":"2"}']) {
    const names = ['applied-revision', 'polled-revision', 'unpolled', 'ready'];
    const annotations = Object.fromEntries(names.map((name) => [`trafficcontrol.cdn/${name}`, value]));
    assert.deepEqual(decode(annotations), decode({}), value);
  }
});
