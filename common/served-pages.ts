/** Which pages of the manual the programs contain and serve: the runbooks, and the pages that they can link to. */
import { readdir } from 'node:fs/promises';
import path from 'node:path';

/** The folder of the manual, both in a clone and in the built programs. */
export const MANUAL_FOLDER = 'docs';

/** Returns true for `docs/FOLDER/PAGE.md`. */
export const isServed = (file: string): boolean => /^docs\/\w[\w-]*\/[\w-]+\.md$/.test(file);

/**
 * Returns the last part of a page's URL: `PAGE.md` for a runbook, and otherwise `FOLDER-PAGE.md`. All are in one
 * folder, so that their links work behind any proxy that passes the runbooks on.
 */
export const servedName = (file: string): string =>
  file.replace(/^docs\/(runbooks\/)?/, '').replace('/', '-');

/** Lists the served pages of a clone or a build, with `/` in their paths. */
export async function listServedPages(root: string): Promise<string[]> {
  const files = await readdir(path.join(root, MANUAL_FOLDER), { recursive: true });
  return files
    .map((file) => `${MANUAL_FOLDER}/${file.replaceAll(path.sep, '/')}`)
    .filter(isServed)
    .sort();
}
