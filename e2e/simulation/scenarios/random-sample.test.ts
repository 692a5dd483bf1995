import { seed } from '../../../common/testing/full-run.ts';
import { KINDS } from '../random-cdn.ts';
import { SAMPLE, seedsFrom, testSeeds } from '../seed-tests.ts';

for (const kind of KINDS) testSeeds(kind, seedsFrom(seed, SAMPLE[kind]));
