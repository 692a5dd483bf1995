/** `node scripts/setup.ts [--bench]`, as root: installs the Debian packages of the tests, or of the benchmarks. */
import { benchmarkPackages, debianPackages, installMissingPackages } from './debian-packages.ts';
import { endProgramsOnInterrupt } from './run-program.ts';

endProgramsOnInterrupt();
await installMissingPackages(process.argv.includes('--bench') ? benchmarkPackages : debianPackages);
