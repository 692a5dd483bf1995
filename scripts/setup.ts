/**
 * `npm run setup`: installs the Debian packages of the tests (as root) and their other tools. With `--bench`, only the
 * Debian packages of the benchmarks.
 */
import { installAllTools } from '../e2e/tools/install.ts';
import { benchmarkPackages, debianPackages, installMissingPackages } from './debian-packages.ts';
import { endProgramsOnInterrupt } from './run-program.ts';

endProgramsOnInterrupt();
if (process.argv.includes('--bench')) await installMissingPackages(benchmarkPackages);
else {
  await installMissingPackages(debianPackages);
  await installAllTools();
}
