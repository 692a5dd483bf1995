import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { MonitorChild, MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { tcpServer } from '../../monitor/testing/servers.ts';

describe('a start that cannot succeed prints one line and exits with 1', { concurrency: 2 }, () => {
  type Case = readonly [
    name: string,
    args: (t: TestContext, folder: MonitorFolder) => Promise<readonly string[]> | readonly string[],
    reason: RegExp,
  ];
  const both = ({ opsCfg, config }: MonitorFolder): string[] => ['--opsCfg', opsCfg, '--config', config];
  const cases: readonly Case[] = [
    ['no arguments', () => [], /The --opsCfg argument is required/],
    ['no --config', (_t, { opsCfg }) => ['--opsCfg', opsCfg], /--config/],
    ['an unknown argument', (_t, folder) => [...both(folder), '--verbose'], /--verbose/],
    [
      'a traffic_monitor.cfg that is not valid JSON',
      (_t, folder) => {
        writeFileSync(folder.config, '{"max_events":');
        return both(folder);
      },
      /traffic_monitor\.cfg/,
    ],
    [
      'a key that breaks its rule',
      (_t, folder) => {
        folder.write({ monitor: { max_events: 0 } });
        return both(folder);
      },
      /max_events/,
    ],
    [
      'a traffic_ops.cfg without a url',
      (_t, folder) => {
        folder.write({ ops: { url: '' } });
        return both(folder);
      },
      /traffic_ops\.cfg: "url" is missing or empty/,
    ],
    [
      'a traffic_ops.cfg that does not exist',
      (_t, folder) => ['--opsCfg', join(folder.path, 'gone.cfg'), '--config', folder.config],
      /gone\.cfg/,
    ],
    [
      'a port that is taken',
      async (t, folder) => {
        const taken = await tcpServer(t, () => {});
        folder.write({ ops: { httpListener: `127.0.0.1:${taken.port}` } });
        return both(folder);
      },
      /httpListener .*EADDRINUSE/,
    ],
    [
      'a log that cannot be opened',
      (_t, folder) => {
        folder.write({ monitor: { log_location_error: join(folder.path, 'gone', 'error.log') } });
        return both(folder);
      },
      /error\.log/,
    ],
  ];
  for (const [name, args, reason] of cases) {
    it(name, async (t) => {
      const folder = await MonitorFolder.create(t, null);
      const child = new MonitorChild(t, await args(t, folder));
      assert.deepEqual(await child.ended, { code: 1, signal: null });
      assert.match(child.stdout, /^Error starting service: [^\n]+\n$/);
      assert.match(child.stdout, reason);
      assert.equal(child.stderr, '');
    });
  }
});
