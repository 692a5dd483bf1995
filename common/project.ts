import path from 'node:path';

/** The folder that contains `monitor`, `operator` and so on: the clone, or `dist` after a build. */
export const projectFolder = path.join(import.meta.dirname, '..');

/** Returns the path of a module such as `monitor/main`: `.ts` in a clone, `.js` after a build. */
export const moduleFile = (name: string): string =>
  path.join(projectFolder, `${name}${path.extname(import.meta.filename)}`);
