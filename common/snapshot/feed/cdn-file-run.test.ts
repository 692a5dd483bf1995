import assert from 'node:assert/strict';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { ManualClock } from '../../testing/manual-time.ts';
import { until } from '../../testing/waiting.ts';
import { MAX_FILE_BYTES } from '../cdn-file/cdn-file.ts';
import { FileOnDisk } from '../cdn-file/file-on-disk.ts';
import { EXAMPLE, withCaches } from '../cdn-file/testing/examples.ts';
import type { CountAnswering } from '../guards/shrink-guard.ts';
import type { Snapshot } from '../monitoring.ts';
import { writeSeed } from '../testing/write-seed.ts';
import { READ_EVERY_MS } from './cdn-file-run.ts';
import { type FeedEvent, TrafficOpsFeed, type TrafficOpsFeedOptions } from './feed.ts';
import { loadCdnFile } from './load-cdn-file.ts';

const HOLD_MS = 20_000;

/** A feed that follows a real file, on a clock that the test moves. */
async function follow(t: TestContext, text: string) {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'cdn-file-'));
  const file = path.join(folder, 'cdn.yaml');
  fs.writeFileSync(file, text);
  const clock = new ManualClock(Date.now());
  const [snapshots, events, lines]: [Snapshot[], FeedEvent[], string[]] = [[], [], []];
  const write = (line: string): void => void lines.push(line);
  let feed: TrafficOpsFeed | undefined;
  let options: TrafficOpsFeedOptions;
  t.after(async () => {
    await feed?.stop();
    fs.rmSync(folder, { recursive: true });
  });
  const idle = () => until('the feed to pause', () => clock.nextMs === READ_EVERY_MS);
  const start = async (more: Partial<TrafficOpsFeedOptions> = {}): Promise<void> => {
    await feed?.stop();
    options = {
      ...{
        connection: { url: '', username: '', password: '', insecure: false },
        cdnFile: () => new FileOnDisk(file),
      },
      ...{ configuredCdn: '', monitorName: '', userAgent: 'test', historyCount: 10, clock },
      ...{
        retry: { minMs: 1, maxMs: 2, diskAfterFailures: 0 },
        fallbackIntervalMs: 5000,
        shrinkHoldMs: HOLD_MS,
      },
      backupFiles: { crConfig: path.join(folder, 'crconfig'), monitoring: path.join(folder, 'tmconfig') },
      log: { error: write, warning: write, info: () => {}, debug: () => {} },
      onSnapshot: (snapshot) => void snapshots.push(snapshot),
      onEvent: (event) => events.push(event),
      ...more,
    };
    feed = new TrafficOpsFeed(options);
    feed.start();
    await idle();
  };
  const pass = async (reads: number): Promise<void> => {
    for (let read = 0; read < reads; read++) {
      await clock.advance(READ_EVERY_MS);
      await idle();
    }
  };
  await start();
  return {
    ...{ file, snapshots, events, lines, start, pass },
    save: (content: string | Buffer): Promise<void> => {
      // Within one tick of the file system's clock, only a new inode or size shows a change.
      fs.writeFileSync(`${file}.new`, content);
      fs.renameSync(`${file}.new`, file);
      return pass(2);
    },
    reload: async (): Promise<void> => {
      feed?.reconfigure(options);
      await idle();
      await pass(2);
    },
    status: () => feed?.status ?? assert.fail(),
    statuses: () => Array.from(snapshots.at(-1)?.monitoring.caches.values() ?? [], ({ status }) => status),
    date: () => snapshots.at(-1)?.crConfig.stats.date ?? 0,
  };
}

const UNDRAINED = EXAMPLE.replace('ADMIN_DOWN', 'REPORTED');

