/** Decides which command runs a test file. */
import path from 'node:path';
import { slowFiles } from './slow-tests.ts';

/** `short` is `npm test`, and `rest` is `npm run test:rest`. CI runs both. `whole` has both, and the slow tests. */
export type Suite = 'short' | 'rest' | 'whole';

const longSimulations = {
  'simulated verdicts': 'monitor/distributed/verdicts/{outages,protection,scale-out,scenarios}.test.ts',
  'simulated outages of monitors and paths':
    'monitor/distributed/verdicts/{blindness,silence,slow-paths}.test.ts',
  'simulated groups and sites':
    'monitor/distributed/{ownership/cut-off,ownership/make-before-break,sites/scenarios,testing/simulation}.test.ts',
  'simulated snapshots': 'monitor/snapshot-sync/scenarios.test.ts',
  'random CDNs': 'monitor/distributed/verdicts/random-faults.test.ts',
  'seeds that found faults': 'monitor/distributed/verdicts/found-faults.test.ts',
};

/** The tests of the simulation. Those of one entry share a process, because the monitor's code takes long to warm up. */
export const simulations = {
  ...longSimulations,
  'sample of the simulation':
    'monitor/distributed/{ownership/takeovers,verdicts/evidence,verdicts/mistakes,verdicts/random-sample}.test.ts',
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
  'scripts/promises/released-lists.test.ts',
  // The certificates of sites need openssl.
  'monitor/check/certificates.test.ts',
  'monitor/distributed/sites/certificate-files.test.ts',
  'monitor/serve/distributed/site-listener.test.ts',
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
