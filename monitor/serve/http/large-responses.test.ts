import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { LargeResponses, MAX_SHARED_BYTES, STREAMS } from './large-responses.ts';
import { json } from './reply.ts';

function* endless(): Generator<string> {
  for (;;) yield 'x'.repeat(MAX_SHARED_BYTES + 1);
}

describe('large responses', () => {
  const { signal: ended } = new AbortController();

  it('of moderate size are built once for identical requests, and share their buffer', async (t) => {
    t.mock.method(performance, 'now', () => 0);
    const answers = new LargeResponses();
    const made: string[] = [];
    function* pieces(key: string): Generator<string> {
      made.push(key);
      yield* [key, '!'];
    }
    const keys = [...Array(500).fill('a'), 'b'];
    const bodies = await Promise.all(
      keys.map((key) => answers.answer({ key, client: 'c', ended }, () => json({ pieces: pieces(key) }))),
    );
    assert.deepEqual([made, new Set(bodies).size], [['a', 'b'], 2]);
  });

  it('are not prepared for identical requests that are refused', async () => {
    const answers = new LargeResponses();
    const { signal } = new AbortController();
    let prepared = 0;
    const request = () =>
      answers.answer({ key: 'all', client: 'c', ended: signal }, () => {
        prepared++;
        return json({ pieces: endless() });
      });
    const replies = await Promise.all(Array.from({ length: 300 }, request));
    assert.equal(await request(), null);
    assert.equal(replies.filter((reply) => reply !== null).length, STREAMS.perClient);
    assert.equal(prepared, STREAMS.perClient);
  });

  it('are limited per client and in total, until one ends', async () => {
    const answers = new LargeResponses();
    const first = new AbortController();
    const accepted = async (client: string, requests: number, signal = ended) => {
      let count = 0;
      for (let request = 0; request < requests; request++)
        if (
          (await answers.answer({ key: 'all', client, ended: signal }, () => json({ pieces: endless() }))) !==
          null
        )
          count++;
      return count;
    };
    assert.equal(await accepted('one', 1, first.signal), 1);
    assert.equal(await accepted('one', 20), STREAMS.perClient - 1);
    assert.equal(await accepted('two', 20, new AbortController().signal), STREAMS.all - STREAMS.perClient);
    assert.equal(await accepted('three', 1), 0);
    first.abort();
    assert.equal(await accepted('three', 2), 1);
  });
});
