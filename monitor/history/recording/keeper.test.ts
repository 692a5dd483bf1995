import assert from 'node:assert/strict';
import { existsSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import type { RequestListener } from 'node:http';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { text as textOf } from 'node:stream/consumers';
import { describe, it, type TestContext } from 'node:test';
import { gzipSync } from 'node:zlib';
import { cachegroupName, groupName, monitorName } from '../../../common/ids.ts';
import { recordingLog } from '../../../common/kube/testing/harness.ts';
import { testFolder } from '../../../common/testing/folders.ts';
import { linksOf } from '../../testing/links.ts';
import { httpServer } from '../../testing/servers.ts';
import { START_MS, started, veteran, watcher } from '../testing/monitor.ts';
import { HistoryKeeper } from './keeper.ts';

const OUTAGE = ['100 down', '130 up'];

function backupIn(t: TestContext): string {
  const folder = testFolder(t);
  return join(folder, 'backup');
}

/** The first of the other monitors is in the same group. Each further one has a group of its own. */
async function keeperOf(
  t: TestContext,
  tm: ReturnType<typeof watcher>,
  backupFile: string,
  others: readonly RequestListener[] = [],
) {
  const [asked, missing]: [string[], string[]] = [[], []];
  const groups = await Promise.all(
    others.map(async (answer, at) => {
      const { port } = await httpServer(t, (request, response) => {
        const [route, range = ''] = String(request.url).split('&missing=');
        asked.push(`${at} ${route}`);
        missing.push(range);
        answer(request, response);
      });
      const member = { name: monitorName(`tm-${at}`), host: '127.0.0.1', port, self: false, live: true };
      return {
        ...{ name: groupName(`group-${at}`), own: at === 0, reachable: true, ageMs: 0 },
        ...{
          members: [{ ...member, lastSeenMs: 0 }],
          cachegroups: [cachegroupName(`cg-${at}`)],
          unreachableCachegroups: [],
        },
      };
    }),
  );
  const log = recordingLog();
  const writes: (string | null)[] = [];
  const cpu = { isShort: false };
  const keeper = new HistoryKeeper({
    ...{ history: tm.history, caches: tm.combined, links: linksOf(t), log, now: tm.nowMs },
    ...{ cdn: () => 'cdn', self: () => 'new', backupFile: () => backupFile },
    groups: () => ({ failovers: [], groups: [...groups.slice(1), ...groups.slice(0, 1)] }),
    isTrafficOpsReachable: () => true,
    isShortOfCpu: () => cpu.isShort,
    onWrite: (problem) => writes.push(problem),
  });
  return {
    keeper,
    writes,
    asked,
    missing,
    cpu,
    warnings: () => log.lines.filter((line) => /^(warning|error)/i.test(line)),
  };
}

function historyOf(tm = veteran()): string {
  tm.until(400);
  return tm.lines().join('');
}

const answering =
  (text: string, status = 200): RequestListener =>
  (_, response) =>
    response.writeHead(status).end(text);

describe('the history file', () => {
  it('is saved at the end, and read when the next run is ready', async (t) => {
    const backup = backupIn(t);
    const first = veteran();
    const { keeper: earlier } = await keeperOf(t, first, backup);
    await earlier.tick(0);
    first.sees(140, 'down');
    await earlier.stop();
    const tm = watcher('new');
    const { keeper, warnings } = await keeperOf(t, tm, backup);
    tm.sees(200, 'down');
    await keeper.tick(0);
    await keeper.tick(29_000);
    assert.deepEqual(tm.changes(), ['200 already-down']);
    tm.open(201);
    await keeper.tick(29_500);
    assert.deepEqual([tm.changes(), tm.since(), warnings()], [[...OUTAGE, '140 down'], '140', []]);
    assert.deepEqual(readdirSync(join(backup, '..')), ['backup.history']);
  });

  it('is kept by a monitor that stops before reading it, and read by one that stays unready', async (t) => {
    const backup = backupIn(t);
    writeFileSync(`${backup}.history`, gzipSync(historyOf()));
    await (await keeperOf(t, watcher('new'), backup)).keeper.stop();
    const tm = watcher('new');
    tm.until(500);
    const { keeper } = await keeperOf(t, tm, backup);
    for (const nowMs of [0, 30_000]) await keeper.tick(nowMs);
    assert.deepEqual(tm.changes(), OUTAGE);
  });

  it('is written soon after a change, and otherwise every five minutes', async (t) => {
    const [backup, tm] = [backupIn(t), veteran()];
    const { keeper } = await keeperOf(t, tm, backup);
    const isWrittenAt = async (nowMs: number): Promise<boolean> => {
      rmSync(`${backup}.history`, { force: true });
      await keeper.tick(nowMs);
      return existsSync(`${backup}.history`);
    };
    const written = [await isWrittenAt(0), await isWrittenAt(299_000), await isWrittenAt(300_000)];
    tm.sees(140, 'down');
    written.push(await isWrittenAt(304_000), await isWrittenAt(305_000));
    assert.deepEqual(written, [true, false, true, false, true]);
  });

  const whole = gzipSync(historyOf());
  const damaged: [what: string, content: Buffer, problem: RegExp][] = [
    ['is empty', Buffer.alloc(0), /unexpected end|empty/],
    ['is cut off', whole.subarray(0, -20), /unexpected end/],
    ['has a wrong checksum', Buffer.from(whole.with(-6, (whole.at(-6) ?? 0) ^ 1)), /incorrect data check/],
    ['is something else', Buffer.from('{}'), /incorrect header/],
    ['is newer', gzipSync('{"history":2}\n'), /version 2/],
  ];
  for (const [what, content, problem] of damaged)
    it(`costs only itself if it ${what}`, async (t) => {
      const [backup, tm] = [backupIn(t), started(500, 'down')];
      writeFileSync(`${backup}.history`, content);
      const { keeper, warnings } = await keeperOf(t, tm, backup);
      await keeper.tick(0);
      assert.deepEqual([tm.changes(), warnings().length], [['500 already-down'], 1]);
      assert.match(
        warnings().join(),
        /cannot read the history in .*backup\.history: .*verdicts are not affected/,
      );
      assert.match(warnings().join(), problem);
      assert.notDeepEqual(readFileSync(`${backup}.history`), content);
    });

  it('gives one warning if it cannot be written, and leaves nothing behind', async (t) => {
    const backup = backupIn(t);
    mkdirSync(`${backup}.history`);
    const { keeper, warnings } = await keeperOf(t, veteran(), backup);
    for (const nowMs of [0, 300_000, 600_000]) await keeper.tick(nowMs);
    assert.match(warnings().join('\n'), /^.*not a regular file.*\n.*cannot write the history to .*$/);
    assert.deepEqual(readdirSync(join(backup, '..')), ['backup.history']);
  });

  it('is written within 30 s after that becomes possible, without a further change', async (t) => {
    const backup = backupIn(t);
    mkdirSync(`${backup}.history`);
    const { keeper, writes } = await keeperOf(t, veteran(), backup);
    await keeper.tick(0);
    rmSync(`${backup}.history`, { recursive: true });
    await keeper.tick(29_000);
    assert.equal(existsSync(`${backup}.history`), false);
    await keeper.tick(30_000);
    assert.equal(existsSync(`${backup}.history`), true);
    assert.deepEqual(writes, [`cannot write ${backup}.history: file system error (EISDIR)`, null]);
  });
});

describe('other monitors', () => {
  it('are asked once, nearest first, and only for what the file lacks', async (t) => {
    const [backup, tm] = [backupIn(t), started(300, 'up')];
    writeFileSync(`${backup}.history`, gzipSync(veteran().lines().join('')));
    const others = [answering(historyOf()), answering(historyOf())];
    const { keeper, asked, missing } = await keeperOf(t, tm, backup, others);
    for (const nowMs of [0, 60_000]) await keeper.tick(nowMs);
    assert.deepEqual([asked, tm.changes()], [[`0 /api/history?after=${START_MS + 130_000}`], OUTAGE]);
    assert.deepEqual(missing, [`${START_MS + 130_000}-${START_MS + 301_000}`]);
  });

  it('that are starting too send their history only if it has some of the missing time', async (t) => {
    const tm = started(300, 'up');
    tm.until(400);
    const { keeper } = await keeperOf(t, tm, '');
    const sendsFor = async (second: number): Promise<boolean> =>
      (await textOf(Readable.from(keeper.lines(0, [0, START_MS + 1000 * second])))).includes('edge-1');
    assert.deepEqual([await sendsFor(290), await sendsFor(310)], [false, true]);
  });

  it('that are older, fail or are starting themselves do not end the search', async (t) => {
    const tm = started(300, 'up');
    let last = answering('', 503);
    const { keeper, asked, warnings } = await keeperOf(t, tm, '', [
      answering('<!doctype html>\n'),
      answering('', 404),
      (_, response) => response.write(historyOf().slice(0, -20), () => response.destroy()),
      answering(
        historyOf(started(0, 'up'))
          .replace('"isComplete":true', '"isComplete":false')
          .replace(/.*watched.*\n/, ''),
      ),
      (request, response) => last(request, response),
    ]);
    await keeper.tick(0);
    assert.deepEqual(tm.changes(), []);
    last = answering(historyOf());
    for (const nowMs of [1000, 6000, 200_000]) await keeper.tick(nowMs);
    assert.deepEqual(
      [asked.map((one) => one[0]).join(''), tm.changes(), warnings()],
      ['01234234', OUTAGE, []],
    );
  });

  it('are asked a second time for the first seconds, in which this one may miss an outage', async (t) => {
    const [other, tm] = [veteran(), started(300, 'up')];
    const { keeper, asked } = await keeperOf(t, tm, '', [
      (_, response) => response.end(other.lines().join('')),
    ]);
    other.until(301);
    await keeper.tick(0);
    other.sees(302, 'down');
    other.sees(303, 'up');
    for (const one of [other, tm]) one.until(307);
    for (const nowMs of [6000, 200_000]) await keeper.tick(nowMs);
    assert.deepEqual(
      asked,
      [0, START_MS + 296_000].map((after) => `0 /api/history?after=${after}`),
    );
    assert.deepEqual([tm.changes(), tm.past().availability.day.outages], [other.changes(), 2]);
  });

  it('are not asked for ever', async (t) => {
    const { keeper, asked } = await keeperOf(t, started(300, 'up'), '', [answering('', 503)]);
    const isComplete = async () => /"isComplete":true/.test(String((await keeper.lines().next()).value));
    assert.equal(await isComplete(), false);
    for (let minute = 0; minute < 20; minute++) await keeper.tick(minute * 60_000);
    assert.deepEqual([asked.length, await isComplete()], [5, true]);
  });

  it('may answer slowly, while this one records an outage', async (t) => {
    const tm = started(300, 'up');
    const text = historyOf();
    const { keeper } = await keeperOf(t, tm, '', [
      (_, response) =>
        response.write(text.slice(0, 200), () => {
          tm.sees(450, 'down');
          response.end(text.slice(200));
        }),
    ]);
    await keeper.tick(0);
    assert.deepEqual([tm.changes(), tm.since()], [[...OUTAGE, '450 down'], '450']);
  });

  it('are asked again after this one was cut off, and do not leave it marked as down', async (t) => {
    const [tm, other] = [veteran(), veteran()];
    const { keeper, asked } = await keeperOf(t, tm, '', [
      (_, response) => response.end(other.lines().join('')),
    ]);
    await keeper.tick(0);
    tm.history.pause();
    await keeper.tick(1000);
    other.sees(200, 'down');
    for (const [subject, name, kind] of [
      ['peer', 'new', 'down'],
      ['group', 'group-0', 'down'],
      ['cachegroup', 'cg-0', 'failover'],
      ['cachegroup', 'of-another', 'failover'],
      ['traffic-ops', 'Traffic Ops', 'down'],
    ] as const)
      other.history.log.add({ timeMs: other.nowMs(), subject, name, cachegroup: null, kind, reason: '' });
    other.sees(210, 'up');
    other.until(300);
    tm.open(300);
    await keeper.tick(2000);
    assert.deepEqual(
      [asked[1], tm.changes()],
      [`0 /api/history?after=${START_MS + 130_000}`, other.changes()],
    );
    assert.deepEqual(
      [...tm.history.log.changes.slice(-3), ...tm.history.log.causes.slice(-1)].map(
        ({ name, kind }) => `${name} ${kind}`,
      ),
      ['new up', 'group-0 up', 'cg-0 failback', 'Traffic Ops up'],
    );
  });
});

it('a monitor that is short of CPU asks for the history later', async (t) => {
  const tm = watcher('new');
  const { keeper, asked, cpu } = await keeperOf(t, tm, '', [answering(historyOf())]);
  tm.open(201);
  cpu.isShort = true;
  await keeper.tick(0);
  assert.equal(asked.length, 0);
  cpu.isShort = false;
  await keeper.tick(1000);
  assert.equal(asked.length, 1);
});