describe('a feed from a CDN file', () => {
  it('applies an edit once, and reports no problem', async (t) => {
    const cdn = await follow(t, EXAMPLE);
    await cdn.save(UNDRAINED);
    await cdn.save(UNDRAINED);
    await cdn.pass(12);
    assert.deepEqual([cdn.snapshots.length, cdn.statuses()], [2, ['REPORTED', 'REPORTED']]);
    const { cdn: name, lastError, lastingProblem, trafficOpsReachable, usingDummyTo } = cdn.status();
    assert.deepEqual(
      [name, lastError, lastingProblem, trafficOpsReachable, usingDummyTo],
      ['my-cdn', null, null, true, false],
    );
    assert.deepEqual([cdn.lines, cdn.events], [[], []]);
  });

  it('reads UTF-16', async (t) => {
    const cdn = await follow(t, EXAMPLE);
    await cdn.save(Buffer.from(`\uFEFF${UNDRAINED}`, 'utf16le'));
    assert.deepEqual(cdn.statuses(), ['REPORTED', 'REPORTED']);
  });

  it('gives a restored old file a newer date, also after a restart', async (t) => {
    const cdn = await follow(t, EXAMPLE);
    const before = cdn.date();
    fs.writeFileSync(cdn.file, UNDRAINED);
    fs.utimesSync(cdn.file, 1000, 1000);
    await cdn.pass(2);
    assert.ok(cdn.date() > before);
    assert.deepEqual(cdn.statuses(), ['REPORTED', 'REPORTED']);
    await cdn.start({ seedDir: path.dirname(cdn.file) });
    assert.ok(cdn.date() > before);
    await cdn.start();
    assert.deepEqual([cdn.status().lastError, cdn.snapshots.at(-1)?.source], [null, 'file']);
  });

  for (const [what, more] of [
    ['is broken', {}],
    ['cannot be read', { cdnFile: () => ({ name: 'map', read: async () => null, close: async () => {} }) }],
  ] as const)
    it(`follows a newer seed while the file ${what}`, async (t) => {
      const cdn = await follow(t, UNDRAINED);
      const seedDir = path.dirname(cdn.file);
      await cdn.save('broken');
      await cdn.start({ seedDir, ...more });
      assert.deepEqual(cdn.statuses(), ['REPORTED', 'REPORTED']);
      const options = { date: cdn.date() + 1, configuredCdn: '', monitorName: '' };
      const { crConfig, monitoring } = await loadCdnFile(EXAMPLE, options);
      writeSeed(seedDir, {
        crConfig: crConfig.document.decompress(),
        monitoring: monitoring.document.decompress(),
      });
      await cdn.pass(12);
      assert.ok(cdn.statuses().includes('ADMIN_DOWN'));
    });

  it('does not make an outdated copy the newest snapshot by starting with it', async (t) => {
    const cdn = await follow(t, EXAMPLE);
    const before = cdn.date();
    await cdn.pass(10);
    await cdn.start({ backupFiles: undefined });
    assert.equal(cdn.date(), before);
  });

  it('dates an old file by the time at which it was restored', async (t) => {
    const cdn = await follow(t, EXAMPLE);
    const before = cdn.date();
    fs.utimesSync(cdn.file, 1000, 1000);
    await cdn.start({ backupFiles: undefined });
    assert.ok(cdn.date() >= before);
  });

  it('waits while the file is being written', async (t) => {
    const cdn = await follow(t, withCaches(5));
    for (let count = 1; count <= 6; count++) {
      fs.writeFileSync(cdn.file, withCaches(count));
      await cdn.pass(1);
    }
    await cdn.pass(1);
    assert.deepEqual(
      cdn.snapshots.map(({ monitoring }) => monitoring.caches.size),
      [5, 6],
    );
  });

  it('applies an edit of a file that is rewritten every second', async (t) => {
    const cdn = await follow(t, EXAMPLE);
    for (let second = 0; second < 12; second++) {
      fs.writeFileSync(cdn.file, `# written at ${second}\n${second < 4 ? EXAMPLE : UNDRAINED}`);
      await cdn.pass(1);
    }
    assert.deepEqual([cdn.statuses(), cdn.lines], [['REPORTED', 'REPORTED'], []]);
    assert.ok(cdn.snapshots.length <= 3);
  });

  it('reports a file whose content changes every second, until it stays', async (t) => {
    const cdn = await follow(t, EXAMPLE);
    for (let second = 1; second <= 6; second++) {
      fs.writeFileSync(cdn.file, `x-time: ${'1'.repeat(second)}\n${UNDRAINED}`);
      await cdn.pass(1);
    }
    assert.match(cdn.lines.join(), /it changes every second/);
    await cdn.pass(1);
    assert.deepEqual([cdn.statuses(), cdn.status().lastError], [['REPORTED', 'REPORTED'], null]);
  });

  const blockStyle = withCaches(12).replace(/ \{ (.*) \}/g, '\n        $1');
  it('still refuses a file that breaks off after a reload', async (t) => {
    const cdn = await follow(t, blockStyle);
    await cdn.save(blockStyle.slice(0, -2));
    await cdn.reload();
    assert.match(cdn.status().lastError ?? '', /the file breaks off/);
    assert.equal(cdn.snapshots.length, 1);
  });

  it('still refuses it after a restart, with the backup files or only a seed', async (t) => {
    const cdn = await follow(t, blockStyle);
    const seedDir = path.dirname(cdn.file);
    const read = (name: string): Buffer => fs.readFileSync(path.join(seedDir, name));
    writeSeed(seedDir, { crConfig: read('crconfig'), monitoring: read('tmconfig') });
    await cdn.save(blockStyle.slice(0, -2));
    for (const more of [{}, {}, { seedDir, backupFiles: undefined }]) {
      await cdn.start(more);
      assert.match(cdn.status().lastError ?? '', /the file breaks off/);
      assert.equal(cdn.snapshots.at(-1)?.source, 'backup');
    }
  });

  it('takes an edit without a last line break after a restart', async (t) => {
    const cdn = await follow(t, EXAMPLE);
    fs.writeFileSync(cdn.file, UNDRAINED.trimEnd());
    await cdn.start();
    assert.deepEqual([cdn.status().lastError, cdn.statuses()], [null, ['REPORTED', 'REPORTED']]);
  });

  for (const [kept, size] of [
    [1, 9],
    [6, 6],
  ] as const)
    it(`waits after a restart until it knows that ${kept} of the remaining caches answer`, async (t) => {
      const cdn = await follow(t, withCaches(9));
      let counts: ReturnType<CountAnswering> = null;
      fs.writeFileSync(cdn.file, withCaches(6));
      await cdn.start({ countAnswering: () => counts });
      assert.deepEqual([cdn.statuses().length, cdn.lines], [9, []]);
      counts = { missing: 3, kept };
      await cdn.pass(6);
      assert.deepEqual([cdn.statuses().length, cdn.status().heldBackCaches], [size, size - 6]);
    });

  const bad: [string, (file: string) => void, RegExp][] = [
    [
      'a mistake',
      (file) => fs.appendFileSync(file, '        prot: 80\n'),
      /cdn\.yaml: line 32: .*unknown key "prot"/,
    ],
    ['an empty file', (file) => fs.truncateSync(file), /line 1: the file is empty/],
    [
      'a file that breaks off in an address',
      (file) => fs.truncateSync(file, blockStyle.length - 2),
      /line 31: the file breaks off/,
    ],
    ['a missing file', (file) => fs.rmSync(file), /cannot be read: ENOENT/],
    ['a huge file', (file) => fs.truncateSync(file, MAX_FILE_BYTES + 1), /the limit is 8 MiB/],
  ];
  for (const [what, damage, message] of bad)
    it(`keeps the last good state with ${what}`, async (t) => {
      const cdn = await follow(t, blockStyle);
      damage(cdn.file);
      await cdn.pass(12);
      assert.match(cdn.status().lastError ?? '', message);
      assert.equal(cdn.lines.length, 1);
      assert.match(cdn.lines[0] ?? '', /; the last good version stays in force$/);
      await cdn.save(blockStyle);
      assert.deepEqual(
        cdn.events.map(({ kind }) => kind),
        ['rejected', 'withdrawn'],
      );
      assert.deepEqual([cdn.snapshots.length, cdn.status().lastError], [1, null]);
    });

  it('starts from the backup files if the file is bad', async (t) => {
    const cdn = await follow(t, EXAMPLE);
    fs.writeFileSync(cdn.file, 'name: [');
    await cdn.start();
    assert.deepEqual([cdn.snapshots.at(-1)?.source, cdn.statuses()], ['backup', ['REPORTED', 'ADMIN_DOWN']]);
  });

  for (const name of ['my-cdn', 'another-cdn'])
    it(`holds back a file of ${name} that drops many caches, but applies its statuses`, async (t) => {
      const cdn = await follow(t, withCaches(40));
      await cdn.save(withCaches(2).replace('my-cdn', name).replace(' }', ', status: ADMIN_DOWN }'));
      assert.deepEqual([cdn.statuses().length, cdn.statuses()[0]], [40, 'ADMIN_DOWN']);
      assert.match(
        cdn.status().lastError ?? '',
        /lacks 38 of the 39 caches .* until the file has them again/,
      );
      assert.doesNotMatch(cdn.lines.join(), /Traffic Ops/);
      await cdn.pass(HOLD_MS / READ_EVERY_MS + 5);
      assert.deepEqual([cdn.statuses().length, cdn.status().cdn], [2, name]);
    });

  it('holds back poll settings that fail their trial, also across a restart', async (t) => {
    const cdn = await follow(t, withCaches(4));
    const trial = async () => ({ lost: 4, reason: 'edge-0 returns 404' });
    await cdn.start({ trial });
    await cdn.save(withCaches(4).replace('cache-health', 'typo'));
    for (const _ of ['before', 'after']) {
      assert.match(cdn.status().lastError ?? '', /edge-0 returns 404: held back until the file is corrected/);
      assert.match(
        [...(cdn.snapshots.at(-1)?.monitoring.profiles.values() ?? [])][0]?.service?.url ?? '',
        /cache-health/,
      );
      await cdn.start({ trial });
    }
  });
});
