import path from 'node:path';
import { moduleFile } from '../program-info.ts';

/**
 * Returns the file that starts a program, such as `monitor/main`. `npm test` builds the programs once into `TEST_BUILD`,
 * from where they start in a third of the time. Without that, they run from the sources.
 */
export function programFile(name: string): string {
  const build = process.env['TEST_BUILD'];
  return build === undefined ? moduleFile(name) : path.join(build, `${name}.js`);
}
