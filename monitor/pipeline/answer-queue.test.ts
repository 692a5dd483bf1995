import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { oneStep, type Work } from '../../common/work.ts';
import type { ParseOutcome } from '../parse/sample.ts';
import { ShapeMemory } from '../parse/shape-memory.ts';
import { LOADAVG, NET_DEV } from '../parse/testing/payloads.ts';
import { BodyBudget } from '../poll/body-budget.ts';
import type { PollResult } from '../poll/cache-poller.ts';
import { AnswerQueue } from './answer-queue.ts';
import { parseResult } from './parse-poll.ts';

const MIB = 2 ** 20;
const system = { 'inf.name': 'eth0', 'inf.speed': 1000, 'proc.net.dev': NET_DEV, 'proc.loadavg': LOADAVG };

function resultOf(name: string, bytes: number): PollResult {
  const probe = { kind: 'http', family: 'ipv4', url: 'http://192.0.2.1/' } as const;
  const body = Buffer.from(JSON.stringify({ ats: { text: 'x'.repeat(bytes) }, system }));
  return {
    target: { cache: cacheName(name), fqdn: name, format: 'astats', timeoutMs: 2000, probes: [probe] },
    probe,
    ...{ endMs: 1000, monotonicMs: 1000, durationMs: 1, stalledMs: 0 },
    outcome: { kind: 'answer', body, contentType: 'text/json' },
  };
}

describe('the queue of large answers', () => {
  it('lets usual answers pass huge ones, and drops the largest if too many wait', async () => {
    const queue = new AnswerQueue(
      (result) => parseResult(result, 'stat', new ShapeMemory()),
      new BodyBudget(6 * MIB),
    );
    const read = new Map<string, string>();
    const use = (outcome: ParseOutcome, { target: { cache } }: PollResult): Work =>
      oneStep(() => void read.set(cache, outcome.kind === 'error' ? outcome.reason : 'sample'));
    await Promise.all([
      queue.add(resultOf('slow', 2 * MIB), function* (outcome, result) {
        while (!read.has('usual')) yield;
        yield* use(outcome, result);
      }),
      queue.add(resultOf('largest', 5 * MIB), use),
      queue.add(resultOf('huge', 2 * MIB), use),
      queue.add(resultOf('usual', 100_000), use),
    ]);
    assert.deepEqual([...read.keys()], ['usual', 'slow', 'largest', 'huge']);
    assert.match(read.get('largest') ?? '', /too many large answers are in memory/);
    assert.deepEqual([read.get('usual'), read.get('slow'), read.get('huge')], ['sample', 'sample', 'sample']);
  });

  it('frees a large body after its last step, and leaves the shared memory of a small one', async () => {
    const queue = new AnswerQueue((result) => parseResult(result, 'stat', new ShapeMemory()));
    const isFreed = ({ outcome }: PollResult): boolean =>
      outcome.kind === 'answer' && outcome.body.length === 0;
    const results = [resultOf('small', 100), resultOf('large', 100_000)];
    for (const one of results) {
      await queue.add(one, function* (_, result) {
        yield;
        assert.equal(isFreed(result), false);
      });
    }
    assert.deepEqual(results.map(isFreed), [false, true]);
  });
});
