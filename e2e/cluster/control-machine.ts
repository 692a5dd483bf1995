import fs from 'node:fs';
import path from 'node:path';
import {
  apiServerArguments,
  controllerManagerArguments,
  etcdArguments,
} from '../api/control-plane-arguments.ts';
import type { Rest } from '../api/rest.ts';
import {
  type Access,
  kubeconfig,
  newUser,
  type User,
  writeServiceAccountKeys,
  writeTokenFile,
} from '../api/users.ts';
import type { Tools } from '../tools/tools.ts';
import { run } from './host-command.ts';
import { apiServer, type NodePlace, network, nodes } from './layout.ts';
import type { Machine } from './machine.ts';
import type { NodeCredentials } from './node-machine.ts';
import { matchPodPriority } from './testing/cpu-scheduling.ts';

const etcdClient = 'http://127.0.0.1:2379';
const etcdPeer = 'http://127.0.0.1:2380';

/** The programs of the control plane. */
export type ControlProgram =
  'etcd' | 'kube-apiserver' | 'kube-controller-manager' | 'kube-scheduler' | 'coredns';

/** Writes the control plane's files and starts its programs. */
export class ControlMachine {
  readonly machine: Machine;
  readonly #folder: string;
  readonly #tools: Tools<ControlProgram>;

  constructor(machine: Machine, folder: string, tools: Tools<ControlProgram>) {
    this.machine = machine;
    this.#folder = folder;
    this.#tools = tools;
  }

