/**
 * `npm run test:all [-- PART…]`: runs the parts one after the other, even if one fails, and prints a summary.
 * The exit status is 1 if any has failed.
 */
import path from 'node:path';
import { seed } from '../common/testing/full-run.ts';
import { phases } from './phases.ts';
import { endProgramsOnInterrupt, isInterrupted, runProgram } from './run-program.ts';

/** A last resort: each job of a part has its own limit. */
const PART_LIMIT_MS = 24 * 3_600_000;

/** The lines of `test.ts` that the summary repeats. */
const TOTAL = /^\d+ passed, \d+ failed.*/gm;
const PROBLEM = /^(FAILED|NEEDED A SECOND RUN|SKIPPED: \d+ tests): .*/gm;

async function runPart(name: string): Promise<{ readonly succeeded: boolean; readonly summary: string }> {
  console.log(`\n=== ${name}`);
  const startMs = performance.now();
  const { succeeded, output } = await runProgram(
    process.execPath,
    [path.join(import.meta.dirname, 'test.ts'), name],
    { environment: { ...process.env, SEED: String(seed) }, limitMs: PART_LIMIT_MS, isShown: true },
  );
  const minutes = ((performance.now() - startMs) / 60_000).toFixed(1).padStart(5);
  const total = output.match(TOTAL)?.at(-1) ?? 'no result';
  const heading = `${succeeded ? '✔' : '✖'} ${minutes} min  ${name}: ${total}`;
  return { succeeded, summary: [heading, ...(output.match(PROBLEM) ?? [])].join('\n    ') };
}

async function main(names: readonly string[]): Promise<void> {
  const runs = [];
  for (const name of names.length > 0 ? names : phases.map((phase) => phase.name)) {
    if (!isInterrupted()) runs.push(await runPart(name));
  }
  console.log([`\n=== summary, SEED=${seed}`, ...runs.map(({ summary }) => summary)].join('\n'));
  if (!isInterrupted() && runs.some(({ succeeded }) => !succeeded)) process.exitCode = 1;
}

endProgramsOnInterrupt();
await main(process.argv.slice(2));
