/** Compares a program with its baselines in turns, so that a change in the machine's speed affects all of them. */

export interface Window {
  readonly warmupMs: number;
  readonly measureMs: number;
}

/** Reads a list of positive numbers, separated by commas, from an environment variable. */
export function chosenNumbers(variable: string, defaults: readonly number[]): readonly number[] {
  const text = process.env[variable];
  const numbers = text?.split(',').map(Number) ?? defaults;
  if (numbers.every((number) => number > 0)) return numbers;
  throw new Error(`${variable} must be a positive number, or several with commas, not "${text}"`);
}

/** Reads BENCH_SECONDS, the length of both the warm-up and the measurement of one turn. */
export function chosenWindow(): Window {
  const [seconds = 0] = chosenNumbers('BENCH_SECONDS', [6]);
  return { warmupMs: seconds * 1000, measureMs: seconds * 1000 };
}

/** Measures each program once per round, for BENCH_ROUNDS rounds. Every other round runs in reverse order. */
export async function inTurns<Name extends string, Result>(
  names: readonly Name[],
  measure: (name: Name) => Promise<Result>,
): Promise<(name: Name) => readonly Result[]> {
  const [rounds = 0] = chosenNumbers('BENCH_ROUNDS', [3]);
  const results = new Map<Name, Result[]>(names.map((name) => [name, []]));
  for (let round = 0; round < rounds; round++) {
    for (const name of round % 2 === 0 ? names : names.toReversed())
      results.get(name)?.push(await measure(name));
  }
  return (name) => results.get(name) ?? [];
}

/** Returns the middle value, or the mean of the two middle ones. */
export function median(values: readonly number[]): number {
  const sorted = values.toSorted((a, b) => a - b);
  const at = (index: number): number => sorted[index] ?? Number.NaN;
  return (at((sorted.length - 1) >> 1) + at(sorted.length >> 1)) / 2;
}

/** Divides each round's value by the baseline of that round, and returns "median (lowest to highest)". */
export function ratioCell(values: readonly number[], baselines: readonly number[]): string {
  const ratios = values.map((value, round) => value / (baselines[round] ?? Number.NaN));
  const [middle, lowest, highest] = [median(ratios), Math.min(...ratios), Math.max(...ratios)];
  const range = ratios.length > 1 ? ` (${lowest.toFixed(2)} to ${highest.toFixed(2)})` : '';
  return `${middle.toFixed(2)}${range}`;
}

/** Formats a fraction as a percentage. */
export const percent = (fraction: number): string => `${(fraction * 100).toFixed(1)} %`;

/** Prints a row of a Markdown table. */
export function printRow(...cells: readonly (string | number)[]): void {
  console.log(`| ${cells.join(' | ')} |`);
}

/** Prints the header of a Markdown table. */
export function printHeader(...titles: readonly string[]): void {
  printRow(...titles);
  printRow(...titles.map(() => '---'));
}
