/** `npm run switch-off`. See "Special cases" in CONTRIBUTING.md. */
import fs from 'node:fs';
import path from 'node:path';
import { parseArgs } from 'node:util';
import { listProjectFiles, projectRoot, readProjectFile } from '../project-files.ts';
import { isInSuite, matchesAny } from '../suites.ts';
import { type Condition, conditionsIn } from './conditions.ts';
import { Copy } from './copy.ts';
import { Runner } from './runner.ts';

const SOURCES = 'monitor/{fleet/verdicts,peers}/*.ts';
/** Other quick tests use real sockets, and take long to fail. */
const TESTS = [
  'monitor/{fleet/verdicts,peers}/*.test.ts',
  'monitor/**/{reach-matrix,cr-states,monitor-groups,peer-states,protection-marks,metrics,alert-metrics,cdn-history}.test.ts',
  'e2e/simulation/**/*.test.ts',
];
const TYPE_CHECKER = 'the type checker';

const MAX_TEST_MS = 600_000;

const { values: options, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    tests: { type: 'string', multiple: true },
    long: { type: 'boolean', default: false },
    types: { type: 'boolean', default: false },
    // Most conditions pass a given test, so several are off at a time. But one can hide the fault of another.
    pool: { type: 'string', default: '16' },
    again: { type: 'boolean', default: false },
    results: { type: 'string', default: path.join(projectRoot, 'node_modules/.switch-off.jsonl') },
  },
});

const files = listProjectFiles();
const conditions = files
  .filter((file) => matchesAny(file, positionals.length > 0 ? positionals : [SOURCES]))
  .filter((file) => !file.endsWith('.test.ts'))
  .flatMap((file) => conditionsIn(file, readProjectFile(file)));
const isWanted = (file: string): boolean =>
  isInSuite(file, 'short') || (options.long && isInSuite(file, 'rest'));
const testFiles = files.filter((file) =>
  options.tests === undefined ? matchesAny(file, TESTS) && isWanted(file) : matchesAny(file, options.tests),
);

/** Returns the test that has noticed each condition. Later lines win, and other runs may append theirs at any time. */
function readResults(): Map<string, string | null> {
  const text = fs.existsSync(options.results) ? fs.readFileSync(options.results, 'utf8') : '';
  return new Map(text.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)])));
}

let saved = readResults();

function save({ key }: Condition, by: string | null): void {
  saved.set(key, by);
  fs.appendFileSync(options.results, `${JSON.stringify([key, by])}\n`);
}

const noticedBy = ({ key }: Condition): string | null => saved.get(key) ?? null;
const unnoticed = (some: readonly Condition[]): Condition[] => some.filter((one) => noticedBy(one) === null);

const copy = new Copy(conditions);
const runner = new Runner(copy.folder, testFiles);

interface Test {
  readonly name: string;
  readonly durationMs: number;
  readonly reached: readonly Condition[];
}

/** Runs the tests with all conditions on. Returns those that pass, the quickest first. */
async function measure(names: readonly string[]): Promise<Test[]> {
  const tests: Test[] = [];
  for (const name of names) {
    const { hasPassed, durationMs, reached } = await runner.run({ test: name, off: [] }, MAX_TEST_MS);
    if (hasPassed) tests.push({ name, durationMs, reached: reached.flatMap((id) => conditions[id] ?? []) });
    else {
      console.error(`fails with all conditions on: ${name}`);
      process.exitCode = 1;
    }
  }
  return tests.sort((a, b) => a.durationMs - b.durationMs);
}

async function passes({ name, durationMs }: Test, pool: readonly Condition[]): Promise<boolean> {
  const off = pool.map((one) => conditions.indexOf(one));
  // A new process is cold, and the machine may be busy.
  return (await runner.run({ test: name, off }, 10_000 + 10 * durationMs)).hasPassed;
}

/** Switches these conditions off, and saves the ones that the test notices. */
async function search(test: Test, pool: readonly Condition[]): Promise<void> {
  const [first] = pool;
  if (first === undefined || (await passes(test, pool))) return;
  const half = pool.length >> 1;
  if (half > 0) for (const part of [pool.slice(0, half), pool.slice(half)]) await search(test, part);
  // An earlier failure may have left something behind.
  else if (await passes(test, [])) save(first, test.name);
  else await runner.start();
}

/** Forgets each saved result that no longer holds. */
async function checkAgain(names: readonly string[]): Promise<void> {
  const before = Map.groupBy(conditions, noticedBy);
  for (const one of conditions) save(one, null);
  for (const one of copy.neededByTypes(before.get(TYPE_CHECKER) ?? [])) save(one, TYPE_CHECKER);
  for (const test of await measure(names.filter((name) => before.has(name))))
    for (const one of before.get(test.name) ?? []) await search(test, [one]);
}

async function searchWith(names: readonly string[]): Promise<void> {
  for (const test of await measure(names)) {
    saved = readResults();
    const left = unnoticed(test.reached);
    if (left.length > 0)
      console.error(
        `${unnoticed(conditions).length} left before ${test.name} (${Math.round(test.durationMs)} ms)`,
      );
    // Neighbours go into different pools, because one often covers for the other.
    const pools = Math.ceil(left.length / Number(options.pool));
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

const tests = await runner.start();
if (options.again) await checkAgain(tests);
if (unnoticed(conditions).length > 0) await searchWith(tests);
if (options.tests === undefined || options.types)
  for (const one of copy.neededByTypes(unnoticed(conditions))) save(one, TYPE_CHECKER);
printResults();
runner.stop();
