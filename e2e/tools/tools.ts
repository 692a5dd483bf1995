import fs from 'node:fs';
import path from 'node:path';
import { type KubernetesVersion, newestKubernetes, type ProgramName } from './programs.ts';
import { toolFolder } from './tool-cache.ts';

/** File paths, keyed by program name. */
export type Tools<P extends ProgramName = ProgramName> = Readonly<Record<P, string>>;

/** All requested programs, or the reason why some are missing. */
export type FoundTools<P extends ProgramName> =
  { readonly missing: null; readonly tools: Tools<P> } | { readonly missing: string; readonly tools: null };

/**
 * Finds programs in `KUBEBUILDER_ASSETS` (newest version only), otherwise among those that `npm run setup` has
 * installed. It never installs any.
 */
export function findTools<P extends ProgramName>(
  names: readonly P[],
  version: KubernetesVersion = newestKubernetes,
): FoundTools<P> {
  const files = names.map((name) => [name, findProgram(name, version)] as const);
  const absent = files.filter(([, file]) => file === null).map(([name]) => name);
  if (absent.length === 0) return { missing: null, tools: Object.fromEntries(files) as Tools<P> };
  const otherWay =
    version === newestKubernetes ? ', or set KUBEBUILDER_ASSETS to a folder with these programs' : '';
  const missing = `Kubernetes ${version}: ${absent.join(', ')} not found. Run "npm run setup"${otherWay}`;
  return { missing, tools: null };
}

/** Returns the reason why programs are missing, or null if all are installed. */
export function whyMissing(
  names: readonly ProgramName[],
  version: KubernetesVersion = newestKubernetes,
): string | null {
  return findTools(names, version).missing;
}

function findProgram(name: ProgramName, version: KubernetesVersion): string | null {
  const assets = process.env['KUBEBUILDER_ASSETS'] ?? '';
  const folders = [
    ...(assets !== '' && version === newestKubernetes ? [assets] : []),
    path.join(toolFolder(version), 'bin'),
  ];
  return folders.map((folder) => path.resolve(folder, name)).find((file) => fs.existsSync(file)) ?? null;
}
