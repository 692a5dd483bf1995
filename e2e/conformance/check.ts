import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import type { RunContext } from './canonical.ts';
import { compare, describe, type Mismatch } from './compare.ts';
import type { Json, JsonObject } from './json.ts';
import type { Check } from './scenario.ts';
import { runScenario } from './steps.ts';
import type { WorldOptions } from './world.ts';

export interface CheckOptions extends WorldOptions {
  /** Folder of the documented differences: SCENARIO/ID.json. */
  readonly differences: string;
  /** Skips the checks that a scenario marks as quirks of the Go monitor. */
  readonly skipQuirks: boolean;
  readonly verbose: boolean;
}

export interface Problem {
  readonly id: string;
  readonly route: string;
  readonly lines: readonly string[];
}

export interface ScenarioResult {
  readonly checks: number;
  readonly problems: readonly Problem[];
  /** The checks that differ as documented, each with its number in DIFFERENCES.md. */
  readonly differences: readonly string[];
  /** The tail of the monitor's output. */
  readonly output: string;
}

/** A deliberate deviation from the recording for one check. */
export interface Difference {
  readonly defect: string;
  readonly why: string;
  readonly expected: Json;
}

/** Long, because on a busy machine polls fail and verdicts recover later. Only failing checks wait for it. */
const settleTimeoutMs = 20_000;
const retryEveryMs = 150;
const maxMismatchesShown = 15;

/** Runs a scenario and compares each check with its recording. */
export async function checkScenario(directory: string, options: CheckOptions): Promise<ScenarioResult> {
  let checks = 0;
  const problems: Problem[] = [];
  const differences: string[] = [];
  const { output, failure } = await runScenario(directory, options, async (check, observe, world) => {
    if (check.quirk !== undefined && options.skipQuirks) return;
    checks++;
    const route = 'route' in check ? check.route : '';
    const recorded = recordedAnswers(directory, check.id);
    if (recorded.length === 0) {
      problems.push({ id: check.id, route, lines: [`expected/${check.id}.json is missing`] });
      return;
    }
    const difference = readDifference(options.differences, path.basename(directory), check.id);
    const expectations = difference === null ? recorded : [...recorded, difference.expected];
    // A monitor's answers need time to settle, so a check that fails is repeated for a while.
    const end = performance.now() + (check.retryMs ?? settleTimeoutMs);
    let best = closest(check, expectations, await observe(), world.context);
    while (best.mismatches.length > 0 && check.do !== 'sample' && performance.now() <= end) {
      await sleep(retryEveryMs, undefined, { signal: world.abort.signal });
      best = closest(check, expectations, await observe(), world.context);
    }
    if (best.mismatches.length > 0) {
      problems.push({ id: check.id, route, lines: describeMismatches(check, best.mismatches) });
    } else if (difference !== null && best.expected === difference.expected) {
      differences.push(`${check.id} (${difference.defect})`);
    }
  });
  if (failure !== null) problems.push({ id: '(run)', route: '', lines: describeFailure(failure, options) });
  return { checks, problems, differences, output };
}

/** Returns the expectation with the fewest mismatches, and those mismatches. */
function closest(
  check: Check,
  expectations: readonly Json[],
  actual: JsonObject,
  context: RunContext,
): { readonly expected: Json | undefined; readonly mismatches: readonly Mismatch[] } {
  const compareOne = check.do === 'sample' ? compareSample : compare;
  return expectations
    .map((expected) => ({ expected, mismatches: compareOne(expected, actual, context) }))
    .reduce((best, one) => (one.mismatches.length < best.mismatches.length ? one : best));
}

/** All sampled values must be allowed ones, and the last must fit. */
function compareSample(expected: Json, actual: JsonObject, context: RunContext): Mismatch[] {
  const { allowed, last } = expected as { allowed: Json[]; last: Json };
  const sampled = actual as { allowed: Json[]; last: Json };
  const strange = sampled.allowed.flatMap((value, i): Mismatch[] => {
    const fits = allowed.some((one) => compare(one, value, context).length === 0);
    const why = 'is not one of the allowed states';
    return fits ? [] : [{ path: `/allowed/${i}`, why, expected: allowed, actual: value }];
  });
  return [...compare(last, sampled.last, context, '/last'), ...strange];
}

/** Returns the recording of a check, and the alternative in `alt/` if there is one. */
function recordedAnswers(directory: string, id: string): Json[] {
  const file = path.join(directory, 'expected', `${id}.json`);
  const alternative = path.join(directory, 'alt', `${id}.json`);
  return [file, alternative].filter((name) => fs.existsSync(name)).map(readJson);
}

/** Returns the documented difference for this check, or null if there is none. */
function readDifference(folder: string, scenario: string, id: string): Difference | null {
  const file = path.join(folder, scenario, `${id}.json`);
  return fs.existsSync(file) ? parseDifference(readJson(file), file) : null;
}

/** Validates a difference: it needs a number, a reason and an expectation. */
function parseDifference(document: Json, file: string): Difference {
  const { defect, why, expected } = (document ?? {}) as { [Key in keyof Difference]?: Json };
  const numbered = typeof defect === 'string' && /^D\d+$/.test(defect);
  if (!numbered || typeof why !== 'string' || why.length < 20 || expected === undefined) {
    throw new Error(`${file}: a difference needs "defect" (like D39), "why" (a sentence) and "expected"`);
  }
  return { defect, why, expected };
}

function readJson(file: string): Json {
  return JSON.parse(fs.readFileSync(file, 'utf8')) as Json;
}

function describeMismatches(check: Check, mismatches: readonly Mismatch[]): string[] {
  const lines = mismatches.slice(0, maxMismatchesShown).flatMap(describe);
  if (check.quirk !== undefined) lines.unshift(`(a quirk of the recorded monitor: ${check.quirk})`);
  if (mismatches.length > maxMismatchesShown)
    lines.push(`… and ${mismatches.length - maxMismatchesShown} more`);
  return lines;
}

function describeFailure(failure: Error, { verbose }: CheckOptions): string[] {
  // These messages are enough; any other error may be a bug of this program and needs its stack.
  const plain = /ms for: |longer than|ended early/.test(failure.message);
  return verbose && !plain && failure.stack !== undefined ? [failure.stack] : [failure.message];
}
