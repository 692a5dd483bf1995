/** `node e2e/tools/main.ts`: the part of `npm run setup` that needs neither Debian nor root. */
import { messageOf } from '../../common/log.ts';
import { installAllTools } from './install.ts';

try {
  await installAllTools();
} catch (error) {
  console.error(`tools not installed: ${messageOf(error)}`);
  process.exitCode = 1;
}
