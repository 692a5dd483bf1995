import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { runProgram } from './run-program.ts';

interface DebianPackage {
  readonly name: string;
  readonly neededBy: string;
}

/** Debian packages that tests need. */
export const debianPackages: readonly DebianPackage[] = [
  { name: 'openssl', neededBy: 'certificates of the HTTPS tests' },
  { name: 'trafficserver', neededBy: 'e2e/trafficserver: a real cache' },
  { name: 'trafficserver-experimental-plugins', neededBy: 'e2e/trafficserver: system_stats and remap_stats' },
  { name: 'chromium-headless-shell', neededBy: 'e2e/ui: the web UI in a browser' },
  { name: 'fonts-inter', neededBy: 'e2e/ui: screenshots that look like those in docs/' },
  { name: 'fonts-dejavu-core', neededBy: 'e2e/ui: monospace text and symbols' },
  { name: 'prometheus', neededBy: 'e2e/rules: promtool, which tests the alert rules' },
  { name: 'curl', neededBy: 'e2e/chart: commands from the docs' },
  { name: 'jq', neededBy: 'e2e/chart: commands from the docs' },
  { name: 'lua5.1', neededBy: 'e2e/chart: the health check for Argo CD' },
  { name: 'rpm', neededBy: 'e2e/packages: builds the .rpm, and installs it' },
  { name: 'systemd', neededBy: 'e2e/packages: init of a test server' },
  { name: 'containerd', neededBy: 'e2e/cluster: runs the containers of nodes' },
  { name: 'runc', neededBy: 'e2e/cluster: runs the containers of nodes' },
  { name: 'containernetworking-plugins', neededBy: 'e2e/cluster: network of pods' },
  { name: 'iptables', neededBy: 'e2e/cluster: Services' },
  { name: 'conntrack', neededBy: 'e2e/cluster: Services' },
  { name: 'iproute2', neededBy: 'e2e/cluster, e2e/packages: networks of nodes and servers' },
  { name: 'buildah', neededBy: 'e2e/cluster: builds the images' },
  { name: 'gcc', neededBy: 'e2e/cluster, e2e/monitor: compiles the pause image and a slow resolver' },
  { name: 'libc6-dev', neededBy: 'e2e/cluster: compiles the pause image' },
  { name: 'vde-wirefilter', neededBy: 'e2e/continents: delay and packet loss' },
  { name: 'vdeplug', neededBy: 'e2e/continents: connects wirefilter to the sites' },
  { name: 'nftables', neededBy: 'e2e/continents: firewalls and cut paths' },
  { name: 'iputils-ping', neededBy: 'e2e/continents: measures the links' },
  { name: 'procps', neededBy: 'e2e/continents: sysctl' },
  { name: 'pngquant', neededBy: 'npm run screenshots: small pictures' },
  {
    name: 'nginx-light',
    neededBy: 'e2e/other-caches, e2e/trafficserver, bench: a real cache, and cheap simulated ones',
  },
  { name: 'varnish', neededBy: 'e2e/other-caches: a real cache' },
  { name: 'prometheus-node-exporter', neededBy: 'e2e/other-caches: load and interfaces of a real machine' },
  { name: 'pdns-server', neededBy: 'e2e/other-caches, e2e/names: a real name server' },
  { name: 'pdns-backend-bind', neededBy: 'e2e/other-caches, e2e/names: zone files for PowerDNS' },
  { name: 'wrk', neededBy: 'bench: load on CrStates' },
];

/** Debian packages that the benchmarks need. No test needs HAProxy, so CI does not install it. */
export const benchmarkPackages: readonly DebianPackage[] = [
  ...debianPackages.filter(({ name }) => ['curl', 'nginx-light', 'openssl', 'wrk'].includes(name)),
  { name: 'haproxy', neededBy: 'bench: health checks to compare with' },
];

const missingPackages = (packages = debianPackages): readonly DebianPackage[] =>
  packages.filter(({ name }) => !isInstalled(name));

/** Prints which packages are missing, if any, and how to install them. */
export function printMissingPackages(): void {
  const missing = missingPackages();
  if (missing.length === 0) return;
  console.log(`These Debian packages are not installed, so tests that need them are skipped:`);
  for (const { name, neededBy } of missing) console.log(`  ${name.padEnd(36)} ${neededBy}`);
  console.log('To install them on Debian, as root: npm run setup');
}

/** Returns true for root on Debian. */
const canInstallPackages = (): boolean => process.getuid?.() === 0 && fs.existsSync('/etc/debian_version');

/**
 * Installs the missing packages, without starting their services. Needs root on Debian.
 * @throws Error that names the packages that could not be installed
 */
export async function installMissingPackages(packages = debianPackages): Promise<void> {
  const names = missingPackages(packages).map(({ name }) => name);
  if (names.length === 0) return;
  if (!canInstallPackages()) {
    throw new Error(`only root on Debian can install packages; missing: ${names.join(', ')}`);
  }
  await install(names);
  const failed = names.filter((name) => !isInstalled(name));
  if (failed.length > 0) throw new Error(`apt-get could not install ${failed.join(', ')}`);
}

function isInstalled(name: string): boolean {
  const query = spawnSync('dpkg-query', ['--show', '--showformat=${db:Status-Status}', name]);
  return query.status === 0 && query.stdout.toString() === 'installed';
}

async function install(names: readonly string[]): Promise<void> {
  const environment = { ...process.env, DEBIAN_FRONTEND: 'noninteractive' };
  const apt = async (...args: string[]): Promise<boolean> => {
    console.log(`apt-get ${args.join(' ')}`);
    const quiet = ['-q', '-o', 'DPkg::Lock::Timeout=300'];
    return (await runProgram('apt-get', [...quiet, ...args], { environment, isShown: true })).succeeded;
  };
  // The local package lists may still be good enough, so a failed update is only a warning.
  if (!(await apt('update'))) console.log('apt-get update failed; trying with the existing package lists');
  await withoutServiceStarts(() => apt('install', '-y', '--no-install-recommends', ...names));
}

const policyFile = '/usr/sbin/policy-rc.d';

/**
 * Packages start their daemons during the installation, unless this file exists and exits with status 101.
 */
async function withoutServiceStarts(action: () => Promise<unknown>): Promise<void> {
  // An existing policy belongs to the machine and is not changed.
  const ours = !fs.existsSync(policyFile);
  if (ours) fs.writeFileSync(policyFile, '#!/bin/sh\nexit 101\n', { mode: 0o755 });
  try {
    await action();
  } finally {
    if (ours) fs.rmSync(policyFile);
  }
}
