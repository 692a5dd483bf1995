/** Runs the CDN and the faults of one seed, and checks the monitors. */

import { stackOf } from '../../common/log.ts';
import { compareWithLegacy } from './beside-legacy.ts';
import { checkEdit } from './edit-checks.ts';
import { SETTLING_MS } from './exceptions.ts';
import { type Fail, Judge } from './judge.ts';
import type { Kind } from './random-cdn.ts';
import { RandomEdit } from './random-edit.ts';
import { RandomFaults } from './random-faults.ts';
import { RandomOutage } from './random-outage.ts';
import { RandomPeaks } from './random-peaks.ts';
import { RandomSequence } from './random-sequence.ts';
import { Reference } from './reference.ts';
import type { Step } from './timeline.ts';

export interface RunResult {
  /** The first wrong verdict, with its timeline and the command that repeats it. Null if all were right. */
  readonly failure: string | null;
  /** The number of checks of each kind, so that a test can see that they apply. */
  readonly counts: ReadonlyMap<string, number>;
  /** All faults and verdicts. */
  readonly timeline: string;
}

const ROUNDS = 3;

/** The same kind and seed always give the same result. */
export async function runSeed(kind: Kind, seed: number): Promise<RunResult> {
  const [{ cdn, timeline }, run] = draw(kind, seed);
  let failure: string | null = null;
  const fail: Fail = (monitor, cache, text) => {
    failure ??= `npm run simulate -- ${kind} --seed ${seed}\n${timeline.explain(monitor, cache, text)}`;
  };
  cdn.onVerdict = (monitor, cache) => timeline.addVerdict(monitor, cache);
  const counts = await run(fail).catch((error: unknown) => {
    fail('', '', stackOf(error));
    return new Map<string, number>();
  });
  return { failure, counts, timeline: timeline.toString() };
}

type Run = (fail: Fail) => Promise<RunResult['counts']>;

function draw(kind: Kind, seed: number): [Pick<RandomFaults, 'cdn' | 'timeline'>, Run] {
  if (
    kind === 'sequences' ||
    kind === 'crashes' ||
    kind === 'legacy' ||
    kind === 'busy' ||
    kind === 'peaks'
  ) {
    const sequence = kind === 'peaks' ? new RandomPeaks(seed) : new RandomSequence(seed, kind);
    return [sequence, (fail) => playSequence(sequence, fail)];
  }
  if (kind === 'outages') {
    const outage = new RandomOutage(seed, 'groups');
    return [outage, (fail) => compareWithLegacy(outage, seed, fail)];
  }
  if (kind === 'snapshots') {
    const edit = new RandomEdit(seed);
    return [edit, (fail) => checkEdit(edit, fail)];
  }
  const faults = new RandomFaults(kind, seed);
  return [faults, (fail) => (kind === 'mixed' ? playMixed : playFaults)(faults, fail)];
}

async function playSequence(
  sequence: RandomSequence | RandomPeaks,
  fail: Fail,
): Promise<RunResult['counts']> {
  const { cdn, random } = sequence;
  const judge = new Judge(cdn.start(), fail);
  const play = async (steps: readonly Step[]): Promise<void> => {
    for (const [what, apply, thenMs = 0] of steps) {
      sequence.apply(what, apply);
      judge.changed();
      await cdn.run(thenMs);
    }
  };
  await cdn.run(SETTLING_MS + 3000 * random());
  for (let round = 0; round < ROUNDS; round++) {
    await play(sequence.next());
    // Some rounds outlast the failover.
    await cdn.run((random() < 0.2 ? 75_000 : SETTLING_MS + 8000) - judge.truth.calmMs);
  }
  await play(sequence.last());
  return judge.counts;
}

/** Applies one fault or several. Some overlap with the reaction to the one before. */
async function strike(faults: RandomFaults, judge: Judge): Promise<void> {
  const { cdn, random } = faults;
  for (let isLast = false; !isLast;) {
    faults.next();
    judge.changed();
    isLast = random() < (faults.kind === 'mixed' ? 0.45 : 0.65);
    await cdn.run(faults.snapshotDueMs + (!isLast && random() < 0.7 ? 4000 * random() : 0));
  }
}

async function playFaults(faults: RandomFaults, fail: Fail): Promise<RunResult['counts']> {
  const { cdn, random } = faults;
  if (random() < 0.25) faults.startWithStatuses();
  if (random() < 0.1) faults.startWithDeadCachegroup();
  const judge = new Judge(cdn.start(), fail);
  await cdn.run(20_000 + 3000 * random());
  for (let round = 0; round < ROUNDS; round++) {
    await strike(faults, judge);
    await cdn.run(17_000);
    if (judge.isWaiting) await cdn.run(SETTLING_MS - 15_000);
  }
  return judge.counts;
}

async function playMixed(faults: RandomFaults, fail: Fail): Promise<RunResult['counts']> {
  const { cdn, random } = faults;
  const judge = new Judge(cdn, fail);
  const reference = new Reference(judge, fail);
  cdn.start();
  if (random() < 0.5) faults.startWithSickCaches();
  judge.changed();
  for (let round = 0; round <= ROUNDS; round++) {
    if (round > 0) await strike(faults, judge);
    await cdn.run(SETTLING_MS + 6000 * (round === 0 ? 1 : 1 + random()));
    await reference.compare();
  }
  return new Map([...judge.counts, ...reference.counts]);
}
