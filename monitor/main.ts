import { handleHelpAndVersion } from '../common/program-info.ts';
import { MONITOR } from './config/arguments.ts';

// Loading takes a few hundred ms, during which SIGHUP would end the process and SIGUSR1 would open Node's
// debugger. Ignoring them is safe, because the config files and logs are opened later.
const ignore = (): void => {};
process.on('SIGHUP', ignore);
process.on('SIGUSR1', ignore);

/** axios reads these globals when it loads. That makes Node.js load its `fetch`, which the monitor never uses. */
const FETCH_GLOBALS = ['fetch', 'FormData', 'Headers', 'Request', 'Response'];

const args = process.argv.slice(2);
try {
  if (args[0] === 'status') {
    process.off('SIGHUP', ignore);
    const { runStatus } = await import('./commands/status/status.ts');
    await runStatus(args.slice(1));
  } else if (!handleHelpAndVersion(MONITOR, args)) {
    for (const name of FETCH_GLOBALS) Reflect.deleteProperty(globalThis, name);
    const { runMonitor } = await import('./program.ts');
    await runMonitor(args);
  }
} catch (error) {
  console.log(`Error starting service: ${error instanceof Error ? error.message : error}`);
  process.exit(1);
}
