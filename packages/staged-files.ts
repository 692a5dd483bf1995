import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setFileModes } from '../scripts/build/file-modes.ts';
import { commands } from '../scripts/build/programs.ts';
import { buildWithNode } from '../scripts/build/with-node.ts';
import { projectVersion } from '../scripts/release/version.ts';

/** Name of both packages. */
export const PACKAGE = 'traffic-monitor-ts';
const HOME = `usr/libexec/${PACKAGE}`;
const SHARED = `usr/share/${PACKAGE}`;

/** Commands in `/usr/bin`. */
const names = ['traffic-monitor', 'traffic-monitor-compare'] as const;

/** Lays out the files of both packages as on a server, and removes them after `use`. */
export async function withStagedFiles<Result>(use: (staged: string) => Result): Promise<Result> {
  using staged = fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'tmo-packages-'));
  await stage(staged.path);
  return use(staged.path);
}

async function stage(staged: string): Promise<void> {
  const home = path.join(staged, HOME);
  const wanted = names.map((name) => commands[name]);
  await buildWithNode(home, wanted, path.join(home, 'node'));
  fs.copyFileSync(path.join(import.meta.dirname, '../CHANGELOG.md'), path.join(home, 'CHANGELOG.md'));
  for (const folder of ['rules', 'dashboards']) {
    const inChart = path.join(import.meta.dirname, '../helm/traffic-monitor', folder);
    fs.cpSync(inChart, path.join(staged, SHARED, folder), { recursive: true });
  }
  fs.cpSync(path.join(import.meta.dirname, 'files'), staged, { recursive: true });
  const launcher = fs.readFileSync(path.join(import.meta.dirname, 'launcher'), 'utf8');
  const programs = path.join(staged, 'usr/bin');
  fs.mkdirSync(programs);
  for (const name of names)
    fs.writeFileSync(path.join(programs, name), launcher.replace('COMMAND', name), { mode: 0o755 });
  setFileModes(staged);
}

/** The version in `package.json`. In both packages, `~` marks a version that is older than the release. */
export const readVersion = (): string => projectVersion().replace('-', '~');
