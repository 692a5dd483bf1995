/** The lists in `released/`. They are committed, so that `npm test` needs no Git history. */
import { spawnSync } from 'node:child_process';
import { projectRoot, readProjectFile } from '../project-files.ts';
import { publicNames } from './public-names.ts';
import { releases } from './releases.ts';

const listOf = (release: string): string => `scripts/promises/released/${release}.txt`;

/** Returns the public names that this release has added. */
export const namesAddedBy = (release: string): string[] =>
  readProjectFile(listOf(release))
    .split('\n')
    .filter((line) => line !== '' && !line.startsWith('#'));

function readFromGit(revision: string, file: string): string | null {
  const options = { cwd: projectRoot, encoding: 'utf8', maxBuffer: 2 ** 26 } as const;
  const { status, stdout } = spawnSync('git', ['cat-file', 'blob', `${revision}:${file}`], options);
  return status === 0 ? stdout : null;
}

/** Says which releases this clone lacks, or returns null. */
export function whyNoHistory(): string | null {
  const missing = releases.filter((release) => readFromGit(release, 'package.json') === null);
  return missing.length === 0
    ? null
    : `this clone lacks ${missing.join(', ')}; run "git fetch --unshallow --tags"`;
}

/** Generates the lists from the released commits, keyed by their paths. */
export function releasedLists(): ReadonlyMap<string, string> {
  const lists = new Map<string, string>();
  const earlier = new Set<string>();
  for (const release of releases) {
    const added = [...publicNames((file) => readFromGit(release, file))].filter((name) => !earlier.has(name));
    for (const name of added) earlier.add(name);
    const heading = `# The public names that are new in ${release}. Made from that commit by "npm run generate".`;
    lists.set(listOf(release), `${[heading, ...added].join('\n')}\n`);
  }
  return lists;
}
