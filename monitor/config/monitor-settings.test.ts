import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { parseMonitorSettings } from './monitor-settings.ts';
import { SettingsError } from './read-keys.ts';

const FILE = '/etc/traffic_monitor.cfg';
const parse = (text: string) => parseMonitorSettings(text, FILE);
const from = (object: unknown) => parse(JSON.stringify(object));

const refusal = (text: string): string => {
  try {
    parse(text);
  } catch (error) {
    assert.ok(error instanceof SettingsError);
    return error.message;
  }
  return assert.fail(`not refused: ${text}`);
};

describe('traffic_monitor.cfg', () => {
  test('without a key has the defaults of the Go monitor', () => {
    assert.deepEqual(parse('{}'), {
      bandwidthHistoryPolls: 0,
      cachePollingCaFile: null,
      cachePollingCertFile: null,
      cachePollingKeyFile: null,
      cachePollingSecretsDir: null,
      cachePollingProtocol: 'both',
      statesPollingProtocol: false,
      crConfigBackupFile: '/opt/traffic_monitor/crconfig.backup',
      tmConfigBackupFile: '/opt/traffic_monitor/tmconfig.backup',
      crConfigHistoryCount: 100,
      assignmentConfigMap: null,
      memberHostName: null,
      assignmentFile: null,
      developerCaches: [],
      developerMonitor: null,
      distributedPolling: false,
      groupFailoverMs: 60_000,
      handoverTimeoutMs: 60_000,
      statPolling: true,
      statPollingOnDemand: false,
      healthFlushIntervalMs: 200,
      statFlushIntervalMs: 200,
      statBufferIntervalMs: 0,
      httpPollingFormat: 'text/json',
      httpTimeoutMs: 2000,
      logs: {
        access: { to: 'null' },
        debug: { to: 'null' },
        error: { to: 'stderr' },
        event: { to: 'stdout' },
        info: { to: 'null' },
        warning: { to: 'stdout' },
      },
      maxEvents: 200,
      monitorConfigPollingIntervalMs: 5000,
      peerOptimisticQuorumMin: 0,
      secondOpinionMs: 1000,
      uplink: null,
      serveReadTimeoutMs: 10_000,
      serveWriteTimeoutMs: 10_000,
      serviceAccountDir: '/var/run/secrets/kubernetes.io/serviceaccount',
      shortHostnameOverride: '',
      site: null,
      snapshotSeedDir: null,
      snapshotShrinkHoldMs: 300_000,
      staticFileDir: null,
      trafficOpsDiskRetryMax: 2,
      trafficOpsMaxBytes: 134_217_728,
      trafficOpsMinRetryIntervalMs: 100,
      trafficOpsMaxRetryIntervalMs: 60_000,
      maxBodyBytes: 16_777_216,
      healthProtocol: 'optimistic',
      logFormat: 'text',
      drainMs: 5000,
      leaseDurationMs: 10_000,
      metricsPerCache: false,
      alertmanagerUrl: null,
      statsdAddress: null,
      statsdIntervalMs: 10_000,
      statsdMdmAccount: '*',
      statsdMdmNamespace: '*',
      statsdMdmSocket: null,
      unknownKeys: [],
      garbledKeys: [],
    });
  });

  test('turns on distributed mode if there is an assignment, with or without statistics', () => {
    assert.equal(from({ assignment_file: '/etc/assignment.json' }).distributedPolling, true);
    assert.equal(from({ distributed_polling: true }).statPolling, true);
  });

  test('sets every key that it names', () => {
    const settings = from({
      bandwidth_history_polls: 3,
      cache_polling_ca_file: '/ca.pem',
      cache_polling_cert_file: '/cert.pem',
      cache_polling_key_file: '/key.pem',
      cache_polling_secrets_dir: '/secrets',
      cache_polling_protocol: 'IPv6Only',
      crconfig_backup_file: '/a',
      tmconfig_backup_file: '/b',
      crconfig_history_count: 1,
      assignment_config_map: 'emea',
      member_host_name: '{member}.{group}.test',
      assignment_file: '/etc/assignment.json',
      distributed_polling: true,
      group_failover_ms: 16,
      uplink: 'fra-1',
      handover_timeout_ms: 17,
      stat_polling: false,
      stat_polling_on_demand: true,
      health_flush_interval_ms: 2,
      stat_flush_interval_ms: 3,
      stat_buffer_interval_ms: 4,
      http_polling_format: 'text/csv',
      http_timeout_ms: 5,
      log_location_access: '/var/log/access.log',
      log_location_debug: 'stderr',
      log_location_error: 'stdout',
      log_location_event: 'null',
      log_location_info: 'stdout',
      log_location_warning: '',
      max_events: 6,
      monitor_config_polling_interval_ms: 7,
      peer_optimistic_quorum_min: -8,
      second_opinion_ms: 20,
      serve_read_timeout_ms: 9,
      serve_write_timeout_ms: 10,
      service_account_dir: '/account',
      short_hostname_override: 'tm-1',
      snapshot_seed_dir: '/seed',
      snapshot_shrink_hold_ms: 18,
      static_file_dir: '/page',
      traffic_ops_disk_retry_max: 11,
      traffic_ops_min_retry_interval_ms: 12,
      traffic_ops_max_retry_interval_ms: 13,
      max_body_bytes: 14,
      traffic_ops_max_bytes: 99,
      health_protocol: 'Pessimistic',
      log_format: 'JSON',
      developer_caches: '',
      developer_monitor: '',
      drain_ms: 15,
      lease_duration_ms: 19_000,
      metrics_per_cache: true,
      alertmanager_url: 'https://alerts.test/am/#/alerts',
      statsd_address: 'statsd.test:16',
      statsd_interval_ms: 170,
      statsd_mdm_account: 'account',
      statsd_mdm_namespace: 'namespace',
      statsd_mdm_socket: '/mdm.socket',
    });
    assert.deepEqual(settings, {
      bandwidthHistoryPolls: 3,
      cachePollingCaFile: '/ca.pem',
      cachePollingCertFile: '/cert.pem',
      cachePollingKeyFile: '/key.pem',
      cachePollingSecretsDir: '/secrets',
      cachePollingProtocol: 'ipv6only',
      statesPollingProtocol: true,
      crConfigBackupFile: '/a',
      tmConfigBackupFile: '/b',
      crConfigHistoryCount: 1,
      assignmentConfigMap: 'emea',
      memberHostName: '{member}.{group}.test',
      assignmentFile: '/etc/assignment.json',
      developerCaches: [],
      developerMonitor: null,
      distributedPolling: true,
      groupFailoverMs: 16,
      handoverTimeoutMs: 17,
      statPolling: false,
      statPollingOnDemand: true,
      healthFlushIntervalMs: 2,
      statFlushIntervalMs: 3,
      statBufferIntervalMs: 4,
      httpPollingFormat: 'text/csv',
      httpTimeoutMs: 5,
      logs: {
        access: { to: 'file', path: '/var/log/access.log' },
        debug: { to: 'stderr' },
        error: { to: 'stdout' },
        event: { to: 'null' },
        info: { to: 'stdout' },
        warning: { to: 'null' },
      },
      maxEvents: 6,
      monitorConfigPollingIntervalMs: 7,
      peerOptimisticQuorumMin: -8,
      secondOpinionMs: 20,
      uplink: 'fra-1',
      serveReadTimeoutMs: 9,
      serveWriteTimeoutMs: 10,
      serviceAccountDir: '/account',
      shortHostnameOverride: 'tm-1',
      site: null,
      snapshotSeedDir: '/seed',
      snapshotShrinkHoldMs: 18,
      staticFileDir: '/page',
      trafficOpsDiskRetryMax: 11,
      trafficOpsMaxBytes: 99,
      trafficOpsMinRetryIntervalMs: 12,
      trafficOpsMaxRetryIntervalMs: 13,
      maxBodyBytes: 14,
      healthProtocol: 'pessimistic',
      logFormat: 'json',
      drainMs: 15,
      leaseDurationMs: 19_000,
      metricsPerCache: true,
      alertmanagerUrl: 'https://alerts.test/am',
      statsdAddress: { host: 'statsd.test', port: 16 },
      statsdIntervalMs: 170,
      statsdMdmAccount: 'account',
      statsdMdmNamespace: 'namespace',
      statsdMdmSocket: '/mdm.socket',
      unknownKeys: [],
      garbledKeys: [],
    });
  });

  test('may choose the caches of a developer, which turns on distributed mode', () => {
    const { developerCaches, developerMonitor, distributedPolling } = from({
      developer_caches: 'edge-1, edge-2',
      developer_monitor: 'tm.test:21',
    });
    assert.deepEqual(developerCaches, ['edge-1', 'edge-2']);
    assert.deepEqual(developerMonitor, { host: 'tm.test', port: 21 });
    assert.equal(distributedPolling, true);
    for (const value of ['["edge-1"]', '" , "'])
      assert.match(
        refusal(`{"developer_caches": ${value}}`),
        /must be empty, or names in one string, e\.g\. "edge-1, edge-2"/,
      );
  });

  test('may not name the monitor of a developer without caches: it would poll the whole CDN', () => {
    for (const caches of ['', '"developer_caches": "", '])
      assert.match(
        refusal(`{${caches}"developer_monitor": "localhost:9080"}`),
        /"developer_monitor" needs "developer_caches"/,
      );
  });

  test('may not have both an assignment document and caches of a developer', () => {
    for (const key of ['assignment_file', 'assignment_config_map'])
      assert.match(
        refusal(`{"developer_caches": "edge-1", "${key}": "x"}`),
        /"developer_caches" cannot be used with "assignment_file" or "assignment_config_map": remove one of them/,
      );
  });

  test('may spell its keys in any case; of repeated ones the last wins', () => {
    assert.equal(parse('{"max_events": 1, "Max_Events": 2}').maxEvents, 2);
    assert.equal(parse('{"max_events": 1, "MAX_EVENTS": 2, "max_events": 3}').maxEvents, 3);
  });

  test('may have unknown keys, which are reported', () => {
    assert.deepEqual(from({ Foo: 1, max_event: 2, __proto: [], drain_ms: 1 }).unknownKeys, [
      'Foo',
      'max_event',
      '__proto',
    ]);
  });

  test('cannot be changed once read', () => {
    const settings = parse('{}');
    const parts = [settings, settings.logs, settings.logs.access, settings.unknownKeys];
    assert.ok(parts.every((part) => Object.isFrozen(part)));
  });

  test('uses the built-in web UI for an empty static_file_dir', () => {
    assert.equal(from({ static_file_dir: '' }).staticFileDir, null);
  });

  test('sends * to mdm for an empty account or namespace', () => {
    for (const value of ['', null]) {
      const settings = from({ statsd_mdm_account: value, statsd_mdm_namespace: value });
      assert.deepEqual([settings.statsdMdmAccount, settings.statsdMdmNamespace], ['*', '*']);
    }
  });

  // The config file of the Go monitor's package has it, so it does not mean that a user chose it.
  test('uses the built-in web UI for the directory of the Go monitor', () => {
    assert.equal(from({ static_file_dir: '/opt/traffic_monitor/static/' }).staticFileDir, null);
    assert.equal(
      from({ static_file_dir: '/opt/traffic_monitor/static/ours' }).staticFileDir,
      '/opt/traffic_monitor/static/ours',
    );
  });
});

