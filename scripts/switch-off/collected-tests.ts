/** Stands in for `node:test`, so that one warm process can run any test again and again. */
import { registerHooks } from 'node:module';
import { mock } from 'node:test';

type Body = (context: object) => unknown;

export interface Test {
  /** Its file and its titles. */
  readonly name: string;
  readonly body: Body;
}

const titles: string[] = [];
const collected: Test[] = [];

export function it(title: string, ...rest: unknown[]): void {
  collected.push({ name: [...titles, title].join(' > '), body: rest.at(-1) as Body });
}

export function describe(title: string, ...rest: unknown[]): void {
  titles.push(title);
  (rest.at(-1) as () => void)();
  titles.pop();
}

export { it as test, mock };

registerHooks({
  resolve: (specifier, context, next) =>
    next(specifier === 'node:test' ? import.meta.url : specifier, context),
});

export async function testsIn(folder: string, file: string): Promise<Test[]> {
  titles.splice(0, titles.length, file);
  await import(`${folder}/${file}`);
  return collected.splice(0);
}

let fail = (_error: unknown): void => {};
process.on('uncaughtException', (error) => fail(error));

const { setTimeout, clearTimeout } = globalThis;

/** Returns false if the test fails, or waits for longer than `limitMs`. */
export async function passes({ body }: Test, limitMs: number): Promise<boolean> {
  const cleanUps: (() => unknown)[] = [() => mock.timers.reset(), () => mock.reset()];
  const context = { mock, after: (one: () => unknown) => cleanUps.push(one), diagnostic() {}, skip() {} };
  const { promise: failure, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(reject, limitMs);
  fail = reject;
  const succeeds = (work: () => unknown): Promise<boolean> =>
    Promise.race([(async () => work())(), failure]).then(
      () => true,
      () => false,
    );
  const hasPassed = await succeeds(() => body(context));
  for (const cleanUp of cleanUps.reverse()) await succeeds(cleanUp);
  clearTimeout(timer);
  return hasPassed;
}
