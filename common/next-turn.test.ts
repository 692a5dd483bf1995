import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as turn } from 'node:timers/promises';
import { countConnection, inNextTurn } from './next-turn.ts';

/** @returns after how many turns the action ran, if a connection arrives in each of the first ones */
async function turnsUntilAction(connections: number, turnMs: number) {
  let turns = 0;
  let hasRun = false;
  inNextTurn(
    () => {
      hasRun = true;
    },
    () => turns * turnMs,
  );
  while (!hasRun) {
    if (turns++ < connections) countConnection();
    await turn();
  }
  return turns;
}

describe('work for the next turn', () => {
  it('runs in that turn if no client connects', async () => assert.equal(await turnsUntilAction(0, 1), 1));

  it('waits until no more clients connect', async () => assert.equal(await turnsUntilAction(10, 1), 11));

  it('waits for 25 ms at most', async () => assert.equal(await turnsUntilAction(1000, 5), 6));

  it('is spread over several turns if it takes long, and keeps its order', async () => {
    let nowMs = 0;
    const turns: number[][] = [];
    for (const number of [1, 2, 3, 4, 5]) {
      const slice = () => {
        nowMs += 4;
        turns.at(-1)?.push(number);
      };
      inNextTurn(slice, () => nowMs);
    }
    while (nowMs < 20) {
      turns.push([]);
      await turn();
    }
    assert.deepEqual(turns, [[1, 2], [3, 4], [5]]);
  });
});
