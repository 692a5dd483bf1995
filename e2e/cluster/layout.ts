/** Names and addresses of the cluster. They are fixed, because there is only one cluster on a machine. */

/** A node, which Kubernetes sees as a separate machine. */
export interface NodePlace {
  readonly name: string;
  readonly zone: string;
  readonly address: string;
  /** The CIDR of its pods. */
  readonly pods: string;
}

/** 198.18.0.0/15 is reserved for network tests, so no other network uses it. */
export const network = {
  prefixLength: 24,
  /** The control plane: API server and DNS. */
  controlPlane: '198.18.0.1',
  /** The machine that runs the tests: pods reach the tests' own servers here. */
  host: '198.18.0.254',
  allPods: '198.18.128.0/17',
  services: '198.19.0.0/24',
  dnsService: '198.19.0.10',
} as const;

/** Returns true if the line contains an address of the cluster. */
export const hasOwnAddress = (line: string): boolean => /(^|[\s/])198\.1[89]\./.test(line);

export const controlPlaneName = 'tmo-control';
/** The host's end of the veth pair to the cluster. */
export const hostInterface = 'tmo-host';
export const apiServer = `https://${network.controlPlane}:6443`;

export const nodes: readonly NodePlace[] = [1, 2, 3].map((number) => ({
  name: `node-${number}`,
  zone: `zone-${number}`,
  address: `198.18.0.${10 + number}`,
  pods: `198.18.${128 + number}.0/24`,
}));

/** The name of a node's network namespace and control group. */
export function machineName(node: NodePlace): string {
  return `tmo-${node.name}`;
}

export const machineNames: readonly string[] = [controlPlaneName, ...nodes.map(machineName)];

/** Returns the node with this name, or throws. */
export function nodeNamed(name: string): NodePlace {
  const node = nodes.find((one) => one.name === name);
  if (node === undefined)
    throw new Error(`no node ${name}; there are ${nodes.map((one) => one.name).join(', ')}`);
  return node;
}
