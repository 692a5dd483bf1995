/**
 * `npm run tools`: installs all Kubernetes versions of the tests, actionlint and the oldest Node.js that works, into a
 * cache outside of the project. Deprecated: with the names of sets or programs, it installs only the newest Kubernetes
 * and prints the paths of these programs.
 */
import { installLinters, installTools } from './install.ts';
import { installOldestNode, oldestNode } from './oldest-node.ts';
import { kubernetesVersions, newestKubernetes, type ProgramName, programSets } from './programs.ts';
import { findTools, whyMissing } from './tools.ts';

const programsByName = new Map<string, readonly ProgramName[]>([
  ...Object.entries(programSets),
  ...programSets.cluster.map((name) => [name, [name]] as const),
  ['all', programSets.cluster],
  // No test needs it.
  ['kubeconform', []],
]);

async function installAll(): Promise<void> {
  for (const version of kubernetesVersions)
    console.log(`Kubernetes ${version}: ${await installTools(version)}/bin`);
  console.log(`actionlint: ${await installLinters()}/bin`);
  console.log(`Node.js ${oldestNode}: ${await installOldestNode()}`);
}

async function installNamed(names: readonly string[]): Promise<void> {
  console.error('arguments of "npm run tools" are deprecated; run it without them');
  const programs = names.flatMap((name) => {
    const found = programsByName.get(name);
    if (found === undefined)
      throw new Error(`unknown name ${name}; use ${[...programsByName.keys()].join(', ')}`);
    return found;
  });
  if (names.includes('all')) await installAll();
  else if (whyMissing(programs) !== null) await installTools(newestKubernetes);
  const { missing, tools } = findTools(programs);
  if (missing !== null) throw new Error(missing);
  for (const [name, file] of Object.entries(tools)) console.log(`${name.padEnd(24)} ${file}`);
}

try {
  const names = process.argv.slice(2);
  await (names.length === 0 ? installAll() : installNamed(names));
} catch (error) {
  console.error(`tools not installed: ${error instanceof Error ? error.message : error}`);
  process.exitCode = 1;
}
