/** Versions that the tests can run on, newest first. The last one is the oldest that the chart supports. */
export const kubernetesVersions = ['1.34', '1.31'] as const;
export type KubernetesVersion = (typeof kubernetesVersions)[number];
export const newestKubernetes: KubernetesVersion = kubernetesVersions[0];

const sharedPackages = [
  'etcd=3.4.16=ha8f183a_0',
  'coredns=1.8.4=ha8f183a_0',
  'kubernetes-helm=4.2.0=h519d9b9_0',
];

const kubernetesPackages = (versionAndBuild: string): readonly string[] =>
  ['server', 'node', 'client'].map((part) => `kubernetes-${part}=${versionAndBuild}`);

/** conda-forge's packages for Linux on x86-64, as NAME=VERSION=BUILD. They need no others. */
export const packages: Readonly<Record<KubernetesVersion, readonly string[]>> = {
  '1.34': [...kubernetesPackages('1.34.3=h6950dcc_0'), ...sharedPackages],
  '1.31': [...kubernetesPackages('1.31.4=h6d84b8b_0'), ...sharedPackages],
};

/** The same for the linters of the GitHub workflows. actionlint runs shellcheck. */
export const linterPackages = ['actionlint=1.7.12=h8bc977c_0', 'shellcheck=0.11.0=ha770c72_1'];

/** The same for Argo CD, whose client contains its controllers, and the Redis that they need. */
export const argoCdPackages = [
  'argocd-cli=3.3.6=ha770c72_0',
  'redis-server=8.8.0=h9a70dda_0',
  'libjemalloc=5.3.1=hecca717_0',
  'openssl=3.6.5=h781a0a9_0',
];

/** The programs that each part of the tests needs. */
export const programSets = {
  api: ['etcd', 'kube-apiserver', 'kube-controller-manager', 'kubectl'],
  chart: ['helm'],
  clients: ['kubectl', 'helm'],
  cluster: [
    'etcd',
    'kube-apiserver',
    'kube-controller-manager',
    'kubectl',
    'kube-scheduler',
    'kubelet',
    'kube-proxy',
    'coredns',
    'helm',
  ],
} as const;

/** The set `cluster` has all programs. */
export type ProgramName = (typeof programSets.cluster)[number];