describe('null in traffic_monitor.cfg', () => {
  test('keeps the default of a *_ms key', () => {
    assert.equal(from({ http_timeout_ms: null }).httpTimeoutMs, 2000);
    assert.equal(parse('{"http_timeout_ms": 1, "HTTP_TIMEOUT_MS": null}').httpTimeoutMs, 2000);
  });
  test('keeps the value of another number or boolean', () => {
    const settings = from({ max_events: null, stat_polling: null });
    assert.deepEqual([settings.maxEvents, settings.statPolling], [200, true]);
    assert.equal(parse('{"max_events": 1, "MAX_EVENTS": null}').maxEvents, 1);
  });
  test('empties a string, so it switches a log off', () => {
    const settings = from({ crconfig_backup_file: null, log_location_error: null, static_file_dir: null });
    assert.deepEqual(
      [settings.crConfigBackupFile, settings.logs.error, settings.staticFileDir],
      ['', { to: 'null' }, null],
    );
  });
});

test('a log location ignores letter case and blanks, unless it is a path', () => {
  const locations = ['STDOUT', ' stdout ', 'StdErr', 'NULL', ' ', './STDOUT'].map(
    (location) => from({ log_location_info: location }).logs.info,
  );
  assert.deepEqual(locations, [
    ...['stdout', 'stdout', 'stderr', 'null', 'null'].map((to) => ({ to })),
    { to: 'file', path: './STDOUT' },
  ]);
});

