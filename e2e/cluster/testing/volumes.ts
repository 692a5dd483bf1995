import fs from 'node:fs';
import { basename } from 'node:path';
import { clusterFolder } from '../clean-up.ts';
import type { LocalCluster } from './local-cluster.ts';

/**
 * Creates volumes of the class `local` on the second node, because the cluster has no provisioner. Returns their folders.
 * @param source the kubelet changes the owner and mode of a `local` volume, but not of a `hostPath`
 */
export async function createVolumes(
  { admin }: Pick<LocalCluster, 'admin'>,
  count: number,
  source: 'local' | 'hostPath' = 'local',
): Promise<readonly string[]> {
  const paths = Array.from({ length: count }, (_, number) => `${clusterFolder}/disk-${number}`);
  for (const path of paths) {
    fs.mkdirSync(path);
    const matchExpressions = [{ key: 'kubernetes.io/hostname', operator: 'In', values: ['node-2'] }];
    await admin.create('/api/v1/persistentvolumes', {
      metadata: { name: basename(path) },
      spec: {
        ...{ storageClassName: 'local', accessModes: ['ReadWriteOnce'], capacity: { storage: '1Gi' } },
        [source]: { path },
        nodeAffinity: { required: { nodeSelectorTerms: [{ matchExpressions }] } },
      },
    });
  }
  return paths;
}
