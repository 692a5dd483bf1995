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
  return whyHostUnfit(programs, 'network namespaces and cgroups') ?? whyMissing(programSets.cluster, version);
}

/**
 * Returns what this host lacks of Linux, root and the required programs, or null if it has them all.
 * @param required the Debian package of each program
 * @param created what the test needs root for
 */
export function whyHostUnfit(required: Readonly<Record<string, string>>, created: string): string | null {
  if (process.platform !== 'linux') return 'needs Linux';
  if (process.getuid?.() !== 0) return `needs root: it creates ${created}`;
  const absent = Object.keys(required).filter((name) => !hasProgram(name));
  if (absent.length === 0) return null;
  const packages = new Set(absent.map((name) => required[name]));
  return `missing: ${absent.join(', ')}; on Debian: apt-get install ${[...packages].join(' ')}`;
}
