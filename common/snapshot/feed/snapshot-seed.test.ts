import assert from 'node:assert/strict';
import { writeFile } from 'node:fs/promises';
import path from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { gzipSync } from 'node:zlib';
import { testFolder } from '../../testing/folders.ts';
import { crConfigText, monitoringDocument } from '../../traffic-ops/testing/fixtures.ts';
import { pieceNames, readSeed, SEED_FILES } from './snapshot-seed.ts';

const monitoring = JSON.stringify(monitoringDocument());

async function setUp(t: TestContext) {
  const root = testFolder(t);
  const seed = async (documents: { crConfig?: string; monitoring?: string }): Promise<void> => {
    if (documents.crConfig !== undefined)
      await writeFile(path.join(root, SEED_FILES.crConfig), gzipSync(documents.crConfig));
    if (documents.monitoring !== undefined)
      await writeFile(path.join(root, SEED_FILES.monitoring), gzipSync(documents.monitoring));
  };
  return { root, seed };
}

describe('a snapshot seed', () => {
  test('may be in pieces', async (t) => {
    const { root } = await setUp(t);
    await writeFile(path.join(root, `${SEED_FILES.monitoring}.0`), gzipSync(monitoring));
    const gzipped = gzipSync(crConfigText(100));
    await writeFile(path.join(root, `${SEED_FILES.crConfig}.1`), gzipped.subarray(20));
    await writeFile(path.join(root, `${SEED_FILES.crConfig}.0`), gzipped.subarray(0, 20));
    assert.equal((await readSeed(root))?.crConfig.stats.date, 100);
  });

  test('is rejected if a piece is missing or old', async (t) => {
    const { root } = await setUp(t);
    await writeFile(path.join(root, `${SEED_FILES.monitoring}.0`), gzipSync(monitoring));
    const [old, fresh] = [gzipSync(crConfigText(100)), gzipSync(crConfigText(200))];
    await writeFile(path.join(root, `${SEED_FILES.crConfig}.0`), old.subarray(0, -40));
    await writeFile(path.join(root, `${SEED_FILES.crConfig}.1`), fresh.subarray(-40));
    await assert.rejects(readSeed(root), /crconfig\.json\.gz not read/);
  });

  test('may be missing', async (t) => {
    const { root } = await setUp(t);
    assert.equal(await readSeed(root), null);
  });

  const refusals: [
    what: string,
    documents: Parameters<Awaited<ReturnType<typeof setUp>>['seed']>[0],
    message: RegExp,
  ][] = [
    [
      'has only one document',
      { monitoring },
      /crconfig\.json\.gz is missing, but the other document is there/,
    ],
    ['has no CDN', { crConfig: '{"stats":{}}', monitoring }, /crconfig\.json\.gz not usable: .*CDN missing/],
    [
      'is empty',
      { crConfig: crConfigText(100), monitoring: '{}' },
      /tmconfig\.json\.gz not usable: .*Server empty/,
    ],
  ];
  for (const [what, documents, message] of refusals) {
    test(`that ${what} is refused`, async (t) => {
      const { root, seed } = await setUp(t);
      await seed(documents);
      await assert.rejects(readSeed(root), message);
    });
  }

  test('that is not gzipped is refused', async (t) => {
    const { root, seed } = await setUp(t);
    await seed({ monitoring });
    await writeFile(path.join(root, SEED_FILES.crConfig), crConfigText(100));
    await assert.rejects(readSeed(root), /crconfig\.json\.gz not read: incorrect header check/);
  });
});

const cases: readonly [what: string, names: readonly string[], found: readonly string[]][] = [
  ['a document that is whole', ['a.gz', 'b.gz'], ['a.gz']],
  [
    'pieces in order of their numbers',
    ['a.gz.10', 'a.gz.2', 'b.gz.0', 'a.gz.0'],
    ['a.gz.0', 'a.gz.2', 'a.gz.10'],
  ],
  ['a missing document', ['b.gz', 'a.gz.tmp', '..data'], []],
];

for (const [what, names, found] of cases) {
  test(what, () => assert.deepEqual(pieceNames(names, 'a.gz'), found));
}
