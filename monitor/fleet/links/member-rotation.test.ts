import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { type MonitorName, monitorName } from '../../../common/ids.ts';
import { MemberRotation } from './member-rotation.ts';

/** A rotation, and the failures of its members as the roster counts them. */
class Rotation extends MemberRotation {
  readonly #failures: Map<string, number>;

  constructor(names: readonly string[], start: number, failures = new Map<string, number>()) {
    super(names.map(monitorName), start, (name) => failures.get(name) ?? 0);
    this.#failures = failures;
  }

  finish(name: string, hasFailed: boolean): MonitorName | null {
    this.end(monitorName(name));
    this.#failures.set(name, hasFailed ? (this.#failures.get(name) ?? 0) + 1 : 0);
    return this.afterResult(monitorName(name));
  }
}

/** Runs `count` ticks in which only the members in `dead` fail. Returns the polled members of each tick. */
function run(ticks: Rotation, count: number, dead: readonly string[] = []): string[] {
  return Array.from({ length: count }, () => {
    const asked = [...ticks.next()];
    for (const name of asked) {
      const instead = ticks.finish(name, dead.includes(name));
      if (instead !== null) asked.push(instead);
    }
    return asked.join(' ');
  });
}

describe('choosing members', () => {
  it('picks one per tick, round-robin', () => {
    assert.deepEqual(run(new Rotation(['a', 'b', 'c'], 1), 4), ['b', 'c', 'a', 'b']);
  });

  it('replaces a failing member in the same tick, and then takes it out of the rotation', () => {
    const ticks = new Rotation(['a', 'b', 'c'], 0);
    assert.equal(run(ticks, 1, ['a'])[0], 'a b');
    // Every tick has an answer. The dead member is polled in addition, with backoff.
    const later = run(ticks, 40, ['a']);
    assert.ok(later.every((asked) => /[bc]/.test(asked)));
    assert.ok(later.filter((asked) => asked.includes('a')).length < 8);
  });

  it('puts a recovered member back into the rotation', () => {
    const ticks = new Rotation(['a', 'b'], 0);
    run(ticks, 3, ['a']);
    run(ticks, 20);
    assert.deepEqual(run(ticks, 4).sort(), ['a', 'a', 'b', 'b']);
  });

  it('tries all members while all fail, at least one per tick', () => {
    const ticks = new Rotation(['a', 'b'], 0);
    const asked = run(ticks, 20, ['a', 'b']);
    assert.ok(asked.every((names) => names !== ''));
    assert.ok(asked.some((names) => names.includes('a')) && asked.some((names) => names.includes('b')));
    assert.deepEqual(run(ticks, 1).length, 1);
  });

  it('skips members with a running request, without delaying the others', () => {
    const ticks = new Rotation(['a', 'b'], 0);
    assert.deepEqual(ticks.next(), ['a']);
    assert.deepEqual(ticks.next(), ['b']);
    assert.deepEqual(ticks.next(), []);
    ticks.finish('b', false);
    assert.deepEqual(ticks.next(), ['b']);
  });
});

it('other requests go first to the member that has responded last, and last to a failing one', () => {
  const rotation = new Rotation(['a', 'b', 'c'], 0);
  assert.deepEqual(run(rotation, 2, ['b']), ['a', 'b c']);
  assert.deepEqual(rotation.inTurn, ['c', 'a', 'b']);
  run(rotation, 1, ['b']);
  assert.deepEqual(rotation.inTurn, ['a', 'c', 'b']);
});
