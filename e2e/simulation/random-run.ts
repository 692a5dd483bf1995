/** Runs the CDN and the faults of one seed, and checks the monitors. */

import { stackOf } from '../../common/log.ts';
import { compareWithLegacy } from './beside-legacy.ts';
import { checkEdit } from './edit-checks.ts';
import { type Fail, LOST_OWNER_MS, Promises, SETTLED_MS } from './promises.ts';
import type { Kind } from './random-cdn.ts';
import { RandomEdit } from './random-edit.ts';
import { RandomFaults } from './random-faults.ts';
import { RandomOutage } from './random-outage.ts';
import { Reference, SETTLING_MS } from './reference.ts';
import { Truth } from './truth.ts';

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
  if (kind === 'outages') {
    const outage = new RandomOutage(seed, 'groups');
    return [outage, (fail) => compareWithLegacy(outage, seed, fail)];
  }
  if (kind === 'snapshots') {
    const edit = new RandomEdit(seed);
    return [edit, (fail) => checkEdit(edit, fail)];
  }
  const faults = new RandomFaults(kind, seed);
  return [faults, (fail) => (kind === 'mixed' ? compare : checkPromises)(faults, fail)];
}

/** Applies one fault or several. Some overlap with the reaction to the one before. */
async function strike(
  faults: RandomFaults,
  changed: () => void,
  run: (ms: number) => Promise<unknown>,
): Promise<void> {
  const { random } = faults;
  for (let isLast = false; !isLast; ) {
    faults.next();
    changed();
    isLast = random() < (faults.kind === 'mixed' ? 0.45 : 0.65);
    await run(faults.snapshotDueMs + (!isLast && random() < 0.7 ? 4000 * random() : 0));
  }
}

async function checkPromises(faults: RandomFaults, fail: Fail): Promise<RunResult['counts']> {
  const { cdn, random } = faults;
  if (random() < 0.25) faults.startWithStatuses();
  if (random() < 0.1) faults.startWithDeadCachegroup();
  const promises = new Promises(new Truth(cdn), fail);
  await cdn.start().run(SETTLED_MS + 3000 * cdn.rules.families.length * (1 + random()));
  promises.changed();
  await promises.checkStarted();
  for (let round = 0; round < ROUNDS; round++) {
    await strike(
      faults,
      () => promises.changed(),
      (ms) => cdn.run(ms),
    );
    const struckMs = cdn.clock.nowMs;
    for (const ms of [SETTLED_MS, LOST_OWNER_MS, SETTLED_MS + cdn.rules.groupFailoverMs]) {
      await cdn.run(struckMs + ms - cdn.clock.nowMs);
      if (promises.check(ms)) break;
    }
  }
  return promises.counts;
}

async function compare(faults: RandomFaults, fail: Fail): Promise<RunResult['counts']> {
  const { cdn, random } = faults;
  const truth = new Truth(cdn);
  const reference = new Reference(truth, fail);
  const changed = (): void => {
    truth.changed();
    reference.changed();
  };
  cdn.start();
  if (random() < 0.5) faults.startWithSickCaches();
  changed();
  await reference.watch(SETTLING_MS);
  for (let round = 0; round < ROUNDS; round++) {
    await strike(faults, changed, (ms) => reference.watch(ms));
    await reference.watch(SETTLING_MS + 6000 * random());
  }
  return reference.counts;
}
