import assert from 'node:assert/strict';
import { mkdirSync, renameSync, rmSync, symlinkSync, unlinkSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext, test } from 'node:test';
import { testFolder } from '../../common/testing/folders.ts';
import { until } from '../../common/testing/waiting.ts';
import { decodeText } from '../../common/text-encoding.ts';
import { WatchedFile } from '../../common/watched-file.ts';
import { readLimitedText } from './text-file.ts';

describe('a text file is read as editors save it', () => {
  const text = '{"url": "https://straße.example.net"}\r\n';
  const bigEndian = (bytes: Buffer): Buffer => Buffer.from(bytes).swap16();
  const utf16 = Buffer.from(text, 'utf16le');
  const marked = Buffer.from(`\uFEFF${text}`, 'utf16le');
  const files: [encoding: string, bytes: Buffer][] = [
    ['UTF-8', Buffer.from(text)],
    ['UTF-8 with a byte order mark', Buffer.from(`\uFEFF${text}`)],
    ['UTF-16', utf16],
    ['UTF-16 with a byte order mark', marked],
    ['UTF-16, big-endian', bigEndian(utf16)],
    ['UTF-16, big-endian, with a byte order mark', bigEndian(marked)],
  ];
  for (const [encoding, bytes] of files) test(encoding, () => assert.equal(decodeText(bytes), text));

  test('with any length', () => {
    for (const short of ['', '{', '{}']) assert.equal(decodeText(Buffer.from(short)), short);
  });

  test('Latin-1, whose umlauts are lost', () => {
    assert.equal(decodeText(Buffer.from('{"a": "ä"}', 'latin1')), '{"a": "\uFFFD"}');
  });
});

interface Watched {
  readonly folder: string;
  readonly file: string;
  readonly contents: string[];
  readonly problems: string[];
}

/** Creates a file in its own folder and starts watching it. */
async function follow(
  t: TestContext,
  prepare: (folder: string) => void,
  checkIntervalMs?: number,
): Promise<Watched> {
  const folder = testFolder(t);
  prepare(folder);
  const contents: string[] = [];
  const problems: string[] = [];
  const file = join(folder, 'assignment.json');
  const watched = new WatchedFile({
    path: file,
    read: readLimitedText,
    onContent: (content) => contents.push(content),
    onProblem: (reason) => problems.push(reason),
    ...(checkIntervalMs === undefined ? {} : { checkIntervalMs }),
  });
  t.after(() => watched.stop());
  await watched.start();
  return { folder, file, contents, problems };
}

const plainFile = (folder: string): void => writeFileSync(join(folder, 'assignment.json'), 'one');

/** Lays out a ConfigMap as the kubelet does: the file links through `..data`, which links to a dated folder. */
function configMap(folder: string): void {
  mkdirSync(join(folder, '..2026_1'));
  writeFileSync(join(folder, '..2026_1', 'assignment.json'), 'one');
  symlinkSync('..2026_1', join(folder, '..data'));
  symlinkSync('..data/assignment.json', join(folder, 'assignment.json'));
}

function swapConfigMap(folder: string): void {
  mkdirSync(join(folder, '..2026_2'));
  writeFileSync(join(folder, '..2026_2', 'assignment.json'), 'two');
  symlinkSync('..2026_2', join(folder, '..data_tmp'));
  renameSync(join(folder, '..data_tmp'), join(folder, '..data'));
  rmSync(join(folder, '..2026_1'), { recursive: true });
}

describe('a watched file', { concurrency: true }, () => {
  const changes: readonly (readonly [
    how: string,
    prepare: (folder: string) => void,
    change: (folder: string) => void,
  ])[] = [
    ['written over', plainFile, (folder) => writeFileSync(join(folder, 'assignment.json'), 'two')],
    [
      'replaced by a rename',
      plainFile,
      (folder) => {
        writeFileSync(join(folder, 'new'), 'two');
        renameSync(join(folder, 'new'), join(folder, 'assignment.json'));
      },
    ],
    ['a ConfigMap that is swapped', configMap, swapConfigMap],
  ];
  for (const [how, prepare, change] of changes) {
    it(`is read again when it is ${how}`, async (t) => {
      const { folder, contents, problems } = await follow(t, prepare);
      assert.deepEqual(contents, ['one']);
      change(folder);
      await until('it is read again', () => contents.at(-1) === 'two');
      assert.deepEqual(problems, []);
    });
  }

  it('is found by regular checks if its folder appears later and could not be watched', async (t) => {
    const { folder, file, contents } = await follow(t, (made) => rmSync(made, { recursive: true }), 10);
    assert.deepEqual(contents, []);
    mkdirSync(folder);
    writeFileSync(file, 'one');
    await until('it is read', () => contents.at(-1) === 'one');
  });

  it('is reported once while its content is the same', async (t) => {
    const { file, contents } = await follow(t, plainFile, 10);
    for (let i = 0; i < 5; i++) writeFileSync(file, 'one');
    writeFileSync(file, 'two');
    await until('the change is reported', () => contents.includes('two'));
    assert.deepEqual(
      contents.filter((content) => content === 'one'),
      ['one'],
    );
  });

  it('that is missing is reported once, until it exists', async (t) => {
    const { file, contents, problems } = await follow(t, () => {}, 10);
    assert.equal(problems.length, 1);
    assert.match(problems[0] ?? '', /ENOENT/);
    writeFileSync(file, 'one');
    await until('it is read', () => contents.at(-1) === 'one');
    unlinkSync(file);
    await until('its loss is reported', () => problems.length === 2);
    assert.deepEqual(contents, ['one']);
    writeFileSync(file, 'one');
    await until('what it says is reported again, as the problem was', () => contents.length === 2);
    assert.equal(problems.length, 2);
  });
});
