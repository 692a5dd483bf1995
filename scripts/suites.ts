/** Decides which command runs a test file. */
import path from 'node:path';
import { slowFiles } from './slow-tests.ts';

/** `short` is `npm test`, and `rest` is `npm run test:rest`. CI runs both. `whole` has both, and the slow tests. */
export type Suite = 'short' | 'rest' | 'whole';

const SCENARIOS = 'e2e/simulation/scenarios';

const longSimulations = {
  'simulated verdicts': `${SCENARIOS}/{outages,protection,scale-out,verdicts}.test.ts`,
  'simulated outages of monitors and paths': `${SCENARIOS}/{blindness,silence,slow-paths,uplinks}.test.ts`,
  'simulated trouble of hosts': `${SCENARIOS}/{own-trouble,coincidences,peer-verdicts}.test.ts`,
  'simulated untidy outages': `${SCENARIOS}/{untidy-outages,judge,defaults}.test.ts`,
  'simulated groups and sites': 'e2e/simulation/**/{cut-off,make-before-break,sites,simulation}.test.ts',
  'simulated snapshots and costs': `${SCENARIOS}/{own-share,snapshots}.test.ts`,
  // It turns on V8's counters, so it shares its process with no other.
  'work of a calm minute': `${SCENARIOS}/calm-work.test.ts`,
  'random CDNs': `${SCENARIOS}/random-faults.test.ts`,
  'seeds that found faults': `${SCENARIOS}/found-faults.test.ts`,
};

/** The tests of the simulation. Those of one entry share a process, because the monitor's code takes long to warm up. */
export const simulations = {
  ...longSimulations,
  'sample of the simulation': `${SCENARIOS}/{takeovers,evidence,mistakes,random-sample}.test.ts`,
};

/** The `*.itest.ts` that `npm test` runs. They must need neither root nor other programs. */
export const shortPrograms: readonly string[] = [
  'e2e/monitor/{held-back-snapshot,peers,whole-program}.itest.ts',
  'e2e/distributed/{second-opinion,snapshot-groups}.itest.ts',
];

/** The `*.test.ts` that `npm test` leaves to `npm run test:rest`. */
export const leftToRest: readonly string[] = [
  ...Object.values(longSimulations),
  // These need Lua, actionlint and the Git history.
  'e2e/chart/argocd-health.test.ts',
  'scripts/release/workflows.test.ts',
  'scripts/promises/public-names.test.ts',
  // The certificates of sites need openssl.
  'monitor/commands/check/certificates.test.ts',
  'monitor/fleet/sites/certificate-files.test.ts',
  'monitor/serve/fleet/site-listener.test.ts',
];

export const startsPrograms = (file: string): boolean => file.endsWith('.itest.ts');

export const matchesAny = (file: string, globs: readonly string[]): boolean =>
  globs.some((glob) => path.matchesGlob(file, glob));

/** Returns true if the suite has this test file. */
export function isInSuite(file: string, suite: Suite): boolean {
  if (suite === 'whole') return true;
  const isShort = startsPrograms(file) ? matchesAny(file, shortPrograms) : !matchesAny(file, leftToRest);
  return isShort === (suite === 'short') && !matchesAny(file, slowFiles);
}
