import assert from 'node:assert/strict';
import { test } from 'node:test';
import { CrConfigError, crConfigProblem, decodeCrConfig } from './cr-config.ts';

const previous = { cdn: 'a', stats: { CDN_name: 'a', date: 100 }, acceptedAt: Date.UTC(2026, 0, 2) };

test('the fields of stats are read', () => {
  const bytes = Buffer.from(
    '{"Stats":{"cdn_name":"a","DATE":5,"tm_user":null,"x":1},"ContentServers":{"edge-1":{"status":"ADMIN_DOWN"},"edge-2":{"status":1},"edge-3":null},"n":1.0}',
  );
  const crConfig = decodeCrConfig(bytes);
  assert.deepEqual(crConfig.stats, { CDN_name: 'a', date: 5 });
  assert.deepEqual(
    crConfig.caches,
    new Map([
      ['edge-1', 'ADMIN_DOWN'],
      ['edge-2', ''],
      ['edge-3', ''],
    ]),
  );
});

test('a document that is not a snapshot is refused', () => {
  for (const [text, message] of [
    ['<html>', /not JSON/],
    ['[]', /CRConfig is an array: must be an object/],
    ['{"stats":{"date":"5"}}', /CRConfig stats date is "5": must be an integer/],
    ['{"stats":{"CDN_name":5}}', /CRConfig stats CDN_name is 5: must be a string/],
  ] as const) {
    assert.throws(() => decodeCrConfig(Buffer.from(text)), CrConfigError);
    assert.throws(() => decodeCrConfig(Buffer.from(text)), message);
  }
});

test('a snapshot is checked against the previous one', () => {
  const received = 'received at 2026-01-02T00:00:00.000Z';
  for (const [stats, before, problem] of [
    [{ date: 5 }, undefined, 'invalid CRConfig: CRConfig.Stats.CDN missing'],
    [{ CDN_name: 'a' }, undefined, 'invalid CRConfig: CRConfig.Stats.Date missing'],
    [{ CDN_name: 'a', date: 5 }, undefined, undefined],
    [{ CDN_name: 'a', date: 100 }, previous, undefined],
    [{ CDN_name: 'a', date: 101 }, previous, undefined],
    [
      { CDN_name: 'b', date: 101 },
      previous,
      `invalid CRConfig: CRConfig.Stats.CDN b different than last received CRConfig.Stats.CDNName a ${received}`,
    ],
    [
      { CDN_name: 'a', date: 99 },
      previous,
      `invalid CRConfig: CRConfig.Stats.Date 99 older than last received CRConfig.Stats.Date 100 ${received}`,
    ],
  ] as const) {
    assert.equal(crConfigProblem(stats, before, 0), problem);
  }
});

test('a snapshot with a date in the future does not block later snapshots', () => {
  const days = 86_400;
  const ahead = { cdn: 'a', stats: { CDN_name: 'a', date: 130 * days }, acceptedAt: 0 };
  const problemAt = (nowMs: number) => crConfigProblem({ CDN_name: 'a', date: 100 * days }, ahead, nowMs);
  assert.equal(problemAt(100 * days * 1000), undefined);
  assert.match(problemAt(130 * days * 1000) ?? '', /older than last received/);
});
