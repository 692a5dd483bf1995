import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import net from 'node:net';
import os from 'node:os';

/**
 * Returns the address at which pods reach this host: `wanted`, or else its source address towards the API
 * server. Throws if the address is not local or pods cannot reach it.
 */
export async function hostAddress(server: string, wanted: string | null): Promise<string> {
  if (wanted === null) return usable(await addressTowards(server), 'the API server is reached from');
  const own = Object.values(os.networkInterfaces()).flatMap((all) => all ?? []);
  if (!own.some(({ address }) => address === wanted))
    throw new Error(
      `E2E_HOST_ADDRESS: ${wanted} is not an address of this machine, so nothing can listen there`,
    );
  return usable(wanted, 'E2E_HOST_ADDRESS is');
}

/** This sends no packet: the system only chooses the route. */
async function addressTowards(server: string): Promise<string> {
  const { hostname, port, protocol } = new URL(server);
  // URLs put IPv6 addresses in brackets.
  const host = hostname.replace(/^\[(.*)\]$/, '$1');
  const socket = createSocket(net.isIPv6(host) ? 'udp6' : 'udp4');
  try {
    socket.connect(Number(port) || (protocol === 'http:' ? 80 : 443), host);
    await once(socket, 'connect');
    return socket.address().address;
  } finally {
    socket.close();
  }
}

function usable(address: string, what: string): string {
  if (net.isIPv4(address) && !address.startsWith('127.')) return address;
  throw new Error(
    `${what} ${address}, where no pod can reach this machine; ` +
      'set E2E_HOST_ADDRESS to an IPv4 address of this machine that pods can reach',
  );
}
