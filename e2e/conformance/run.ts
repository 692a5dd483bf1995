/** Compares a monitor with the recordings of the Go Traffic Monitor; see README.md. */

import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { messageOf } from '../../common/log.ts';
import { programFile } from '../../common/testing/programs.ts';
import { type CheckOptions, checkScenario, type ScenarioResult } from './check.ts';
import { splitCommand } from './command-line.ts';
import { type Options, parseOptions, usage } from './options.ts';
import { type Pending, readPending } from './pending.ts';
import { findScenarios, readScenario } from './scenario.ts';
import { abandonWorlds } from './world.ts';

const here = import.meta.dirname;
const ownMonitor = [process.execPath, programFile('monitor/main')];
const outputLinesShown = 25;

interface ScenarioCounts {
  passed: number;
  failed: number;
  skipped: number;
  differing: number;
}

async function main(): Promise<number> {
  let options: Options;
  try {
    options = parseOptions(process.argv.slice(2));
  } catch (error) {
    console.error(`${messageOf(error)}\n${usage}`);
    return 2;
  }
  if (options.help) {
    console.log(usage);
    return 0;
  }
  const all = findScenarios(path.join(here, 'scenarios'));
  const unknown = options.scenarios.filter(
    (name) => !all.some((directory) => path.basename(directory) === name),
  );
  const chosen = all.filter((directory) => isChosen(path.basename(directory), options));
  if (unknown.length > 0 || chosen.length === 0) {
    console.error(`no such scenario: ${[...unknown, ...options.only].join(', ')}`);
    return 2;
  }
  if (options.list) {
    for (const directory of chosen) {
      console.log(`${path.basename(directory)}: ${readScenario(directory).about ?? ''}`);
    }
    return 0;
  }
  const names = all.map((directory) => path.basename(directory));
  const pending = readPending(path.join(here, 'pending.json'), names);
  const started = performance.now();
  const counts = await runAll(chosen, options, pending);
  console.log(`${seconds(started)} s`);
  if (counts.differing > 0) console.log(`${counts.differing} checks differ as documented`);
  const skipped = counts.skipped > 0 ? `, ${counts.skipped} skipped` : '';
  console.log(`${counts.passed} passed, ${counts.failed} failed${skipped}`);
  return counts.failed > 0 ? 1 : 0;
}

function isChosen(name: string, { scenarios, only }: Options): boolean {
  return (
    (scenarios.length === 0 || scenarios.includes(name)) &&
    (only.length === 0 || only.some((text) => name.includes(text)))
  );
}

async function runAll(
  directories: readonly string[],
  options: Options,
  pending: Pending,
): Promise<ScenarioCounts> {
  const counts: ScenarioCounts = { passed: 0, failed: 0, skipped: 0, differing: 0 };
  const checkOptions: CheckOptions = {
    command: commandOf(options.monitor),
    differences: path.resolve(options.differences ?? path.join(here, 'differences')),
    keep: options.keep,
    skipQuirks: options.skipQuirks,
    verbose: options.verbose,
  };
  /** Scenarios that failed in the parallel run and get a second run alone. */
  const again: string[] = [];
  const run = async (directory: string, isSecond: boolean): Promise<void> => {
    const name = path.basename(directory);
    const reason = pending.get(name) ?? null;
    const started = performance.now();
    const result = await checkScenario(directory, checkOptions);
    report(name, result, seconds(started), reason, options.verbose);
    if (result.problems.length > 0 && reason === null && !isSecond) {
      again.push(directory);
      return;
    }
    counts.differing += result.differences.length;
    if (result.problems.length === 0) counts.passed++;
    else if (reason === null) counts.failed++;
    else counts.skipped++;
  };
  const work = directories.flatMap((directory) => Array.from({ length: options.repeat }, () => directory));
  const worker = async (): Promise<void> => {
    for (let directory = work.shift(); directory !== undefined; directory = work.shift()) {
      const why = whySkipped(directory, options, pending);
      if (why === null) await run(directory, false);
      else {
        counts.skipped++;
        console.log(`SKIP ${path.basename(directory)} (${why})`);
      }
    }
  };
  await Promise.all(Array.from({ length: Math.min(options.jobs, work.length) }, worker));
  // A busy machine can make a scenario fail; a wrong monitor fails it twice.
  for (const directory of again) {
    console.log(`needed a second run: ${path.basename(directory)}`);
    await run(directory, true);
  }
  return counts;
}

/** Returns the reason to skip a scenario, or null to run it. */
function whySkipped(directory: string, options: Options, pending: Pending): string | null {
  const reason = pending.get(path.basename(directory)) ?? null;
  return unmetNeed(directory) ?? (reason === null || options.pending ? null : `pending: ${reason}`);
}

/** Describes a missing prerequisite of a scenario, or returns null. */
function unmetNeed(directory: string): string | null {
  if (readScenario(directory).https && spawnSync('openssl', ['version']).status !== 0) {
    return 'needs openssl to create a certificate';
  }
  return null;
}

/**
 * Splits the monitor's command into arguments. File paths become absolute, because it runs in another folder.
 */
function commandOf(monitor: string | null): string[] {
  if (monitor === null) return [...ownMonitor, '-opsCfg', '{opsCfg}', '-config', '{tmCfg}'];
  return splitCommand(monitor).map((word, index) => {
    const mayBeFile = (index > 0 || word.includes('/')) && !word.startsWith('-');
    return mayBeFile && fs.existsSync(word) ? path.resolve(word) : word;
  });
}

function report(
  name: string,
  result: ScenarioResult,
  took: string,
  pending: string | null,
  verbose: boolean,
): void {
  const { checks, problems, differences, output } = result;
  const about = `${name} (${checks} checks, ${took} s)`;
  if (problems.length === 0) {
    const differs = differences.length > 0 ? `; differs as documented: ${differences.join(', ')}` : '';
    const surprise = pending === null ? '' : '; passes, so remove it from pending.json';
    console.log(`PASS ${about}${differs}${surprise}`);
    return;
  }
  const lines = [pending === null ? `FAIL ${about}` : `SKIP ${about}, which fails (pending: ${pending})`];
  for (const problem of problems) {
    lines.push(`  ${problem.id}  ${problem.route}`.trimEnd(), ...problem.lines.map((line) => `    ${line}`));
  }
  if (verbose && output !== '') {
    const end = output.trimEnd().split('\n').slice(-outputLinesShown);
    lines.push('  monitor output:', ...end.map((line) => `    | ${line}`));
  }
  console.log(lines.join('\n'));
}

function seconds(since: number): string {
  return ((performance.now() - since) / 1000).toFixed(1);
}

for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) {
  process.on(signal, () => process.exit(130));
}
process.on('exit', abandonWorlds);
process.exitCode = await main();
// Exit even if a handle is still open.
setTimeout(() => process.exit(), 200).unref();
