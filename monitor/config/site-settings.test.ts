import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { parseMonitorSettings } from './monitor-settings.ts';

const from = (object: unknown) => parseMonitorSettings(JSON.stringify(object), '/etc/traffic_monitor.cfg');

describe('the key site', () => {
  const files = { site_cert_file: '/tls.crt', site_key_file: '/tls.key', site_ca_file: '/ca.crt' };

  test('turns on distributed mode', () => {
    const { site, distributedPolling } = from({ site: 'london', ...files });
    const paths = { certFile: '/tls.crt', keyFile: '/tls.key', caFile: '/ca.crt' };
    assert.deepEqual(site, { name: 'london', listener: ':8443', failoverMs: 15_000, ...paths });
    assert.equal(distributedPolling, true);
  });

  for (const [more, message] of [
    [{ site_key_file: '' }, /"site" needs "site_key_file": /],
    [{ site_listener: '8443' }, /"site_listener" .* is "8443": must be ":port"/],
    [{ developer_caches: 'edge-1' }, /"developer_caches" cannot be used with "site"/],
  ] as const) {
    test(`is refused with ${JSON.stringify(more)}`, () =>
      assert.throws(() => from({ site: 'london', ...files, ...more }), message));
  }
});
