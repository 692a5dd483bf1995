import { randomInt } from 'node:crypto';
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
export const hasManyLoopbackAddresses = (): Promise<boolean> => canListenOn('127.1.0.1', 0);

async function canListenOn(host: string, port: number): Promise<boolean> {
  try {
    await closeServer(await listenOn(host, port));
    return true;
  } catch {
    return false;
  }
}

/** These lie below the ephemeral ports, which the kernel gives to any connection. Browsers refuse 10080. */
const [FIRST_PORT, PORT_COUNT] = [10_100, 18_900];

/** The ports to try from a given one. */
const ATTEMPTS = 200;

/**
 * Returns a port that is free on 127.0.0.1: `preferred` or the next free one, or by default one outside the
 * ephemeral range. No other call returns it until this process ends, so it stays free until it is used and while
 * its server restarts. On Linux, that includes the calls of other processes.
 */
export async function freePort(preferred = FIRST_PORT + randomInt(PORT_COUNT)): Promise<number> {
  for (let port = preferred; port < preferred + ATTEMPTS; port++) {
    if ((await reserve(port)) && (await canListenOn('127.0.0.1', port))) return port;
  }
  throw new Error(`no free port between ${preferred} and ${preferred + ATTEMPTS - 1}`);
}

const reserved = new Set<number>();

/** Returns false if the port is reserved already. The lock is an abstract socket, which ends with the process. */
async function reserve(port: number): Promise<boolean> {
  if (reserved.has(port)) return false;
  reserved.add(port);
  if (process.platform !== 'linux') return true;
  return new Promise((resolve) => {
    createServer((socket) => socket.destroy())
      // A sandbox may forbid such sockets. The port is then used without a lock.
      .on('error', ({ code }: NodeJS.ErrnoException) => resolve(code !== 'EADDRINUSE'))
      .listen(`\0traffic-monitor-port-${port}`, () => resolve(true))
      .unref();
  });
}
