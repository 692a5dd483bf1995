import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildFeedOptions } from './feed-settings.ts';
import { parseMonitorSettings } from './monitor-settings.ts';
import { parseOpsSettings } from './ops-settings.ts';

/** The monitor name with which Traffic Ops is asked for the CDN; empty: it is not asked. */
function askedFor(keys: Readonly<Record<string, string>>, ops: Readonly<Record<string, string>>): string {
  const monitor = parseMonitorSettings(
    JSON.stringify({ short_hostname_override: 'tm-emea-0', ...keys }),
    'traffic_monitor.cfg',
  );
  const settings = { monitor, ops: parseOpsSettings(JSON.stringify(ops), 'traffic_ops.cfg') };
  const rest = { userAgent: 'tm', log: { error() {}, warning() {}, info() {}, debug() {} } };
  return buildFeedOptions(settings, { ...rest, onSnapshot: () => {} }).monitorName;
}

test('a pod of the operator does not look for its server record, because it may have none', () => {
  assert.equal(askedFor({ assignment_config_map: 'tm-emea' }, { cdnName: 'cdn1' }), '');
});

test("a developer's monitor does not look for its server record, if it knows its CDN", () => {
  assert.equal(askedFor({ developer_caches: 'edge-1' }, { cdnName: 'cdn1' }), '');
});

test('any other monitor looks for its server record, so that a wrong cdnName is noticed', () => {
  assert.equal(askedFor({}, { cdnName: 'cdn1' }), 'tm-emea-0');
  assert.equal(askedFor({ assignment_config_map: 'tm-emea' }, {}), 'tm-emea-0');
});
