import { programSets } from '../../tools/programs.ts';
import { findTools, whyMissing } from '../../tools/tools.ts';
import { foundCluster } from '../found/found-by.ts';
import { FoundCluster } from '../found/found-cluster.ts';
import type { ProvingCluster } from '../proving-cluster.ts';
import { whyNoCluster } from '../requirements.ts';
import { OwnCluster } from './own-cluster.ts';

/** Returns the reason why no cluster is available, or null if one is. */
export function whyNoProvingCluster(): string | null {
  return foundCluster === null ? whyNoCluster() : whyMissing(programSets.found);
}

/** Opens the cluster that `KUBECONFIG` names, or starts a local one. */
export async function openCluster(): Promise<ProvingCluster> {
  if (foundCluster === null) return OwnCluster.open();
  const { missing, tools } = findTools(programSets.found);
  if (missing !== null) throw new Error(missing);
  return FoundCluster.open(process.env, tools);
}
