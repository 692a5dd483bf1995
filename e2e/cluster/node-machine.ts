import fs from 'node:fs';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { dump } from 'js-yaml';
import type { Tools } from '../tools/tools.ts';
import { createControlGroup } from './control-groups.ts';
import { run } from './host-command.ts';
import { machineName, type NodePlace, network } from './layout.ts';
import type { Machine } from './machine.ts';

const startTimeoutMs = 300_000;
const stopGraceMs = 5000;
const checkIntervalMs = 50;

/** A node: containerd, kubelet and kube-proxy on their own machine. */
export class NodeMachine {
  readonly place: NodePlace;
  readonly machine: Machine;
  readonly #folder: string;
  readonly #tools: Tools<'kubelet' | 'kube-proxy'>;

  constructor(place: NodePlace, machine: Machine, folder: string, tools: Tools<'kubelet' | 'kube-proxy'>) {
    this.place = place;
    this.machine = machine;
    this.#folder = folder;
    this.#tools = tools;
  }

  async boot(): Promise<void> {
    createControlGroup(machineName(this.place));
    this.#write(containerdFiles(this.place, this.#folder));
    await this.machine.boot();
  }

  /** Imports these image archives. Call it before `start`. */
  async unpackImages(archives: readonly string[]): Promise<void> {
    await this.#startContainerd();
    for (const archive of archives) await this.importImage(archive);
    // containerd must be stopped while its files are copied.
    await this.machine.stop('containerd', stopGraceMs);
  }

  /** Copies another node's images, which is faster than importing them. Call it before `start`. */
  async copyImages(from: NodeMachine): Promise<void> {
    await run('cp', '--archive', from.machine.pathOf(containerdRoot), this.machine.pathOf(containerdRoot));
  }

