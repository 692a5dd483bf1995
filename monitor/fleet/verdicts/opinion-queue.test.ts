import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import type { Address } from './address.ts';
import { OpinionQueue, type WantedOpinion } from './opinion-queue.ts';
import { INTERVAL_MS, ScriptedFleet } from './testing/scripted-fleet.ts';

/** A deputy's queue. All doubts have begun at time 0. */
function deputy(maxRunning: number) {
  const { caches, config } = new ScriptedFleet().monitor('c-0').verdicts.known;
  const queue = new OpinionQueue();
  const addressOf = (name: string): Address => caches.find(cacheName(name), 'ipv4') ?? assert.fail();
  return {
    want: (names: readonly string[], changes: Partial<WantedOpinion> = {}): WantedOpinion[] =>
      names.map((name) => ({ address: addressOf(name), sinceMs: 0, isRepeated: true, ...changes })),
    /** Returns the caches whose polls start. */
    run(wanted: readonly WantedOpinion[], nowMs: number): string[] {
      const started: string[] = [];
      queue.run(wanted, maxRunning, { config, nowMs }, ({ cache }) => started.push(cache.name));
      return started;
    },
    end(...names: string[]): void {
      for (const name of names) queue.end(addressOf(name));
    },
  };
}

describe('a deputy', () => {
  it('polls a dead cache once per interval', () => {
    const { want, run, end } = deputy(10);
    assert.deepEqual(run(want(['a1-0']), 0), ['a1-0']);
    end('a1-0');
    assert.deepEqual(run(want(['a1-0']), INTERVAL_MS / 2), []);
    assert.deepEqual(run(want(['a1-0']), INTERVAL_MS), ['a1-0']);
  });

  it('polls a cache behind a firewall once per doubt', () => {
    const { want, run, end } = deputy(10);
    assert.deepEqual(run(want(['a1-0'], { isRepeated: false }), 0), ['a1-0']);
    end('a1-0');
    assert.deepEqual(run(want(['a1-0'], { isRepeated: false }), 2 * INTERVAL_MS), []);
  });

  it('polls a cache once if two monitors want that', () => {
    const { want, run } = deputy(10);
    assert.deepEqual(run(want(['a1-0', 'a1-0']), 0), ['a1-0']);
  });

  it('keeps half its polls for new doubts while a cachegroup is dead', () => {
    const { want, run } = deputy(4);
    const dead = want(['a1-0', 'a1-1', 'a1-2'], { isFutile: true });
    assert.deepEqual(run(dead, 0), ['a1-0', 'a1-1']);
    assert.deepEqual(run([...dead, ...want(['b1-0', 'b1-1'])], 100), ['b1-0', 'b1-1']);
  });

  it('does not keep its last free poll for a cache whose poll still hangs', () => {
    const { want, run } = deputy(2);
    run(want(['a1-0']), 0);
    assert.deepEqual(run(want(['a1-0', 'a1-1'], { sinceMs: 50 }), 100), ['a1-1']);
  });

  it('gives each dead cache its turn if it cannot poll all in one interval', () => {
    const { want, run, end } = deputy(2);
    const names = ['a1-0', 'a1-1', 'a1-2'];
    const polled = names.flatMap((_, turn) => {
      end(...names);
      return run(want(names, { isFutile: true }), turn * INTERVAL_MS);
    });
    assert.deepEqual(polled, names);
  });

  it('does not let a dead cachegroup crowd out the doubt about another', () => {
    const { want, run } = deputy(2);
    assert.deepEqual(run(want(['a1-0', 'a1-1', 'a1-2', 'b1-0']), 0), ['a1-0', 'b1-0']);
  });
});

it('polls that will probably fail go to each cachegroup in turn', () => {
  const { want, run } = deputy(4);
  assert.deepEqual(run(want(['a1-0', 'a1-1', 'a1-2', 'b1-0'], { isFutile: true }), 0), ['a1-0', 'b1-0']);
});