describe('traffic_monitor.cfg is refused', () => {
  const whole = 'must be a whole number, 1 or more and at most 2147483647';
  const cases: [why: string, key: string, value: unknown, says: string][] = [
    ['no event could be kept (D6)', 'max_events', 0, `"max_events" (line 1) is 0: ${whole}`],
    ['one name for all members', 'member_host_name', '{group}.test', 'a host name that contains {member}'],
    ['an unknown placeholder', 'member_host_name', '{member}.{site}', 'may contain {group}'],
    ['negative', 'max_events', -1, `"max_events" (line 1) is -1: ${whole}`],
    ['a fraction', 'max_events', 1.5, `"max_events" (line 1) is 1.5: ${whole}`],
    ['a string for a number', 'max_events', '5', `is "5": ${whole}; write it without quotes`],
    [
      'a string for a boolean',
      'stat_polling',
      'true',
      'is "true": must be true or false; write it without quotes',
    ],
    ['zeros before a number', 'max_events', '007', `is "007": ${whole}; correct the file`],
    ['a word for a number', 'max_events', 'many', `is "many": ${whole}; correct the file`],
    ['beyond any array', 'max_events', 2 ** 31, `is 2147483648: ${whole}`],
    ['no snapshot could be kept (D6)', 'crconfig_history_count', 0, `is 0: ${whole}`],
    ['no pause between flushes (D6)', 'health_flush_interval_ms', 0, `is 0: ${whole}`],
    ['no pause between polls (D6)', 'monitor_config_polling_interval_ms', 0, `is 0: ${whole}`],
    ['no time for a peer', 'http_timeout_ms', 0, `is 0: ${whole}`],
    ['no byte for a body', 'max_body_bytes', 0, `is 0: ${whole}`],
    ['longer than a timer', 'drain_ms', 2 ** 31, 'must be a whole number, 0 or more and at most 2147483647'],
    ['a fraction of a quorum', 'peer_optimistic_quorum_min', 0.5, 'must be a whole number, -2147483648 to'],
    ['a number for a boolean', 'stat_polling', 1, '"stat_polling" (line 1) is 1: must be true or false'],
    ['a number for a string', 'crconfig_backup_file', 1, 'is 1: must be a string in double quotes'],
    [
      'an object for a log',
      'log_location_info',
      {},
      'is {}: must be "stdout", "stderr", "null" (or empty: off)',
    ],
    [
      'an unknown protocol',
      'cache_polling_protocol',
      'ipv5',
      'parsed invalid PollingProtocol: ipv5; must be "both"',
    ],
    [
      'a protocol of two lines',
      'cache_polling_protocol',
      'a\nb',
      'parsed invalid PollingProtocol: a\\nb; must',
    ],
    ['null for a protocol', 'cache_polling_protocol', null, 'parsed invalid PollingProtocol: null'],
  ];
  for (const [why, key, value, says] of cases) {
    test(`${key} ${JSON.stringify(value)}: ${why}`, () => {
      const message = refusal(JSON.stringify({ [key]: value }));
      assert.ok(message.startsWith(`${FILE}: "${key}" (line 1)`), message);
      assert.ok(message.includes(says), message);
    });
  }

  test('with all problems in one message, each with its line', () => {
    assert.equal(
      refusal('{\n "max_events": 0,\n "Drain_ms": "soon"\n}'),
      `${FILE}: "max_events" (line 2) is 0: ${whole}; ` +
        '"Drain_ms" (line 3) is "soon": must be a whole number, 0 or more and at most 2147483647; ' +
        'correct the file',
    );
  });

  test('if it is not JSON, with line and column', () => {
    assert.ok(
      refusal('{\n "max_events": 5,\n}').startsWith(
        `${FILE}: line 3, column 1: not valid JSON: the comma before this "}" must be deleted`,
      ),
    );
  });
});
