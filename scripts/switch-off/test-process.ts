/** Runs tests on request, with some conditions switched off. It stays warm, which makes the simulation much faster. */
import { registerHooks } from 'node:module';
import { globalSetup } from '../test-setup.ts';
import { collect, mock, tests } from './node-test.ts';

export interface Request {
  readonly test: string;
  readonly off: readonly number[];
}

export interface Result {
  readonly hasPassed: boolean;
  /** Switching off any other condition changes nothing in this test. */
  readonly reached: readonly number[];
  readonly durationMs: number;
}

const MAX_CONDITIONS = 2 ** 14;
const [isOff, isReached] = [new Uint8Array(MAX_CONDITIONS), new Uint8Array(MAX_CONDITIONS)];
const now = performance.now.bind(performance);
let fail = (_error: unknown): void => {};

function switched(id: number, offValue: boolean, value: unknown): unknown {
  if (Boolean(value) === offValue) return value;
  isReached[id] = 1;
  return isOff[id] === 1 ? offValue : value;
}

async function run({ test, off }: Request): Promise<Result> {
  isReached.fill(0);
  isOff.fill(0);
  for (const id of off) isOff[id] = 1;
  const cleanUps: (() => unknown)[] = [() => mock.timers.reset(), () => mock.reset()];
  const context = { mock, after: (one: () => unknown) => cleanUps.push(one), diagnostic() {}, skip() {} };
  const { promise: uncaught, reject } = Promise.withResolvers<never>();
  const succeeds = (work: () => unknown): Promise<boolean> =>
    Promise.race([(async () => work())(), uncaught]).then(
      () => true,
      () => false,
    );
  const startMs = now();
  fail = reject;
  const hasPassed = await succeeds(() => tests.get(test)?.(context));
  for (const cleanUp of cleanUps.reverse()) await succeeds(cleanUp);
  const reached = [...isReached.keys()].filter((id) => isReached[id] === 1);
  return { hasPassed, reached, durationMs: now() - startMs };
}

const standIn = import.meta.resolve('./node-test.ts');
registerHooks({ resolve: (name, context, next) => next(name === 'node:test' ? standIn : name, context) });
Object.assign(globalThis, { switched });
globalSetup();
const [folder = '', ...files] = process.argv.slice(2);
for (const file of files) await collect(folder, file);
process.on('uncaughtException', (error) => fail(error));
process.on('disconnect', () => process.exit());
process.on('message', async (request: Request) => process.send?.(await run(request)));
process.send?.([...tests.keys()]);
