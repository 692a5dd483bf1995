import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import type { Log } from '../../common/log.ts';
import { MONITOR_KEYS } from './monitor-keys.ts';
import { OPS_KEYS } from './ops-settings.ts';
import { adviceFor, logUnknownKeys, type SettingsFile } from './unknown-key.ts';

describe('for an unknown key of a settings file', () => {
  const cases: [key: string, file: SettingsFile, advice: string | null][] = [
    ['distributed_polling_enabled', 'traffic_monitor.cfg', 'use "distributed_polling" with the same value'],
    [
      'Stat_Polling_Disabled',
      'traffic_monitor.cfg',
      'use "stat_polling" with the opposite value; false turns stat polling off',
    ],
    [
      'peer_polling_protocol',
      'traffic_monitor.cfg',
      'delete it, peers are polled over any IP family that their host has; for caches use "cache_polling_protocol"',
    ],
    [
      'cache_health_polling_interval_ms',
      'traffic_monitor.cfg',
      'delete it, the parameter heartbeat.polling.interval in Traffic Ops sets this',
    ],
    ['distributedPolling', 'traffic_monitor.cfg', 'did you mean "distributed_polling"?'],
    ['distributed-polling', 'traffic_monitor.cfg', 'did you mean "distributed_polling"?'],
    ['distributed_poling', 'traffic_monitor.cfg', 'did you mean "distributed_polling"?'],
    ['http_timeout', 'traffic_monitor.cfg', 'did you mean "http_timeout_ms"?'],
    ['max_evnets', 'traffic_monitor.cfg', 'did you mean "max_events"?'],
    ['cdn_name', 'traffic_ops.cfg', 'did you mean "cdnName"?'],
    ['pasword', 'traffic_ops.cfg', 'did you mean "password"?'],
    ['httsListener', 'traffic_ops.cfg', 'did you mean "httpListener" or "httpsListener"?'],
    ['uri', 'traffic_ops.cfg', 'did you mean "url"?'],
    ['httpListener', 'traffic_monitor.cfg', '"httpListener" belongs in traffic_ops.cfg'],
    ['stat_polling', 'traffic_ops.cfg', '"stat_polling" belongs in traffic_monitor.cfg'],
    ['_comment', 'traffic_monitor.cfg', null],
    ['', 'traffic_monitor.cfg', null],
    [
      'peer_optimistic',
      'traffic_monitor.cfg',
      'delete it, "health_protocol" decides how the verdicts of peers count',
    ],
    ['peer_optimisitc_quorum_min', 'traffic_monitor.cfg', 'did you mean "peer_optimistic_quorum_min"?'],
    ['port', 'traffic_ops.cfg', null],
    ['uid', 'traffic_ops.cfg', null],
  ];
  for (const [key, file, advice] of cases) {
    test(`"${key}" of ${file} the advice is ${advice ?? 'nothing'}`, () =>
      assert.equal(adviceFor(key, file), advice));
  }

  const files: [file: SettingsFile, other: SettingsFile, keys: readonly string[]][] = [
    ['traffic_monitor.cfg', 'traffic_ops.cfg', Object.keys(MONITOR_KEYS)],
    ['traffic_ops.cfg', 'traffic_monitor.cfg', Object.keys(OPS_KEYS)],
  ];
  for (const [file, other, keys] of files) {
    test(`each key of ${file} is recognized in the style of the other file, and in the other file`, () => {
      const restyle = file === 'traffic_ops.cfg' ? withUnderscores : withCapitals;
      for (const key of keys) {
        const restyled = restyle(key);
        if (restyled !== key) assert.equal(adviceFor(restyled, file), `did you mean "${key}"?`);
        for (const typed of [key, restyled])
          assert.equal(adviceFor(typed, other), `"${key}" belongs in ${file}`);
      }
    });

    test(`each key of ${file} is recognized with any letter left out`, () => {
      for (const key of keys) {
        // Some of its typing errors are as close to httpListener.
        if (key === 'httpsListener') continue;
        for (let at = 0; at < key.length; at++) {
          const typed = key.slice(0, at) + key.slice(at + 1);
          assert.equal(adviceFor(typed, file), `did you mean "${key}"?`, typed);
        }
      }
    });
  }
});

test('an unknown key is a warning, unless it is a comment, and so are text that is not UTF-8 and a word for a log file', () => {
  const lines: string[] = [];
  const line =
    (level: string) =>
    (message: string): unknown =>
      lines.push(`${level}: ${message}`);
  const log = { error: line('error'), warning: line('warning'), info: line('info'), debug: line('debug') };
  const logs = { info: { to: 'file', path: 'syslog' }, error: { to: 'file', path: 'error.log' } } as const;
  const monitor = { unknownKeys: ['max_event', '_comment', '//', 'comment 2', ''], garbledKeys: [], logs };
  logUnknownKeys({ monitor, ops: { unknownKeys: ['port'], garbledKeys: ['password'] } }, log as Log);
  assert.deepEqual(lines, [
    'warning: "log_location_info" of traffic_monitor.cfg is "syslog", so the log goes to a file of that name in the working folder: write "stdout", "stderr", "null" (off) or a path with a slash',
    'warning: the key "max_event" of traffic_monitor.cfg is unknown and ignored: did you mean "max_events"?',
    'info: the key "_comment" of traffic_monitor.cfg is unknown and ignored',
    'info: the key "//" of traffic_monitor.cfg is unknown and ignored',
    'info: the key "comment 2" of traffic_monitor.cfg is unknown and ignored',
    'info: the key "" of traffic_monitor.cfg is unknown and ignored',
    'warning: "password" in traffic_ops.cfg is not valid UTF-8, so its value is wrong: save the file as UTF-8',
    'warning: the key "port" of traffic_ops.cfg is unknown and ignored',
  ]);
});

const withCapitals = (key: string): string =>
  key.replace(/_([a-z])/g, (_, letter: string) => letter.toUpperCase());

const withUnderscores = (key: string): string =>
  key.replace(/[A-Z]/g, (letter) => `_${letter.toLowerCase()}`);
