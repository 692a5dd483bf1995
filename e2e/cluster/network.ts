import fs from 'node:fs';
import { run } from './host-command.ts';
import {
  controlPlaneName,
  hasOwnAddress,
  hostInterface,
  machineName,
  type NodePlace,
  network,
  nodes,
} from './layout.ts';

const bridge = 'br0';
const loopback = 'lo';

/**
 * Creates a network namespace for each machine, all on one bridge in the control plane's namespace. A veth
 * pair connects the host. No namespace has a route out of the cluster.
 */
export async function createNetwork(): Promise<void> {
  await refuseTakenAddresses();
  const { prefixLength, controlPlane, host } = network;
  const control = controlPlaneName;
  await run('ip', 'netns', 'add', control);
  await run('ip', '-n', control, 'link', 'set', loopback, 'up');
  await run('ip', '-n', control, 'link', 'add', bridge, 'type', 'bridge');
  await run('ip', '-n', control, 'address', 'add', `${controlPlane}/${prefixLength}`, 'dev', bridge);
  await run('ip', '-n', control, 'link', 'set', bridge, 'up');
  const wire = ['type', 'veth', 'peer', 'name'];
  await run('ip', 'link', 'add', hostInterface, ...wire, 'host', 'netns', control);
  await run('ip', 'address', 'add', `${host}/${prefixLength}`, 'dev', hostInterface);
  await run('ip', 'link', 'set', hostInterface, 'up');
  await run('ip', '-n', control, 'link', 'set', 'host', 'master', bridge, 'up');
  for (const node of nodes) await addNode(node);
  for (const { address, pods } of nodes) {
    await run('ip', 'route', 'add', pods, 'via', address);
    await run('ip', '-n', control, 'route', 'add', pods, 'via', address);
    for (const other of nodes) {
      if (other.address === address) continue;
      await run('ip', '-n', machineName(other), 'route', 'add', pods, 'via', address);
    }
  }
  const [first] = nodes;
  if (first !== undefined) await routeServices(first);
}

/** Routes the host's Service traffic through this node's kube-proxy. */
export async function routeServices({ address }: NodePlace): Promise<void> {
  await run('ip', 'route', 'replace', network.services, 'via', address);
}

const settings = [
  'set -e',
  'echo 1 > /proc/sys/net/ipv4/ip_forward',
  // Until kube-proxy knows a Service, a node would redirect its clients to the default route. The host would
  // follow that redirect for 300 s.
  'for link in all eth0; do echo 0 > /proc/sys/net/ipv4/conf/$link/send_redirects; done',
  // The tests reuse source ports within the two minutes for which conntrack keeps an unanswered connection.
  // Such an entry would send them to a deleted pod.
  'unanswered=/proc/sys/net/netfilter/nf_conntrack_tcp_timeout_syn_sent',
  'if [ -e "$unanswered" ]; then echo 2 > "$unanswered"; fi',
];

async function addNode(node: NodePlace): Promise<void> {
  const machine = machineName(node);
  const control = controlPlaneName;
  await run('ip', 'netns', 'add', machine);
  await run('ip', '-n', machine, 'link', 'set', loopback, 'up');
  const peer = ['type', 'veth', 'peer', 'name', 'eth0', 'netns', machine];
  await run('ip', '-n', control, 'link', 'add', node.name, ...peer);
  await run('ip', '-n', control, 'link', 'set', node.name, 'master', bridge, 'up');
  await run('ip', '-n', machine, 'address', 'add', `${node.address}/${network.prefixLength}`, 'dev', 'eth0');
  await run('ip', '-n', machine, 'link', 'set', 'eth0', 'up');
  // The kubelet needs a default route; this one ends in the control plane's namespace.
  await run('ip', '-n', machine, 'route', 'add', 'default', 'via', network.controlPlane);
  await run('nsenter', `--net=/var/run/netns/${machine}`, 'sh', '-c', settings.join('\n'));
}

/** Disconnects a node; open connections stay open and silent. */
export async function unplug({ name }: NodePlace): Promise<void> {
  await run('ip', '-n', controlPlaneName, 'link', 'set', name, 'down');
}

export async function plugIn({ name }: NodePlace): Promise<void> {
  await run('ip', '-n', controlPlaneName, 'link', 'set', name, 'up');
}

/** Returns those of the namespaces that exist. */
export function existingNamespaces(names: readonly string[]): readonly string[] {
  return names.filter((name) => fs.existsSync(`/var/run/netns/${name}`));
}

async function refuseTakenAddresses(): Promise<void> {
  const routes = await run('ip', '-4', 'route', 'show', 'table', 'all');
  const taken = routes.split('\n').find(hasOwnAddress);
  if (taken !== undefined) {
    throw new Error(`this machine already uses the cluster's address range (198.18.0.0/15): ${taken.trim()}`);
  }
}
