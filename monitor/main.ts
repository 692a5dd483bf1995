import { handleHelpAndVersion } from '../common/program-info.ts';
import { MONITOR } from './config/arguments.ts';

// Loading takes a few hundred ms, during which SIGHUP would end the process and SIGUSR1 would open Node's
// debugger. Ignoring them is safe, because the config files and logs are opened later.
process.on('SIGHUP', () => {});
process.on('SIGUSR1', () => {});

const args = process.argv.slice(2);
try {
  if (!handleHelpAndVersion(MONITOR, args)) {
    const { runMonitor } = await import('./program.ts');
    await runMonitor(args);
  }
} catch (error) {
  console.log(`Error starting service: ${error instanceof Error ? error.message : error}`);
  process.exit(1);
}
