/** The result of one test. */
export interface TestResult {
  /** The full name, including its suites. */
  readonly name: string;
  /** The file that defines it. */
  readonly file: string;
  readonly outcome: 'passed' | 'failed' | 'skipped';
  /** The reason for a skip, or empty if unknown. */
  readonly reason: string;
}

export interface TestCounts {
  readonly passed: number;
  readonly failed: number;
  readonly skipped: number;
}

/** The last line of a test run: `3 passed, 1 failed, 2 skipped`. CI reads it. */
export function closingLine({ passed, failed, skipped }: TestCounts): string {
  const line = `${passed} passed, ${failed} failed`;
  return skipped > 0 ? `${line}, ${skipped} skipped` : line;
}

/** Reads a closing line back from the end of a program's output; null when there is none. */
export function readClosingLine(output: string): TestCounts | null {
  const last = output.trimEnd().split('\n').at(-1) ?? '';
  const found = /^(\d+) passed, (\d+) failed(?:, (\d+) skipped)?$/.exec(last);
  if (found === null) return null;
  const [, passed, failed, skipped = 0] = found;
  return { passed: Number(passed), failed: Number(failed), skipped: Number(skipped) };
}

export function countResults(results: readonly TestResult[]): TestCounts {
  const count = (outcome: TestResult['outcome']): number =>
    results.filter((result) => result.outcome === outcome).length;
  return { passed: count('passed'), failed: count('failed'), skipped: count('skipped') };
}

export const failuresOf = (results: readonly TestResult[]): readonly TestResult[] =>
  results.filter(({ outcome }) => outcome === 'failed');

/** The combined results of a run and the rerun of its failures. */
export interface MergedResults {
  readonly results: readonly TestResult[];
  /** Tests that failed once and passed once. */
  readonly unstable: readonly TestResult[];
}

/** Name of the result of a process that ended before its tests did, or without running any. */
export const UNFINISHED = 'the test process runs to its end';

/** A test fails if it fails in both runs, or in the second if the first did not reach it. */
export function mergeRerun(first: readonly TestResult[], second: readonly TestResult[]): MergedResults {
  const failedAgain = new Set(
    identified(second)
      .filter(([, { outcome }]) => outcome === 'failed')
      .map(([id]) => id),
  );
  const unstable: TestResult[] = [];
  const results = identified(first).map(([id, result]): TestResult => {
    if (result.outcome !== 'failed' || failedAgain.has(id)) return result;
    unstable.push(result);
    return { ...result, outcome: 'passed' };
  });
  const known = new Set(identified(first).map(([id]) => id));
  const added = identified(second).flatMap(([id, result]) => (known.has(id) ? [] : [result]));
  return { results: [...results, ...added], unstable };
}

/** Gives each result a unique id. Table tests may share a name, so their order is part of it. */
function identified(results: readonly TestResult[]): readonly (readonly [id: string, TestResult])[] {
  const counts = new Map<string, number>();
  return results.map((result) => {
    const name = `${result.file}\0${result.name}`;
    const count = (counts.get(name) ?? 0) + 1;
    counts.set(name, count);
    return [`${name}\0${count}`, result];
  });
}
