import assert from 'node:assert/strict';
import { test } from 'node:test';
import { MONITOR_KEYS } from '../../monitor/config/monitor-keys.ts';
import { parseMonitorSettings } from '../../monitor/config/monitor-settings.ts';
import { monitorConfigSchema } from '../api/v1alpha1/monitor-config-schema.ts';
import { monitorCfg } from './monitor-files.ts';
import { groupPlan } from './testing/group-plans.ts';

const { monitor } = groupPlan();

test('a setting that a group leaves out is not in the file', () => {
  assert.doesNotMatch(
    monitorCfg(groupPlan()),
    /http_timeout_ms|group_failover_ms|statsd_address|second_opinion_ms|uplink|alertmanager_url|log_format|cache_polling_(cert|key)/,
  );
});

test('stat polls are on demand only if the group leaves statPolling out', () => {
  const keysFor = (statPolling: boolean | 'onDemand') => {
    const keys = JSON.parse(monitorCfg(groupPlan({ monitor: { ...monitor, statPolling } })));
    return [keys.stat_polling, keys.stat_polling_on_demand];
  };
  assert.deepEqual(keysFor('onDemand'), [false, true]);
  assert.deepEqual(keysFor(false), [false, undefined]);
  assert.deepEqual(keysFor(true), [true, undefined]);
});

test('a monitor knows every key that a group can set', () => {
  const all = {
    ...monitor,
    statPolling: 'onDemand' as const,
    bandwidthHistoryPolls: 10,
    statFlushIntervalMs: 20,
    statBufferIntervalMs: 0,
    httpTimeoutMs: 5000,
    groupFailoverMs: 0,
    secondOpinionMs: 0,
    uplink: 'fra-1',
    statsdAddress: 'statsd:8125',
    alertmanagerUrl: 'https://alerts.example.net',
    logFormat: 'json' as const,
  };
  const text = monitorCfg(groupPlan({ monitor: all, pollingTlsSecret: 'cache-client' }));
  assert.match(text, /"alertmanager_url": "https:\/\/alerts\.example\.net"/);
  for (const key of Object.keys(JSON.parse(text))) assert.ok(key in MONITOR_KEYS, key);
  const settings = parseMonitorSettings(text, 'traffic_monitor.cfg');
  assert.equal(settings.bandwidthHistoryPolls, 10);
  assert.equal(settings.httpTimeoutMs, 5000);
  assert.equal(settings.groupFailoverMs, 0);
  assert.equal(settings.uplink, 'fra-1');
  assert.equal(settings.secondOpinionMs, 0);
  assert.equal(settings.logFormat, 'json');
});

test('monitorConfig has no path and no key of the operator, and a monitor accepts both ends of each range', () => {
  const owned = Object.keys(JSON.parse(monitorCfg(groupPlan())));
  for (const [key, schema] of Object.entries(monitorConfigSchema.properties)) {
    const {
      minimum,
      maximum,
      enum: choices,
    } = schema as { minimum?: number; maximum?: number; enum?: string[] };
    assert.ok(key in MONITOR_KEYS && !owned.includes(key), key);
    assert.doesNotMatch(key, /_(file|dir)$/);
    for (const value of choices ?? (minimum === undefined ? ['text/csv'] : [minimum, maximum])) {
      const text = monitorCfg(groupPlan({ monitor: { ...monitor, config: { [key]: value } } }));
      assert.equal(JSON.parse(text)[key], value);
      parseMonitorSettings(text, 'traffic_monitor.cfg');
    }
  }
});
