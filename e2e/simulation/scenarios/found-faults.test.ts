import { foundFaults } from '../found-faults.ts';
import { testSeeds } from '../seed-tests.ts';

for (const [kind, seeds] of foundFaults) testSeeds(kind, seeds);
