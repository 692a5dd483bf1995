import { createServer, type Server } from 'node:net';

const SERVERS_PER_PORT = 16;

/** Starts a TCP server on this address. With `reusePort`, other such servers may share the port. */
export function listenOn(host: string, port: number, reusePort = false): Promise<Server> {
  const server = createServer({ noDelay: true });
  return new Promise((resolve, reject) => {
    server.once('error', reject);
    const where = { host, port, exclusive: true, reusePort, ipv6Only: host.includes(':') };
    server.listen({ ...where, backlog: 4096 }, () => {
      server.off('error', reject);
      // Later errors, such as too many open files, affect one connection and not the server.
      server.on('error', () => {});
      resolve(server);
    });
  });
}

/**
 * Starts several servers that share the connections to one address. Node accepts one connection per server
 * per event loop turn, so with a single busy server hundreds of new connections would wait for seconds. Only
 * Linux distributes connections like this.
 */
export async function listenWidely(host: string, port: number): Promise<readonly Server[]> {
  const alone = await listenOn(host, port === 0 ? await freePort() : port);
  if (process.platform !== 'linux') return [alone];
  const taken = portOf(alone);
  await closeServer(alone);
  return Promise.all(Array.from({ length: SERVERS_PER_PORT }, () => listenOn(host, taken, true)));
}

/** Stops listening and waits for the connections to end. Does nothing if it is closed already. */
export function closeServer(server: Server): Promise<void> {
  return new Promise((resolve) => {
    server.close(() => resolve());
  });
}

/** Port of a server that listens on TCP. */
export function portOf(server: Server | undefined): number {
  const address = server?.address();
  if (address === null || address === undefined || typeof address === 'string') {
    throw new Error('the server does not listen on a TCP port');
  }
  return address.port;
}

/** Returns true if this system has loopback addresses other than 127.0.0.1, as Linux does. */
export async function hasManyLoopbackAddresses(): Promise<boolean> {
  try {
    await closeServer(await listenOn('127.1.0.1', 0));
    return true;
  } catch {
    return false;
  }
}

/** The last port tried. Each process starts at a different one, below the ephemeral port range. */
let lastTriedPort = 10_000 + ((process.pid * 53) % 8000);

function nextCandidatePort(): number {
  lastTriedPort += 20;
  return lastTriedPort;
}

/**
 * Returns `preferred` if it is free on 127.0.0.1, otherwise the next free port. Without `preferred`, each
 * call gives a different port outside the ephemeral range, so it stays free until it is used and while its
 * server restarts.
 */
export async function freePort(preferred = nextCandidatePort()): Promise<number> {
  for (let port = preferred; port < preferred + 200; port++) {
    try {
      await closeServer(await listenOn('127.0.0.1', port));
      return port;
    } catch {
      // The port is in use; try the next.
    }
  }
  throw new Error(`no free port between ${preferred} and ${preferred + 199}`);
}
