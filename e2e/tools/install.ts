import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { installOldestNode, oldestNode } from './oldest-node.ts';
import { argoCdPackages, kubernetesVersions, linterPackages, packages } from './programs.ts';
import { linterFolder, packageFolder, toolFolder, withLock } from './tool-cache.ts';

const installTimeoutMs = 600_000;

/**
 * Installs all Kubernetes versions of the tests, actionlint and the oldest Node.js that works, into a cache outside of the
 * project. It skips those that are there already.
 * @throws {Error} if one fails; then no part of that one is installed
 */
export async function installAllTools(): Promise<void> {
  for (const version of kubernetesVersions)
    console.log(`Kubernetes ${version}: ${await install(toolFolder(version), packages[version])}/bin`);
  console.log(`actionlint: ${await install(linterFolder(), linterPackages)}/bin`);
  console.log(`Node.js ${oldestNode}: ${await installOldestNode()}`);
}

/** Installs Argo CD. Only one test needs it, so `npm run setup` leaves it out. */
export function installArgoCd(): Promise<string> {
  return install(packageFolder('argo-cd', argoCdPackages), argoCdPackages);
}

function install(folder: string, wanted: readonly string[]): Promise<string> {
  const waiting = (): void => console.log('waiting for another installation');
  return withLock('install-tools', waiting, async () => {
    if (fs.existsSync(folder)) return folder;
    // An interrupted installation leaves this folder behind, never a part of the final one.
    const unfinished = `${folder}.unfinished`;
    fs.rmSync(unfinished, { recursive: true, force: true });
    fs.mkdirSync(path.dirname(folder), { recursive: true });
    try {
      runMicromamba(unfinished, wanted);
      fs.renameSync(unfinished, folder);
    } finally {
      fs.rmSync(unfinished, { recursive: true, force: true });
    }
    return folder;
  });
}

function runMicromamba(folder: string, wanted: readonly string[]): void {
  const otherWay = 'or set KUBEBUILDER_ASSETS to a folder with the programs';
  if (process.platform !== 'linux' || process.arch !== 'x64')
    throw new Error(`there are packages only for Linux on x86-64. Use such a machine, ${otherWay}`);
  // All packages are listed, so none is chosen by micromamba or by the user's settings.
  const settings = [
    '--yes',
    '--quiet',
    '--no-rc',
    '--no-deps',
    '--override-channels',
    '--channel',
    'conda-forge',
  ];
  const { error, status, signal } = spawnSync(
    'micromamba',
    ['create', ...settings, '--prefix', folder, ...wanted],
    { stdio: ['ignore', 'inherit', 'inherit'], timeout: installTimeoutMs },
  );
  if ((error as NodeJS.ErrnoException | undefined)?.code === 'ENOENT')
    throw new Error(`micromamba not found. Install it, ${otherWay}`);
  if (error !== undefined) throw new Error(`micromamba failed: ${error.message}`);
  if (status !== 0) throw new Error(`micromamba failed: ${signal ?? `exit status ${status}`}`);
}
