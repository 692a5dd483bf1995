import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName } from '../../../common/ids.ts';
import type { Snapshot } from '../../../common/snapshot/monitoring.ts';
import { cacheServer, snapshotOf, statesOf } from '../../testing/configs.ts';
import { USUAL_PACE } from '../verdicts/pace.ts';
import { FORMER_NAMES_MS, Moves } from './moves.ts';

it('while renames continue, routers get recent snapshots, and each former name expires', () => {
  const { decider, moved } = statesOf({});
  const moves = new Moves({
    decider,
    moved,
    polling: { pollSoon() {} },
    mode: { pace: USUAL_PACE, moveEnded() {} },
    awaitsOthers: () => false,
  });
  const [snapshots, everyMs] = [[] as Snapshot[], 4000];
  const nameAt = (step: number) => cacheName(`edge-v${step}`);
  for (let nowMs = 0; nowMs < 2 * FORMER_NAMES_MS; nowMs += 250) {
    const step = nowMs / everyMs;
    if (Number.isInteger(step)) {
      const snapshot = snapshotOf({ caches: [cacheServer(nameAt(step))] });
      const newNames = new Map(step === 0 ? [] : [[nameAt(step - 1), nameAt(step)]]);
      const times = () => ({ limitMs: 20_000, unsureMs: 10_000 });
      snapshots.push(snapshot);
      moves.apply(snapshot, snapshot.monitoring.caches, { newNames, moved: new Map() }, times, nowMs);
    }
    moves.tick(nowMs, nowMs);
    assert.ok(snapshots.slice(-3).includes(moves.published as Snapshot), `at ${nowMs} ms`);
    assert.ok(moved.newNames.size <= 1 + FORMER_NAMES_MS / everyMs, `at ${nowMs} ms`);
  }
  assert.equal(moved.nameHere(nameAt(snapshots.length - 40)), nameAt(snapshots.length - 1));
});
