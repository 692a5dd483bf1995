import assert from 'node:assert/strict';
import os from 'node:os';
import { describe, test } from 'node:test';
import { settings } from '../testing/configs.ts';
import { parseMonitorSettings } from './monitor-settings.ts';
import { parseOpsSettings } from './ops-settings.ts';
import { keyNeedingRestart, shortHostname } from './settings.ts';

test('the name of a monitor is its hostname up to the first dot, unless it is overridden', () => {
  assert.equal(shortHostname(settings()), os.hostname().split('.', 1)[0]);
  assert.equal(shortHostname(settings({}, { shortHostnameOverride: 'tm-1.emea' })), 'tm-1.emea');
});

test('a monitor keeps its name, and so its peers, when its host is renamed', (t) => {
  const before = shortHostname(settings());
  t.mock.method(os, 'hostname', () => 'localhost.localdomain');
  assert.equal(shortHostname(settings()), before);
});

const parsed = (monitor: object) => ({
  monitor: parseMonitorSettings(JSON.stringify(monitor), 'traffic_monitor.cfg'),
  ops: parseOpsSettings('{}', 'traffic_ops.cfg'),
});

describe('while the monitor runs', () => {
  test('stat_polling cannot be changed, but other keys can', () => {
    assert.equal(keyNeedingRestart(parsed({}), parsed({ stat_polling: false })), 'stat_polling');
    assert.equal(keyNeedingRestart(parsed({}), parsed({ max_events: 1 })), null);
  });
});