  /** Starts containerd, then the kubelet, then kube-proxy. */
  async start(credentials: NodeCredentials): Promise<void> {
    this.#write(kubeletFiles(this.place, this.#folder, credentials));
    await this.#startContainerd();
    this.startKubelet();
    this.machine.start('kube-proxy', this.#tools['kube-proxy'], kubeProxyArguments(this.place, this.#folder));
  }

  startKubelet(): void {
    this.machine.start('kubelet', this.#tools.kubelet, kubeletArguments(this.place, this.#folder));
  }

  /** The node's pods keep running. */
  stopKubelet(): Promise<void> {
    return this.machine.stop('kubelet', stopGraceMs);
  }

  async importImage(archive: string): Promise<void> {
    await this.#ctr('images', 'import', archive);
  }

  async tagImage(name: string, alias: string): Promise<void> {
    await this.#ctr('images', 'tag', '--force', name, alias);
  }

  #ctr(...args: readonly string[]): Promise<string> {
    return this.machine.execute('ctr', `--address=${containerdSocket}`, '--namespace=k8s.io', ...args);
  }

  #write(files: NodeFiles): void {
    for (const [name, text] of files) {
      const file = path.join(this.#folder, name);
      fs.mkdirSync(path.dirname(file), { recursive: true });
      fs.writeFileSync(file, text, { mode: 0o600 });
    }
  }

  async #startContainerd(): Promise<void> {
    this.machine.start('containerd', 'containerd', containerdArguments(this.#folder));
    const end = performance.now() + startTimeoutMs;
    for (;;) {
      try {
        await this.#ctr('version');
        return;
      } catch (error) {
        if (performance.now() > end || !this.machine.runs('containerd')) {
          const log = this.machine.logTail('containerd');
          throw new Error(`containerd of ${this.place.name} did not start:\n${log}`, { cause: error });
        }
        await sleep(checkIntervalMs);
      }
    }
  }
}

export const pauseImage = 'localhost/pause:e2e';
export const containerdRoot = '/var/lib/containerd';
export const containerdSocket = '/run/containerd/containerd.sock';

const plugins = '/usr/lib/cni';

/** Credentials of a node for the API server, and the certificate to trust. */
export interface NodeCredentials {
  readonly kubelet: string;
  readonly proxy: string;
  readonly clientAuthority: string;
}

/** File contents, keyed by path relative to the node's folder. */
export type NodeFiles = ReadonlyMap<string, string>;

export function containerdFiles(node: NodePlace, folder: string): NodeFiles {
  return new Map([
    ['containerd.toml', containerdConfig(folder)],
    ['net.d/10-pods.conflist', podNetwork(node)],
  ]);
}

export function kubeletFiles(node: NodePlace, folder: string, credentials: NodeCredentials): NodeFiles {
  return new Map([
    ['kubelet.yaml', kubeletConfig(node, folder)],
    ['kubelet.kubeconfig', credentials.kubelet],
    ['proxy.kubeconfig', credentials.proxy],
    ['clients.crt', credentials.clientAuthority],
  ]);
}

export function containerdArguments(folder: string): readonly string[] {
  return [`--config=${folder}/containerd.toml`];
}

function containerdConfig(folder: string): string {
  const cri = 'plugins."io.containerd.grpc.v1.cri"';
  return `version = 2
root = "${containerdRoot}"
state = "/run/containerd"
disabled_plugins = [
  "io.containerd.snapshotter.v1.aufs",
  "io.containerd.snapshotter.v1.btrfs",
  "io.containerd.snapshotter.v1.devmapper",
  "io.containerd.snapshotter.v1.zfs",
  "io.containerd.tracing.processor.v1.otlp",
]

[grpc]
address = "${containerdSocket}"

[plugins."io.containerd.internal.v1.opt"]
path = "${containerdRoot}/opt"

[${cri}]
sandbox_image = "${pauseImage}"
restrict_oom_score_adj = true

[${cri}.containerd]
snapshotter = "overlayfs"

[${cri}.containerd.runtimes.runc]
runtime_type = "io.containerd.runc.v2"

[${cri}.cni]
bin_dir = "${plugins}"
conf_dir = "${folder}/net.d"
`;
}

/** Each pod has a veth pair to the node, which routes between them. */
function podNetwork({ pods }: NodePlace): string {
  const ipam = {
    type: 'host-local',
    dataDir: '/run/cni',
    ranges: [[{ subnet: pods }]],
    routes: [{ dst: '0.0.0.0/0' }],
  };
  const wire = { type: 'ptp', ipMasq: false, ipam };
  const plugins = [wire, { type: 'portmap', capabilities: { portMappings: true } }];
  return JSON.stringify({ cniVersion: '0.4.0', name: 'pods', plugins }, null, 2);
}

function kubeletConfig(node: NodePlace, folder: string): string {
  return dump({
    apiVersion: 'kubelet.config.k8s.io/v1beta1',
    kind: 'KubeletConfiguration',
    authentication: {
      anonymous: { enabled: false },
      webhook: { enabled: true },
      x509: { clientCAFile: `${folder}/clients.crt` },
    },
    authorization: { mode: 'Webhook' },
    cgroupDriver: 'cgroupfs',
    cgroupRoot: `/${machineName(node)}`,
    clusterDNS: [network.dnsService],
    clusterDomain: 'cluster.local',
    containerRuntimeEndpoint: `unix://${containerdSocket}`,
    // Other programs use this machine too: a full disk must not evict pods.
    evictionHard: {},
    imageGCHighThresholdPercent: 100,
    failCgroupV1: false,
    failSwapOn: false,
    resolvConf: '',
    // No limit, so that many pods start at the same time.
    registryPullQPS: 0,
    volumePluginDir: '/var/lib/kubelet/plugins',
  });
}

export function kubeletArguments(node: NodePlace, folder: string): readonly string[] {
  const region = 'topology.kubernetes.io/region=e2e';
  return [
    `--config=${folder}/kubelet.yaml`,
    `--kubeconfig=${folder}/kubelet.kubeconfig`,
    `--hostname-override=${node.name}`,
    `--node-ip=${node.address}`,
    `--node-labels=topology.kubernetes.io/zone=${node.zone},${region}`,
    '--root-dir=/var/lib/kubelet',
    '--cert-dir=/var/lib/kubelet/pki',
  ];
}

export function kubeProxyArguments(node: NodePlace, folder: string): readonly string[] {
  return [
    `--kubeconfig=${folder}/proxy.kubeconfig`,
    `--hostname-override=${node.name}`,
    '--proxy-mode=iptables',
    // Masquerade outside requests, such as the tests', so that responses return through the same node.
    `--cluster-cidr=${network.allPods}`,
    '--conntrack-max-per-core=0',
  ];
}
