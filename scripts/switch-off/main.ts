/** `npm run switch-off`. See "Special cases" in CONTRIBUTING.md. */
import fs from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { listProjectFiles, projectRoot, readProjectFile } from '../project-files.ts';
import { isInSuite, matchesAny } from '../suites.ts';
import { globalSetup } from '../test-setup.ts';
import { passes, type Test, testsIn } from './collected-tests.ts';
import { type Condition, conditionsIn } from './conditions.ts';
import { Copy } from './copy.ts';

const SOURCES = 'monitor/{fleet/verdicts,peers}/*.ts';
const TESTS = ['monitor/{fleet,peers,serve}/**/*.test.ts', 'e2e/simulation/**/*.test.ts'];
const TYPE_CHECKER = 'the type checker';

/** Most conditions pass a given test, so they are tried in pools. In a larger one, they hide or add up their faults. */
const POOL = 32;

const MAX_TEST_MS = 600_000;

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    tests: { type: 'string', multiple: true },
    long: { type: 'boolean', default: false },
    again: { type: 'boolean', default: false },
    results: { type: 'string', default: path.join(projectRoot, 'node_modules/.switch-off.jsonl') },
  },
});

const files = listProjectFiles();
const conditions = files
  .filter((file) => matchesAny(file, positionals.length > 0 ? positionals : [SOURCES]))
  .filter((file) => !file.endsWith('.test.ts'))
  .flatMap((file) => conditionsIn(file, readProjectFile(file)));
const testFiles = (options.tests ?? TESTS).flatMap((glob) =>
  files.filter(
    (file) =>
      path.matchesGlob(file, glob) &&
      (options.tests !== undefined || isInSuite(file, 'short') || (options.long && isInSuite(file, 'rest'))),
  ),
);

/** The test that has noticed each condition, keyed by the condition's key. Later lines of the file win. */
const saved = new Map<string, string | null>(
  fs.existsSync(options.results)
    ? fs
        .readFileSync(options.results, 'utf8')
        .split('\n')
        .filter(Boolean)
        .map((line) => JSON.parse(line))
    : [],
);

function save({ key }: Condition, by: string | null): void {
  saved.set(key, by);
  fs.appendFileSync(options.results, `${JSON.stringify([key, by])}\n`);
}

const noticedBy = ({ key }: Condition): string | null => saved.get(key) ?? null;
const unnoticed = (some: readonly Condition[]): Condition[] => some.filter((one) => noticedBy(one) === null);

const now = performance.now.bind(performance);
const [isOff, hasMattered] = [new Uint8Array(conditions.length), new Uint8Array(conditions.length)];
let [calls, endMs] = [0, 0];

Object.assign(globalThis, {
  isSwitchedOff(id: number): boolean {
    if (++calls % 4096 === 0 && now() > endMs) throw new Error('the test does not end');
    hasMattered[id] = 1;
    return isOff[id] === 1;
  },
});

async function run(test: Test, off: readonly Condition[], limitMs: number): Promise<boolean> {
  for (const [id, one] of conditions.entries()) isOff[id] = Number(off.includes(one));
  hasMattered.fill(0);
  endMs = now() + limitMs;
  return await passes(test, limitMs);
}

interface MeasuredTest extends Test {
  readonly durationMs: number;
  /** Switching off any other condition changes nothing in this test. */
  readonly reached: readonly Condition[];
}

/** Runs the tests with all conditions on. Returns those that pass, the quickest first. */
async function measure(tests: readonly Test[]): Promise<MeasuredTest[]> {
  const measured: MeasuredTest[] = [];
  for (const test of tests) {
    const startMs = now();
    const hasPassed = await run(test, [], MAX_TEST_MS);
    const reached = conditions.filter((_, id) => hasMattered[id] === 1);
    if (hasPassed) measured.push({ ...test, reached, durationMs: now() - startMs });
    else console.error(`fails with all conditions on: ${test.name}`);
  }
  return measured.sort((a, b) => a.durationMs - b.durationMs);
}

/** Switches these conditions off, and saves the ones that the test notices. */
async function search(test: MeasuredTest, pool: readonly Condition[]): Promise<void> {
  const limitMs = 2000 + 10 * test.durationMs;
  const [first] = pool;
  if (first === undefined || (await run(test, pool, limitMs))) return;
  const half = pool.length >> 1;
  if (half > 0) for (const part of [pool.slice(0, half), pool.slice(half)]) await search(test, part);
  // Outside the simulation, a test may fail for other reasons.
  else if (test.name.startsWith('e2e/') || (await run(test, [], limitMs))) save(first, test.name);
}

/** Forgets each saved result that no longer holds. */
async function checkAgain(tests: readonly Test[]): Promise<void> {
  const before = Map.groupBy(conditions, noticedBy);
  for (const one of conditions) save(one, null);
  for (const test of await measure(tests.filter(({ name }) => before.has(name))))
    for (const one of before.get(test.name) ?? []) await search(test, [one]);
}

async function searchWith(tests: readonly Test[]): Promise<void> {
  for (const test of await measure(tests)) {
    const left = unnoticed(test.reached);
    if (left.length > 0) console.error(`${unnoticed(conditions).length} left before ${test.name}`);
    // Neighbours go into different pools, because one often covers for the other.
    const pools = Math.ceil(left.length / POOL);
    for (const pool of Map.groupBy(left, (_, index) => index % pools).values()) await search(test, pool);
  }
}

function printResults(): void {
  for (const { file, line, text, offValue } of unnoticed(conditions))
    console.log(`${file}:${line} may be ${offValue}: ${text}`);
  const noticed = conditions.flatMap((one) => noticedBy(one)?.split(' > ')[0] ?? []);
  const short = noticed.filter((by) => by === TYPE_CHECKER || isInSuite(by, 'short'));
  console.log(
    `Of ${conditions.length} conditions, npm test notices ${short.length}, and CI ${noticed.length}.`,
  );
}

globalSetup();
const copy = new Copy(conditions);
const tests: Test[] = [];
for (const file of testFiles) tests.push(...(await testsIn(copy.folder, file)));
if (options.again) await checkAgain(tests);
if (unnoticed(conditions).length > 0) await searchWith(tests);
if (options.tests === undefined)
  for (const one of copy.neededByTypes(unnoticed(conditions))) save(one, TYPE_CHECKER);
printResults();
// Failed tests may have left servers open.
process.exit();
