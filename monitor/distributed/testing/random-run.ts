/** Runs the CDN and the faults of one seed, and checks the monitors. */
import { stackOf } from '../../../common/log.ts';
import { KNOWN_FAILURES } from './known-failures.ts';
import { Promises, SETTLED_MS } from './promises.ts';
import type { Kind } from './random-cdn.ts';
import { RandomFaults } from './random-faults.ts';
import { Reference, SETTLING_MS } from './reference.ts';
import { Truth } from './truth.ts';

export interface Failure {
  /** The name of the known failure that it matches, or null. */
  readonly known: string | null;
  /** The command that repeats it, and its timeline. */
  readonly message: string;
}

export interface RunResult {
  /** The first of each known failure, and the first other one. */
  readonly failures: readonly Failure[];
  /** The number of checks of each kind, so that a test can see that they apply. */
  readonly counts: ReadonlyMap<string, number>;
  /** All faults and verdicts. */
  readonly timeline: string;
}

type Fail = (monitor: string, cache: string, text: string, known?: string) => void;

const ROUNDS = 3;

/** The same kind and seed always give the same result. */
export async function runSeed(kind: Kind, seed: number): Promise<RunResult> {
  const faults = new RandomFaults(kind, seed);
  const { cdn, timeline } = faults;
  const failures: Failure[] = [];
  const fail: Fail = (monitor, cache, text, name) => {
    const known = name ?? null;
    if (failures.some((one) => one.known === known)) return;
    const command = `npm run simulate -- ${kind} --seed ${seed}`;
    failures.push({ known, message: `${command}\n${timeline.explain(monitor, cache, text)}` });
  };
  cdn.onVerdict = (monitor, cache) => timeline.addVerdict(monitor, cache);
  const counts = await (kind === 'mixed' ? compare : checkPromises)(faults, fail).catch((error: unknown) => {
    fail('', '', stackOf(error));
    return new Map<string, number>();
  });
  return { failures, counts, timeline: timeline.toString() };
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
    await cdn.run(SETTLED_MS);
    if (promises.check(false)) continue;
    await cdn.run(cdn.rules.groupFailoverMs);
    promises.check(true);
  }
  return promises.counts;
}

async function compare(faults: RandomFaults, fail: Fail): Promise<RunResult['counts']> {
  const { cdn, random } = faults;
  const truth = new Truth(cdn);
  const reference = new Reference(truth, (one) => {
    const known = KNOWN_FAILURES.find(({ matches }) => matches(one));
    fail(one.monitor.name, one.about === 'cache' ? one.cache.name : '', one.text, known?.name);
  });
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
