import dns from 'node:dns';
import { once } from 'node:events';
import { type AddressInfo, connect, type Socket } from 'node:net';
import type { TestContext } from 'node:test';
import { setTimeout as sleep } from 'node:timers/promises';
import { Worker } from 'node:worker_threads';
import { settle } from './manual-time.ts';

export interface SlowServer {
  readonly port: number;
  /**
   * Starts accepting connections. Clients that already tried connect when they retransmit, a second later.
   */
  wake(): void;
}

/**
 * Starts an HTTP server on 127.0.0.2 that seems far away: its listen queue is full, so the kernel drops new
 * connections. On systems that behave differently, it skips the test and returns null.
 */
export async function slowServer(t: TestContext): Promise<SlowServer | null> {
  if (process.platform !== 'linux') {
    t.skip('only Linux has 127.0.0.2 and drops connections when the listen queue is full');
    return null;
  }
  const wakeFlag = new Int32Array(new SharedArrayBuffer(4));
  const thread = new Worker(new URL('./slow-server-thread.ts', import.meta.url), { workerData: wakeFlag });
  const waiting: Socket[] = [];
  t.after(async () => {
    for (const socket of waiting) socket.destroy();
    await thread.terminate();
  });
  const [{ port }] = (await once(thread, 'message')) as [AddressInfo];
  const wake = (): void => {
    Atomics.store(wakeFlag, 0, 1);
    Atomics.notify(wakeFlag, 0);
  };
  for (let tries = 0; tries < 8; tries++) {
    const socket = connect(port, '127.0.0.2').on('error', () => {});
    waiting.push(socket);
    await Promise.race([once(socket, 'connect'), sleep(50)]);
    // After an event loop stall, the connection may be established but not yet reported.
    await settle();
    if (socket.connecting) return { port, wake };
  }
  t.skip('this system accepts more connections than the listen queue holds');
  return null;
}

/** Longer than any test deadline, but shorter than undici's own 10 s connect timeout. */
const STILL_CONNECTING_MS = 8000;

/**
 * Fails if a request to a `slowServer` outlasts its own deadline. Timers fire in order even on a slow
 * machine.
 */
export async function beforeConnected<T>(request: Promise<T>): Promise<T> {
  const { promise: late, reject } = Promise.withResolvers<never>();
  const timer = setTimeout(
    () => reject(new Error('the deadline did not end the request')),
    STILL_CONNECTING_MS,
  );
  try {
    return await Promise.race([request, late]);
  } finally {
    clearTimeout(timer);
  }
}

interface KnownName {
  readonly name: string;
  readonly addresses: readonly string[];
}

const known = new Set<KnownName>();
const { lookup } = dns;

/** Makes `name` resolve to these addresses, in this order, until the test ends. */
export function resolveNameTo(t: TestContext, name: string, ...addresses: readonly string[]): void {
  const added = { name, addresses };
  known.add(added);
  // `mock` would not work here: concurrent tests would restore each other's mocks.
  dns.lookup = lookupKnown as typeof lookup;
  t.after(() => {
    known.delete(added);
    if (known.size === 0) dns.lookup = lookup;
  });
}

function lookupKnown(...args: unknown[]): void {
  const [wanted, , done] = args;
  const found = [...known].find(({ name }) => name === wanted);
  if (found === undefined || typeof done !== 'function') Reflect.apply(lookup, dns, args);
  else
    done(
      null,
      found.addresses.map((address) => ({ address, family: 4 })),
    );
}
