import { programSets } from '../../tools/programs.ts';
import { findTools, whyMissing } from '../../tools/tools.ts';
import { FoundCluster } from '../found/found-cluster.ts';
import { foundCluster } from '../found/settings.ts';
import { whyNoCluster } from '../requirements.ts';
import type { TestCluster } from '../test-cluster.ts';
import { LocalCluster } from './local-cluster.ts';

/** Returns the reason why no cluster is available, or null if one is. */
export function whyNoTestCluster(): string | null {
  return foundCluster === null ? whyNoCluster() : whyMissing(programSets.found);
}

/** Opens the cluster that `KUBECONFIG` names, or starts a local one. */
export async function openCluster(): Promise<TestCluster> {
  if (foundCluster === null) return LocalCluster.open();
  const { missing, tools } = findTools(programSets.found);
  if (missing !== null) throw new Error(missing);
  return FoundCluster.open(process.env, tools);
}
