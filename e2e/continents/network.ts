/**
 * Each site's monitors have a network namespace with two links to this process's namespace, which holds the
 * caches' addresses and the firewall. `lan` is a plain veth pair, and `wan` adds delay and loss. A packet
 * between two sites crosses exactly one `wan` link; a packet within a site crosses none.
 */
import { spawn } from 'node:child_process';
import fs from 'node:fs';
import { until } from '../../common/testing/waiting.ts';
import { run } from '../cluster/host-command.ts';
import {
  addressIn,
  at,
  caches,
  type Host,
  LOSS_PERCENT,
  monitors,
  ROUND_TRIP_MS,
  type Site,
  sites,
  TRAFFIC_OPS_ADDRESS,
} from './layout.ts';

/** Runs a command whose arguments contain no spaces. */
const command = (program: string, args: string): Promise<string> => run(program, ...args.split(' '));
const ip = (args: string): Promise<string> => command('ip', args);

/** Routes are asymmetric, so reverse path filters must be off. Later interfaces inherit `default`. */
const NO_PATH_FILTER = '-w net.ipv4.conf.all.rp_filter=0 net.ipv4.conf.default.rp_filter=0';

/** Without ARP, whose lost requests would add outages. Both ends then need the same MAC address. */
const WAN_SETTINGS = 'address 02:00:00:00:00:01 arp off up';

/** The first rule starts connection tracking, so that later faults also hit open connections. */
const FIREWALL = `table ip faults {
  chain blocked { }
  chain arriving { type filter hook prerouting priority 0; ct state new counter; jump blocked; }
  chain leaving { type filter hook output priority 0; jump blocked; }
}`;

/** The hosts of all sites, and the links between them. */
interface NetworkPlan {
  readonly monitors: readonly Host[];
  readonly caches: readonly Host[];
  readonly roundTripMs: number;
  /** In each direction. */
  readonly lossPercent: number;
}

const CONTINENTS: NetworkPlan = { monitors, caches, roundTripMs: ROUND_TRIP_MS, lossPercent: LOSS_PERCENT };

/** The options of `unshare` for the process that calls `createNetwork`. */
export const OWN_NAMESPACES = ['--net', '--mount', '--pid', '--mount-proc', '--kill-child'] as const;

/** The Debian package of each required program. */
export const NETWORK_PROGRAMS = {
  ip: 'iproute2',
  nft: 'nftables',
  ping: 'iputils-ping',
  sysctl: 'procps',
  unshare: 'util-linux',
  wirefilter: 'vde-wirefilter',
  vde_plug: 'vdeplug',
  dpipe: 'vdeplug',
};

/** Builds the network. It needs no cleanup, because it ends with this process's namespaces. */
export async function createNetwork(plan = CONTINENTS): Promise<void> {
  if (process.pid !== 1) throw new Error('not in namespaces of its own; use node e2e/continents/main.ts');
  // Keeps the names of the sites' namespaces private.
  fs.mkdirSync('/run/netns', { recursive: true });
  await command('mount', '-t tmpfs tmpfs /run/netns');
  await command('sysctl', `${NO_PATH_FILTER} net.ipv4.ip_forward=1`);
  await ip('link set lo up');
  await ip(`address add ${TRAFFIC_OPS_ADDRESS} dev lo`);
  await run('nft', FIREWALL);
  for (const site of sites) {
    await ip(`netns add ${site}`);
    await ip(`netns exec ${site} sysctl ${NO_PATH_FILTER}`);
    await addLan(site, plan);
    await addWan(site, plan);
  }
}

async function addLan(site: Site, plan: NetworkPlan): Promise<void> {
  const gateway = addressIn(site, 1);
  await ip(`link add lan-${site} up type veth peer name lan netns ${site}`);
  await ip(`address add ${gateway}/24 dev lan-${site}`);
  for (const { address } of at(site, plan.caches)) await ip(`address add ${address}/24 dev lan-${site}`);
  for (const { address } of at(site, plan.monitors)) await ip(`-n ${site} address add ${address}/24 dev lan`);
  for (const link of ['lo', 'lan']) await ip(`-n ${site} link set ${link} up`);
  await ip(`-n ${site} route add ${TRAFFIC_OPS_ADDRESS} via ${gateway}`);
}

async function addWan(site: Site, { roundTripMs, lossPercent }: NetworkPlan): Promise<void> {
  const filter = `wirefilter -d ${roundTripMs / 2} -l ${lossPercent}`;
  const wire = `dpipe vde_plug tap://wan = ${filter} = vde_plug tap://wan-${site}`;
  // At normal priority, busy monitors would add to the delay.
  spawn('nice', ['-n', '-10', ...wire.split(' ')], { stdio: 'ignore' });
  await until(`the tap devices of "${wire}"`, async () => {
    const links = await ip('link');
    return links.includes(' wan:') && links.includes(` wan-${site}:`);
  });
  await ip(`link set wan netns ${site}`);
  await ip(`-n ${site} link set wan ${WAN_SETTINGS}`);
  await ip(`-n ${site} route add default dev wan`);
  await ip(`link set wan-${site} ${WAN_SETTINGS}`);
  // Answers of other sites' caches use this link. Packets of their monitors have crossed a link already.
  const table = sites.indexOf(site) + 1;
  await ip(`route add default dev wan-${site} table ${table}`);
  for (const other of sites.filter((name) => name !== site))
    await ip(`rule add iif lo from ${addressIn(other, 0)}/24 to ${addressIn(site, 0)}/24 table ${table}`);
}

/** Drops all packets of connections that `from` opens or has opened to `to`. The reverse still works. */
export async function block(from: readonly Host[], to: readonly Host[]): Promise<void> {
  const set = (list: readonly Host[]): string => `{ ${list.map(({ address }) => address).join(', ')} }`;
  const match = `ct original ip saddr ${set(from)} ct original ip daddr ${set(to)}`;
  await run('nft', `add rule ip faults blocked ${match} drop`);
}

/** Removes every block. */
export async function unblock(): Promise<void> {
  await run('nft', 'flush chain ip faults blocked');
}

/** Pings a host from a site for about ten seconds. The loss is that of both directions together. */
export async function ping(from: Site, to: Host): Promise<{ roundTripMs: number; lossPercent: number }> {
  const output = await ip(`netns exec ${from} env LC_ALL=C ping -n -q -c 600 -i 0.01 ${to.address}`);
  return {
    roundTripMs: Number(/ = [\d.]+\/([\d.]+)/.exec(output)?.[1]),
    lossPercent: Number(/([\d.]+)% packet loss/.exec(output)?.[1]),
  };
}
