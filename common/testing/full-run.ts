/** True with `FULL=yes`: tests also run their slow cases, which CI leaves out. */
export const isFullRun = process.env['FULL'] === 'yes';

/** Returns the number of random cases: `quick`, or `full` with `FULL=yes`. */
export const randomRuns = (quick: number, full: number): { numRuns: number } => ({
  numRuns: isFullRun ? full : quick,
});
