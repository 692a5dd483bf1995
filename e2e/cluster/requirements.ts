import { type KubernetesVersion, programSets } from '../tools/programs.ts';
import { whyMissing } from '../tools/tools.ts';
import { hasProgram } from './host-command.ts';

/** The Debian package of each required program. */
const programs: Readonly<Record<string, string>> = {
  containerd: 'containerd',
  ctr: 'containerd',
  runc: 'runc',
  iptables: 'iptables',
  conntrack: 'conntrack',
  ip: 'iproute2',
  buildah: 'buildah',
  openssl: 'openssl',
  cc: 'gcc and libc6-dev',
  '/usr/lib/cni/ptp': 'containernetworking-plugins',
};

/** Returns the reason why this host cannot run a cluster of this version, or null if it can. */
export function whyNoCluster(version?: KubernetesVersion): string | null {
  if (process.platform !== 'linux') return 'needs Linux';
  if (process.getuid?.() !== 0) return 'needs root: it creates network namespaces and cgroups';
  const absent = Object.keys(programs).filter((name) => !hasProgram(name));
  if (absent.length > 0) {
    const packages = new Set(absent.map((name) => programs[name]));
    return `missing: ${absent.join(', ')}; on Debian: apt-get install ${[...packages].join(' ')}`;
  }
  return whyMissing(programSets.cluster, version);
}
