import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { StatisticsCache } from './response-cache.ts';

const LAG_MS = 100;

/** Creates a cache of responses whose pieces take `pieceMs` each to build. */
function setUp(lagMs = LAG_MS, pieceMs = 0) {
  let nowMs = 0;
  const answers = new StatisticsCache(
    () => lagMs,
    'boot',
    () => nowMs,
  );
  let made = 0;
  const answer = (key: string, requestedMs: number, length = 1) => {
    nowMs = requestedMs;
    return answers.answer(key, function* () {
      nowMs += pieceMs;
      yield `${++made}`;
      nowMs += pieceMs;
      yield ' '.repeat(length);
    });
  };
  const ask = (key: string, requestedMs: number, length = 1): string => {
    const found = answer(key, requestedMs, length);
    return 'plain' in found ? String(found.plain()).trim() : 'pieces';
  };
  return { ask, answer, answers };
}

describe('a statistics response', () => {
  it('is built once for identical requests while it is cached', () => {
    const { ask } = setUp();
    assert.deepEqual([ask('a', 0), ask('a', 99), ask('a', 100), ask('a', 150)], ['1', '1', '2', '2']);
  });

  it('is cached separately for each request', () => {
    const { ask } = setUp();
    assert.deepEqual(
      [ask('a', 0), ask('b', 50), ask('a', 60), ask('a', 120), ask('b', 120)],
      ['1', '2', '1', '3', '2'],
    );
  });

  it('is not cached with a lag of 0', () => {
    const { ask } = setUp(0);
    assert.deepEqual([ask('a', 0), ask('a', 0)], ['1', '2']);
  });

  it('is not cached if it is long: each request gets its own pieces', () => {
    const { answers, ask } = setUp(1000);
    const LENGTH = 1 << 20;
    assert.deepEqual([ask('a', 0, LENGTH), ask('a', 100)], ['pieces', '2']);
    const long = answers.answer('long', function* () {
      for (let piece = 0; piece < 100; piece++) yield 'x'.repeat(LENGTH / 100);
    });
    assert.ok('pieces' in long && Symbol.iterator in long.pieces);
    assert.equal([...long.pieces].join('').length, Math.trunc(LENGTH / 100) * 100);
  });

  it('is streamed if it is slow to build, and cached once it is complete', () => {
    const { ask, answer } = setUp(LAG_MS, 10);
    const slow = answer('a', 0);
    assert.ok('pieces' in slow && Symbol.iterator in slow.pieces);
    assert.equal(ask('a', 15), 'pieces');
    assert.equal([...slow.pieces].join('').trim(), '1');
    assert.deepEqual([ask('a', 99), ask('a', 100)], ['1', 'pieces']);
  });

  it('is not built up front for 100 ms after a long one, so that a refusal costs nothing', () => {
    const { ask, answer } = setUp(1000);
    assert.deepEqual([ask('long', 0, 1 << 20), ask('refused', 50)], ['pieces', 'pieces']);
    const short = answer('short', 99);
    assert.ok('pieces' in short && Symbol.iterator in short.pieces);
    assert.equal([...short.pieces].join('').trim(), '2');
    assert.deepEqual([ask('short', 99), ask('later', 100)], ['2', '3']);
  });

  it('is evicted when the cache is full', () => {
    const { ask } = setUp();
    for (let key = 0; key <= 64; key++) ask(String(key), 0);
    assert.equal(ask('1', 0), '2');
    assert.equal(ask('0', 0), '66');
  });
});
