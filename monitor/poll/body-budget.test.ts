import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { gzipSync } from 'node:zlib';
import { until } from '../../common/testing/waiting.ts';
import { answered, failed, head, poll, says } from '../testing/fetching.ts';
import { BodyBudget } from './body-budget.ts';

describe('the budget of all bodies', () => {
  const holder = () => ({
    evictions: 0,
    evict() {
      this.evictions++;
    },
  });

  it('evicts the largest body, whenever it came', () => {
    const budget = new BodyBudget(100_000);
    const [large, small, larger] = [holder(), holder(), holder()];
    assert.ok(budget.hold(large, 70_000) && budget.hold(small, 40_000));
    assert.equal(budget.hold(larger, 80_000), false);
    assert.deepEqual([large.evictions, small.evictions, larger.evictions, budget.bytes], [1, 0, 0, 40_000]);
  });

  it('lets a single body have max_body_bytes, and never refuses a health poll', () => {
    const budget = new BodyBudget(100_000);
    const only = holder();
    assert.ok(budget.hold(only, 500_000) && budget.hold(holder(), 2000));
    assert.equal(only.evictions, 0);
  });

  it('fails the poll of a cache whose large answer stalls, and not that of another', async (t) => {
    const budget = new BodyBudget(100_000);
    const stalled = poll(t, says(head(90_000), 'x'), { budget });
    await until('the large answer has begun', () => budget.bytes === 90_000);
    const body = 'y'.repeat(30_000);
    assert.equal(answered(await poll(t, says(head(body.length), body), { budget })).body, body);
    assert.deepEqual(failed(await stalled), {
      class: 'too_large',
      text: 'reading body: too many large answers are in memory, and this one is the largest',
      isCrowdedOut: true,
      status: 200,
    });
    assert.equal(budget.bytes, 0);
  });

  it('counts what a compressed body unpacks to', async (t) => {
    const budget = new BodyBudget(1_000_000);
    budget.hold(holder(), 100_000);
    const bomb = gzipSync(Buffer.alloc(5_000_000));
    const options = { budget, maxBodyBytes: 10_000_000 };
    const outcome = await poll(t, says(head(bomb.length, 'Content-Encoding: gzip\r\n'), bomb), options);
    assert.match(failed(outcome).text, /too many large answers/);
    assert.equal(budget.bytes, 100_000);
  });
});
