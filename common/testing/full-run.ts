import { randomInt } from 'node:crypto';

/** True with `FULL=yes`: tests also run their slow cases, which CI leaves out. */
export const isFullRun = process.env['FULL'] === 'yes';

/** The seed of all random cases: `SEED` if set, a new one with `FULL=yes`, otherwise always the same. */
export const seed = Number(process.env['SEED'] ?? (isFullRun ? randomInt(2 ** 31) : 1));

/** Returns the number of random cases: `quick`, or `full` with `FULL=yes`. */
export const randomRuns = (quick: number, full: number): { numRuns: number } => ({
  numRuns: isFullRun ? full : quick,
});
