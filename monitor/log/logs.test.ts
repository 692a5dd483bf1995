import assert from 'node:assert/strict';
import { execFile, spawn } from 'node:child_process';
import { constants, existsSync } from 'node:fs';
import { open, readdir, readFile, readlink, rename, stat, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { after, afterEach, describe, test } from 'node:test';
import { promisify } from 'node:util';
import { testFolder } from '../../common/testing/folders.ts';
import { until } from '../../common/testing/waiting.ts';
import type { LogLocation } from '../config/key-kinds.ts';
import { createLogs, type LogLocations, type LogsOptions, type MonitorLogs } from './logs.ts';

const OFF: LogLocation = { to: 'null' };
const ALL_OFF: LogLocations = { access: OFF, debug: OFF, error: OFF, event: OFF, info: OFF, warning: OFF };
const TIME_MS = 1_778_126_706_790;
const AT = '2026-05-07T04:05:06.790Z';

const dir = testFolder({ after });

const unclosed = new Set<MonitorLogs>();
afterEach(async () => {
  for (const logs of unclosed) await logs.close();
  unclosed.clear();
});

const path = (name: string): string => join(dir, name);
const file = (name: string): LogLocation => ({ to: 'file', path: path(name) });
const content = (name: string): Promise<string> => readFile(path(name), 'utf8');

/** Logs at a fixed time, and how many lines each location lost. */
function logsTo(locations: Partial<LogLocations>, options: Partial<LogsOptions> = {}) {
  const dropped = new Map<string, number>();
  const logs = createLogs(
    { ...ALL_OFF, ...locations },
    {
      now: () => TIME_MS,
      limitBytes: 1000,
      retryMs: 20,
      closeDeadlineMs: 60_000,
      onDropped: (location, lines) => dropped.set(location, (dropped.get(location) ?? 0) + lines),
      ...options,
    },
  );
  unclosed.add(logs);
  return { logs, dropped };
}

describe('the logs', () => {
  test('write a notice to the warning log if the info log is off', async () => {
    const both = logsTo({ info: file('notices'), warning: file('warnings') });
    const one = logsTo({ warning: file('warnings') });
    both.logs.notice('main', 'one');
    one.logs.notice('main', 'two');
    await Promise.all([both.logs.close(), one.logs.close()]);
    assert.equal(await content('notices'), `INFO: main: ${AT}: one\n`);
    assert.equal(await content('warnings'), `INFO: main: ${AT}: two\n`);
  });

  test('each go to their own file, in order', async () => {
    const { logs } = logsTo({
      error: file('error'),
      warning: file('warning'),
      info: file('info'),
      debug: file('debug'),
      event: file('event'),
      access: file('access'),
    });
    const log = logs.for('poll');
    log.error('e1');
    log.error('e2');
    log.warning('w');
    log.info('i');
    log.debug('d');
    logs.event('an event');
    logs.access('a request');
    await logs.close();
    assert.equal(await content('error'), `ERROR: poll: ${AT}: e1\nERROR: poll: ${AT}: e2\n`);
    assert.equal(await content('warning'), `WARNING: poll: ${AT}: w\n`);
    assert.equal(await content('info'), `INFO: poll: ${AT}: i\n`);
    assert.equal(await content('debug'), `DEBUG: poll: ${AT}: d\n`);
    assert.equal(await content('event'), 'an event\n');
    assert.equal(await content('access'), 'a request\n');
    assert.equal((await stat(path('error'))).mode & 0o777, 0o644 & ~process.umask());
  });

  test('change their format when they are reopened, unless that fails', async () => {
    const locations = { ...ALL_OFF, warning: file('formats') };
    const { logs } = logsTo({});
    const log = logs.for('poll');
    logs.reopen(locations, 'json');
    assert.throws(() => logs.reopen({ ...ALL_OFF, error: { to: 'file', path: dir } }, 'text'));
    log.warning('a\n  at b');
    logs.notice('main', 'ready');
    log.warning('too long for the buffer'.repeat(100));
    await until('the warning about the lost line', async () => (await content('formats')).includes('lost'));
    const lines = (await content('formats')).trimEnd().split('\n');
    const [stack, notice, lost] = lines.map((line) => JSON.parse(line));
    assert.deepEqual(stack, { time: AT, level: 'warning', component: 'poll', message: 'a\n  at b' });
    assert.deepEqual(notice, { time: AT, level: 'info', component: 'main', message: 'ready' });
    assert.deepEqual([lost.level, lost.component], ['warning', 'log']);
  });

  test('append to an existing file', async () => {
    await writeFile(path('kept'), 'old\n');
    const { logs } = logsTo({ event: file('kept') });
    logs.event('new');
    await logs.close();
    assert.equal(await content('kept'), 'old\nnew\n');
  });

  test('survive truncation by logrotate', async () => {
    const { logs } = logsTo({ event: file('rotated') });
    logs.event('before');
    await until('it is written', async () => (await content('rotated')) === 'before\n');
    await writeFile(path('rotated'), '');
    logs.event('after');
    await logs.close();
    assert.equal(await content('rotated'), 'after\n');
  });

  test('with the same path share one file, in order', async () => {
    const same: LogLocation = { to: 'file', path: join(dir, '.', 'sub', '..', 'shared') };
    const { logs } = logsTo({ error: file('shared'), event: same });
    for (let n = 0; n < 3; n++) {
      logs.for('a').error(`${n}`);
      logs.event(`${n}`);
    }
    await logs.close();
    assert.deepEqual(
      (await content('shared')).split('\n').map((line) => line.at(-1)),
      ['0', '0', '1', '1', '2', '2', undefined],
    );
  });

  test('that are off are reported as disabled, and ignore lines', async () => {
    const { logs } = logsTo({});
    assert.deepEqual([logs.accessEnabled, logs.eventEnabled], [false, false]);
    logs.access('x');
    logs.for('a').error('x');
    await logs.close();
  });

  test('name log and path of a file that cannot be opened', () => {
    const wanted = join(dir, 'absent', 'file');
    assert.throws(() => logsTo({ access: { to: 'file', path: wanted } }), {
      message: `cannot open ${wanted} for the access log: ENOENT: no such file or directory, open '${wanted}'`,
    });
  });

  test('refuse a named pipe without a reader instead of waiting for one', async () => {
    await promisify(execFile)('mkfifo', [path('unread')]);
    assert.throws(() => logsTo({ event: file('unread') }), /for the event log: ENXIO/);
  });

  test('go to stdout and stderr', async () => {
    const program = `
      import { createLogs } from ${JSON.stringify(new URL('./logs.ts', import.meta.url).href)};
      const off = { to: 'null' };
      const logs = createLogs(
        { access: off, debug: off, info: off, error: { to: 'stderr' }, warning: { to: 'stdout' }, event: { to: 'stdout' } },
        { onDropped: () => {}, now: () => 0 });
      logs.event('an event');
      logs.for('main').warning('w');
      logs.for('main').error('e');
      await logs.close();`;
    const { stdout, stderr } = await promisify(execFile)(process.execPath, [
      '--input-type=module',
      '-e',
      program,
    ]);
    assert.equal(stdout, 'an event\nWARNING: main: 1970-01-01T00:00:00.000Z: w\n');
    assert.equal(stderr, 'ERROR: main: 1970-01-01T00:00:00.000Z: e\n');
  });
});

describe('reopening', () => {
  test('moves every log, and existing loggers write to the new files', async () => {
    const { logs } = logsTo({ error: file('moved'), access: file('moved') });
    const log = logs.for('poll');
    log.error('old');
    await rename(path('moved'), path('moved.1'));
    logs.reopen({ ...ALL_OFF, error: file('moved'), access: file('moved') });
    log.error('new');
    logs.access('request');
    await logs.close();
    assert.equal(await content('moved.1'), `ERROR: poll: ${AT}: old\n`);
    assert.equal(await content('moved'), `ERROR: poll: ${AT}: new\nrequest\n`);
  });

  test('switches logs on and off', async () => {
    const { logs } = logsTo({ event: file('first') });
    logs.reopen({ ...ALL_OFF, access: file('second') });
    assert.deepEqual([logs.eventEnabled, logs.accessEnabled], [false, true]);
    await logs.close();
  });

  test('changes nothing if one file cannot be opened', async () => {
    const { logs } = logsTo({ event: file('stays') });
    assert.throws(
      () => logs.reopen({ ...ALL_OFF, error: file('stays.error'), event: { to: 'file', path: dir } }),
      /cannot open .* for the event log: EISDIR/,
    );
    logs.event('still here');
    await logs.close();
    assert.equal(await content('stays'), 'still here\n');
  });
});

describe('a file that accepts no more data', () => {
  const givesUp = { closeDeadlineMs: 50 };

  for (const when of ['in use', 'closing']) {
    test(`loses the newest lines beyond the limit, and logs their count when it drains while ${when}`, async () => {
      const [pipe, warnings] = [`slow ${when}`, `slow ${when}.warning`];
      await promisify(execFile)('mkfifo', [path(pipe)]);
      await using reader = await open(path(pipe), constants.O_RDONLY | constants.O_NONBLOCK);
      const { logs, dropped } = logsTo(
        { access: file(pipe), warning: file(warnings) },
        { limitBytes: 200_000 },
      );
      for (let n = 0; n < 300; n++) logs.access('x'.repeat(999));
      assert.equal(dropped.get(path(pipe)), 100);
      const closed = when === 'closing' ? logs.close() : null;

      let received = 0;
      const receive = (total: number) =>
        until(`${total} bytes have arrived`, async () => {
          const read = await reader.read(Buffer.alloc(total - received)).catch(() => null);
          received += read?.bytesRead ?? 0;
          return received === total;
        });
      await receive(2000);
      assert.equal(await content(warnings), '');
      await receive(200_000);
      await (closed ?? until('it is logged', async () => (await content(warnings)).endsWith('\n')));
      assert.equal(
        await content(warnings),
        `WARNING: log: ${AT}: lost 100 lines of the access log (${path(pipe)}): it could not be written, and too many lines waited\n`,
      );
    });
  }

  test('on a full disk keeps the lines, logs one error, and does not end the process', {
    skip: existsSync('/dev/full') ? false : 'no /dev/full here',
  }, async () => {
    const { logs, dropped } = logsTo(
      { event: { to: 'file', path: '/dev/full' }, error: file('full.error') },
      givesUp,
    );
    logs.event('one');
    logs.event('two');
    await until('it is logged', async () => (await content('full.error')).endsWith('\n'));
    const said = await content('full.error');
    assert.match(said, /^ERROR: log: .*: cannot write to the event log \(\/dev\/full\): ENOSPC.*\n$/);
    await logs.close();
    assert.equal(dropped.get('/dev/full'), 2, 'what could not be written until the end is counted');
    assert.equal(await content('full.error'), said);
  });

  test('is closed when the logs are reopened, so that its space is free once it is removed', {
    skip: existsSync('/dev/full') ? false : 'no /dev/full here',
  }, async () => {
    const { logs, dropped } = logsTo({ event: { to: 'file', path: '/dev/full' } }, givesUp);
    logs.event('one');
    logs.reopen(ALL_OFF);
    await until('its deadline has passed', () => dropped.get('/dev/full') === 1);
    await logs.close();
    const open = (await readdir('/proc/self/fd')).map((fd) =>
      readlink(`/proc/self/fd/${fd}`).catch(() => ''),
    );
    assert.ok(!(await Promise.all(open)).includes('/dev/full'));
  });

  test('whose reader is gone does not end the process', async () => {
    await promisify(execFile)('mkfifo', [path('broken')]);
    const reader = spawn('cat', [path('broken')], { stdio: 'ignore' });
    const fd = await open(path('broken'), 'w');
    const { logs } = logsTo({ event: file('broken'), error: file('broken.error') }, givesUp);
    await fd.close();
    reader.kill();
    await new Promise((resolve) => reader.once('exit', resolve));
    logs.event('lost');
    await until('it is logged', async () => (await content('broken.error')).endsWith('\n'));
    assert.match(await content('broken.error'), /cannot write to the event log \(.*broken\): EPIPE/);
    await logs.close();
  });

  test('drops and counts lines after it is closed', async () => {
    const { logs, dropped } = logsTo({ event: file('ended') });
    await logs.close();
    logs.event('late');
    assert.equal(dropped.get(path('ended')), 1);
  });
});
