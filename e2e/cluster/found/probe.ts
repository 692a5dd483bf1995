import http from 'node:http';
import type { AddressInfo } from 'node:net';
import { closeServer } from '../../../sim/listening.ts';
import type { KubeObject, Rest } from '../../api/rest.ts';
import { type ClusterImage, restrictedPod } from '../test-cluster.ts';
import { untilHolds } from '../until-holds.ts';

const name = 'probe';
const timeoutMs = 120_000;

/** Exit status 0 if the server answers; otherwise the container's termination message has the error. */
const script = (url: string): string =>
  `fetch('${url}', { signal: AbortSignal.timeout(10000) }).then((r) => process.exit(r.status === 204 ? 0 : 1), (e) => {
  require('fs').writeFileSync('/dev/termination-log', String(e.cause ?? e)); process.exit(1); });`;

interface ContainerStatus {
  readonly state: {
    readonly waiting?: { readonly reason?: string; readonly message?: string };
    readonly terminated?: { readonly exitCode: number; readonly message?: string };
  };
}

/** Runs a pod that calls this host, so that a missing image or a firewall fails early with a clear error. */
export async function probe(
  admin: Rest,
  { namespace, image, hostAddress }: { namespace: string; image: ClusterImage; hostAddress: string },
): Promise<void> {
  const server = http.createServer((_request, response) => response.writeHead(204).end());
  await new Promise<void>((resolve, reject) => {
    server.once('error', reject).listen(0, hostAddress, resolve);
  });
  const pods = `/api/v1/namespaces/${namespace}/pods`;
  const { port } = server.address() as AddressInfo;
  try {
    // The default service account is created a moment after its namespace.
    const create = async (): Promise<boolean> => {
      await admin.create(
        pods,
        restrictedPod(name, image, ['--eval', script(`http://${hostAddress}:${port}/`)]),
      );
      return true;
    };
    await untilHolds('a pod to be admitted', create, 30_000, async () => `see namespace ${namespace}`);
    let last: ContainerStatus['state'] = {};
    const ended = async (): Promise<boolean> => {
      last = stateOf(await admin.get(`${pods}/${name}`));
      return last.terminated !== undefined;
    };
    await untilHolds(`a pod of ${image.name} to run`, ended, timeoutMs, async () => describeWaiting(last));
    if (last.terminated?.exitCode !== 0)
      throw new Error(
        `pods do not reach this machine at ${hostAddress}:${port}: ${last.terminated?.message ?? 'no answer'}. ` +
          'The simulated caches run here: open the firewall for pods (TCP, any port), or set ' +
          'E2E_HOST_ADDRESS to another address of this machine',
      );
  } finally {
    await admin.delete(`${pods}/${name}`);
    await closeServer(server);
  }
}

function describeWaiting({ waiting }: ContainerStatus['state']): string {
  if (waiting === undefined) return 'not scheduled';
  return `${waiting.reason ?? 'waiting'}: ${waiting.message ?? 'the nodes have to be able to pull it'}`;
}

function stateOf(pod: KubeObject | null): ContainerStatus['state'] {
  const { containerStatuses = [] } = (pod?.['status'] ?? {}) as {
    containerStatuses?: readonly ContainerStatus[];
  };
  return containerStatuses[0]?.state ?? {};
}
