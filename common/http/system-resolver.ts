/**
 * Asks the system's resolver, so that /etc/hosts and search domains apply. libuv runs only two `getaddrinfo`
 * calls at a time and cannot cancel one, so two slow names would block all others. Lookups that find no free
 * thread therefore go to a helper process with a large thread pool.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import dns, { type LookupAddress, type LookupAllOptions } from 'node:dns';
import { codeOf } from '../log.ts';

/** Half of libuv's default thread pool. */
const OWN_THREADS = 2;

/** The longest wait for a free thread. Ordinary bursts of lookups end sooner, and start no process. */
const MAX_WAIT_MS = 100;

/** The helper resolves half as many names at a time. */
const HELPER_THREADS = 256;

/** The helper ends after this time without a lookup. */
const HELPER_IDLE_MS = 60_000;

/** It kills itself, because a normal exit would wait for the running lookups. */
const HELPER_PROGRAM = `
  process.title = 'traffic-monitor-resolver';
  process.on('disconnect', () => process.kill(process.pid, 'SIGKILL'));
  process.on('message', ({ id, name, options }) =>
    require('node:dns').lookup(name, options, (error, addresses) =>
      process.send({ id, addresses, error: error && { ...error, message: error.message } }, () => {})));`;

interface HelperReply {
  readonly id: number;
  readonly addresses: LookupAddress[];
  readonly error: { readonly message: string } | null;
}

/** A process that does nothing but lookups. */
class Helper {
  isEnded = false;
  readonly #process: ChildProcess;
  /** Each callback gets null if the process ends first. */
  readonly #waiting = new Map<number, (reply: HelperReply | null) => void>();
  readonly #idle = setTimeout(() => this.#waiting.size === 0 && this.#end(), HELPER_IDLE_MS).unref();
  #lookups = 0;

  /** @throws Error if the process cannot be started */
  constructor() {
    this.#process = spawn(process.execPath, ['--disable-sigusr1', '--eval', HELPER_PROGRAM], {
      env: { ...process.env, NODE_OPTIONS: '', UV_THREADPOOL_SIZE: String(HELPER_THREADS) },
      stdio: ['ignore', 'ignore', 'ignore', 'ipc'],
    });
    this.#process
      .on('message', (reply: HelperReply) => this.#waiting.get(reply.id)?.(reply))
      .on('error', () => this.#end())
      .on('exit', () => this.#end())
      .unref();
    this.#process.channel?.unref();
  }

  ask(name: string, options: LookupAllOptions): Promise<HelperReply | null> {
    const id = this.#lookups++;
    return new Promise<HelperReply | null>((resolve) => {
      this.#waiting.set(id, resolve);
      this.#process.send({ id, name, options });
    }).finally(() => {
      this.#waiting.delete(id);
      this.#idle.refresh();
    });
  }

  #end(): void {
    this.isEnded = true;
    if (this.#process.connected) this.#process.disconnect();
    for (const done of this.#waiting.values()) done(null);
  }
}

let helper: Helper | null = null;
let running = 0;
/** Each callback starts a lookup that waits for a thread. */
const queue = new Set<() => void>();

/**
 * Returns the addresses of a name. Slow lookups of other names delay it by a fraction of a second at most.
 * @param wanted by default as when Node.js connects: only the IP families that this host has
 */
export function resolveName(
  name: string,
  wanted: Pick<LookupAllOptions, 'hints' | 'family'> = { hints: dns.ADDRCONFIG },
): Promise<LookupAddress[]> {
  const options: LookupAllOptions = { ...wanted, all: true, order: dns.getDefaultResultOrder() };
  if (running < OWN_THREADS) return resolveHere(name, options);
  return new Promise((resolve) => {
    const start = (resolver = resolveHere): void => {
      queue.delete(start);
      clearTimeout(timer);
      resolve(resolver(name, options));
    };
    const timer = setTimeout(start, MAX_WAIT_MS, resolveInHelper);
    queue.add(start);
  });
}

/** Returns true if the name server has answered that there is no such record. */
export const isUnknownName = (error: unknown): boolean => codeOf(error) === 'ENOTFOUND';

function resolveHere(name: string, options: LookupAllOptions): Promise<LookupAddress[]> {
  running++;
  return new Promise<LookupAddress[]>((resolve, reject) => {
    dns.lookup(name, options, (error, addresses) => (error ? reject(error) : resolve(addresses)));
  }).finally(() => {
    if (--running < OWN_THREADS) queue.values().next().value?.();
  });
}

async function resolveInHelper(name: string, options: LookupAllOptions): Promise<LookupAddress[]> {
  let reply: HelperReply | null = null;
  try {
    if (helper === null || helper.isEnded) helper = new Helper();
    reply = await helper.ask(name, options);
  } catch {
    // There is no room for another process, so the lookup waits for a thread of this one.
  }
  if (reply === null) return resolveHere(name, options);
  if (reply.error !== null) throw Object.assign(new Error(reply.error.message), reply.error);
  return reply.addresses;
}