  /** Creates users, keys and certificates. Call it before anything is started. */
  async prepare(): Promise<void> {
    const users: readonly User[] = [
      newUser('admin', 'system:masters'),
      newUser('system:kube-controller-manager'),
      newUser('system:kube-scheduler'),
      newUser('system:kube-proxy'),
      newUser(dnsUser),
      ...nodes.map((node) => newUser(kubeletUser(node), 'system:nodes')),
    ];
    fs.writeFileSync(this.#path('users.json'), JSON.stringify(users), { mode: 0o600 });
    writeTokenFile(this.#path('tokens.csv'), users);
    writeServiceAccountKeys(this.#folder);
    await this.#writeKubeletClient();
  }

  /** Creates the client certificate that the API server shows to kubelets for logs and exec. */
  async #writeKubeletClient(): Promise<void> {
    const key = ['-newkey', 'ec', '-pkeyopt', 'ec_paramgen_curve:P-256', '-nodes'];
    const files = ['-keyout', this.#path('kubelet-client.key'), '-out', this.#path('kubelet-client.crt')];
    const subject = ['-subj', '/O=system:masters/CN=kube-apiserver-kubelet-client'];
    const use = ['-addext', 'extendedKeyUsage=clientAuth', '-days', '365'];
    await run('openssl', 'req', '-x509', ...key, ...files, ...subject, ...use);
  }

  start(program: ControlProgram): void {
    const pid = this.machine.start(program, this.#tools[program], this.#argumentsOf(program));
    // If busy pods starve these two, the operator loses its Lease.
    if (pid !== undefined && (program === 'etcd' || program === 'kube-apiserver')) matchPodPriority(pid);
  }

  #argumentsOf(program: ControlProgram): readonly string[] {
    switch (program) {
      case 'etcd':
        return etcdArguments(this.#folder, etcdClient, etcdPeer);
      case 'kube-apiserver':
        return this.#apiServerArguments();
      case 'kube-controller-manager':
        this.#writeKubeconfig('controller-manager', 'system:kube-controller-manager');
        return controllerManagerArguments(this.#folder);
      case 'kube-scheduler': {
        const file = this.#writeKubeconfig('scheduler', 'system:kube-scheduler');
        return [`--kubeconfig=${file}`, '--leader-elect=false', '--secure-port=0'];
      }
      case 'coredns': {
        const text = corefile(this.#writeKubeconfig('dns', dnsUser));
        fs.writeFileSync(this.#path('Corefile'), text);
        return [`-conf=${this.#path('Corefile')}`];
      }
    }
  }

  #apiServerArguments(): readonly string[] {
    return [
      ...apiServerArguments({
        folder: this.#folder,
        etcd: etcdClient,
        address: network.controlPlane,
        port: Number(new URL(apiServer).port),
        services: network.services,
        authorization: 'Node,RBAC',
      }),
      '--enable-admission-plugins=NodeRestriction',
      '--kubelet-preferred-address-types=InternalIP',
      `--kubelet-client-certificate=${this.#path('kubelet-client.crt')}`,
      `--kubelet-client-key=${this.#path('kubelet-client.key')}`,
    ];
  }

  /** True once the API server has written its certificate, shortly after its first start. */
  get hasCertificate(): boolean {
    return fs.existsSync(this.#path('certs/apiserver.crt'));
  }

  /** Address, certificate and token of a user. */
  access(user: string): Access {
    const users = JSON.parse(fs.readFileSync(this.#path('users.json'), 'utf8')) as readonly User[];
    const token = users.find(({ name }) => name === user)?.token;
    if (token === undefined) throw new Error(`${user} is not a user of the cluster`);
    return {
      server: apiServer,
      authority: fs.readFileSync(this.#path('certs/apiserver.crt'), 'utf8'),
      token,
    };
  }

  nodeCredentials(node: NodePlace): NodeCredentials {
    return {
      kubelet: kubeconfig(this.access(kubeletUser(node)), 'default'),
      proxy: kubeconfig(this.access('system:kube-proxy'), 'default'),
      clientAuthority: fs.readFileSync(this.#path('kubelet-client.crt'), 'utf8'),
    };
  }

  #writeKubeconfig(name: string, user: string): string {
    const file = this.#path(`${name}.kubeconfig`);
    fs.writeFileSync(file, kubeconfig(this.access(user), 'default'), { mode: 0o600 });
    return file;
  }

  #path(name: string): string {
    return path.join(this.#folder, name);
  }
}

function kubeletUser({ name }: NodePlace): string {
  return `system:node:${name}`;
}

export const dnsUser = 'e2e:dns';

/** CoreDNS runs next to the API server, so that faults of pods do not affect it. */
export function corefile(kubeconfig: string): string {
  return `.:53 {
  bind ${network.controlPlane}
  errors
  ready 127.0.0.1:8181
  kubernetes cluster.local in-addr.arpa {
    kubeconfig ${kubeconfig}
    ttl 5
  }
}
`;
}

/** Grants CoreDNS read access and points the DNS Service to it. */
export async function publishDns(rest: Rest): Promise<void> {
  const rbac = 'rbac.authorization.k8s.io';
  const role = { apiVersion: `${rbac}/v1`, metadata: { name: dnsUser } };
  await rest.apply(`/apis/${rbac}/v1/clusterroles/${dnsUser}`, {
    ...role,
    kind: 'ClusterRole',
    rules: [
      { apiGroups: [''], resources: ['services', 'pods', 'namespaces'], verbs: ['list', 'watch'] },
      { apiGroups: ['discovery.k8s.io'], resources: ['endpointslices'], verbs: ['list', 'watch'] },
    ],
  });
  await rest.apply(`/apis/${rbac}/v1/clusterrolebindings/${dnsUser}`, {
    ...role,
    kind: 'ClusterRoleBinding',
    roleRef: { apiGroup: rbac, kind: 'ClusterRole', name: dnsUser },
    subjects: [{ kind: 'User', apiGroup: rbac, name: dnsUser }],
  });
  const name = 'kube-dns';
  const ports = [
    { name: 'dns', port: 53, protocol: 'UDP' },
    { name: 'dns-tcp', port: 53, protocol: 'TCP' },
  ];
  await rest.apply(`/api/v1/namespaces/kube-system/services/${name}`, {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: { name },
    spec: { clusterIP: network.dnsService, ports },
  });
  await rest.apply(`/apis/discovery.k8s.io/v1/namespaces/kube-system/endpointslices/${name}`, {
    apiVersion: 'discovery.k8s.io/v1',
    kind: 'EndpointSlice',
    metadata: { name, labels: { 'kubernetes.io/service-name': name } },
    addressType: 'IPv4',
    endpoints: [{ addresses: [network.controlPlane], conditions: { ready: true } }],
    ports,
  });
}
