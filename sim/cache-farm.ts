import type { Server, Socket } from 'node:net';
import type { CacheName } from '../common/ids.ts';
import { behave, type PendingRequest, parseRequestHead, type RequestHead } from './cache-responses.ts';
import { closeServer, hasManyLoopbackAddresses, listenOn, listenWidely, portOf } from './listening.ts';
import { type CacheDescription, type CacheState, SimulatedCache } from './simulated-cache.ts';

export interface CacheFarmOptions {
  /** The shared port. Defaults to a free one. */
  readonly port?: number;
  /** An additional address, for monitors in other networks. The Host header selects the cache. */
  readonly address?: string;
  /** Also listen on ::1, where the Host header selects the cache. */
  readonly ipv6?: boolean;
  /** A monotonic clock in ms that drives the caches' counters. */
  readonly now?: () => number;
}

export interface AddOptions {
  readonly state?: Partial<CacheState>;
  /** The initial value of the interface's byte counter. */
  readonly startBytes?: bigint;
  /** Gives the cache its own socket on a free port, so that it can refuse connections. */
  readonly ownPort?: boolean;
}

interface FarmEntry {
  readonly cache: SimulatedCache;
  readonly sockets: Set<Socket>;
  readonly ownPort: number | null;
  server: Server | null;
  /** Resolves when its server has opened or closed. These changes never overlap. */
  settled: Promise<void>;
}

/**
 * Thousands of caches in one process behind one port. On Linux every 127.x.y.z is this machine, so each cache
 * has its own address, which selects it. On other systems, and over IPv6, the Host header does.
 */
export class CacheFarm {
  readonly port: number;
  readonly #servers: readonly Server[];
  readonly #entries = new Map<CacheName, FarmEntry>();
  readonly #byAddress = new Map<string, FarmEntry>();
  readonly #byHost = new Map<string, FarmEntry>();
  readonly #sockets = new Set<Socket>();
  readonly #timers = new Set<NodeJS.Timeout>();
  readonly #context: ConnectionContext;
  readonly #shared: string | null;
  #closing: Promise<void> | null = null;

  private constructor(servers: readonly Server[], now: () => number, shared: string | null) {
    this.#shared = shared;
    this.#servers = servers;
    this.port = portOf(servers[0]);
    this.#context = {
      now: () => Math.floor(now()),
      later: (ms, action) => this.#later(ms, action),
      cacheOfHost: (host) => this.#byHost.get(host)?.cache,
    };
    for (const server of servers) server.on('connection', (socket) => this.#accept(socket));
  }

  /** Starts listening. Caches are added afterwards, because their documents need the port. */
  static async start(options: CacheFarmOptions = {}): Promise<CacheFarm> {
    // With one loopback address, as on macOS, listening on all addresses would only make the firewall ask.
    const needsAll = options.address !== undefined || (await hasManyLoopbackAddresses());
    const servers = [...(await listenWidely(needsAll ? '0.0.0.0' : '127.0.0.1', options.port ?? 0))];
    if (options.ipv6 === true) {
      try {
        servers.push(await listenOn('::1', portOf(servers[0])));
      } catch (error) {
        await Promise.all(servers.map(closeServer));
        throw error;
      }
    }
    return new CacheFarm(servers, options.now ?? (() => performance.now()), options.address ?? null);
  }

  /** Adds a cache and returns its port: the shared one unless it has its own. */
  async add(description: CacheDescription, options: AddOptions = {}): Promise<number> {
    if (this.#closing !== null) throw new Error('the cache farm is closed');
    if (this.#entries.has(description.name)) throw new Error(`cache ${description.name} already exists`);
    const startBytes = options.startBytes ?? 143_283_576_747_316n;
    const cache = new SimulatedCache(description, options.state ?? {}, startBytes, this.#context.now());
    const server = options.ownPort === true ? await listenOn(description.address, 0) : null;
    const ownPort = server === null ? null : portOf(server);
    const entry: FarmEntry = { cache, sockets: new Set(), ownPort, server, settled: Promise.resolve() };
    server?.on('connection', (socket) => this.#serve(socket, entry));
    this.#entries.set(description.name, entry);
    this.#byAddress.set(description.address, entry);
    this.#byHost.set(description.fqdn.toLowerCase(), entry);
    return ownPort ?? this.port;
  }

  /** Returns a cache for reading. Use `update` to change it. */
  cache(name: CacheName): SimulatedCache {
    return this.#entry(name).cache;
  }

  has(name: CacheName): boolean {
    return this.#entries.has(name);
  }

  /** All caches, in the order in which they were added. */
  caches(): SimulatedCache[] {
    return [...this.#entries.values()].map((entry) => entry.cache);
  }

  /** Changes the state of a cache; resolves when a port that had to open or close has done so. */
  async update(name: CacheName, patch: Partial<CacheState>): Promise<void> {
    const entry = this.#entry(name);
    entry.cache.update(patch, this.#context.now());
    if (entry.ownPort === null) {
      // The shared port cannot refuse connections, so at least reset the existing ones.
      if (patch.behaviour?.kind === 'refused') for (const socket of entry.sockets) socket.resetAndDestroy();
      return;
    }
    entry.settled = entry.settled.then(() => this.#openOrClose(entry));
    await entry.settled;
  }

  /** Removes a cache; its connections end. */
  async remove(name: CacheName): Promise<void> {
    const entry = this.#entry(name);
    this.#entries.delete(name);
    const { address, fqdn } = entry.cache.description;
    if (this.#byAddress.get(address) === entry) this.#byAddress.delete(address);
    this.#byHost.delete(fqdn.toLowerCase());
    for (const socket of entry.sockets) socket.destroy();
    await entry.settled;
    if (entry.server !== null) await closeServer(entry.server);
  }

  /** The total number of polls so far. */
  get polls(): number {
    let polls = 0;
    for (const { cache } of this.#entries.values()) polls += cache.healthPolls + cache.fullPolls;
    return polls;
  }

  /** The number of open connections. */
  get connections(): number {
    return this.#sockets.size;
  }

  /** Closes all ports and connections. Safe to call twice. */
  close(): Promise<void> {
    this.#closing ??= this.#close();
    return this.#closing;
  }

  async #close(): Promise<void> {
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers.clear();
    for (const socket of this.#sockets) socket.destroy();
    const entries = [...this.#entries.values()];
    await Promise.all(entries.map((entry) => entry.settled));
    const own = entries.map((entry) => entry.server).filter((server) => server !== null);
    // A connection may have been accepted while ports were closing.
    const closed = [...this.#servers, ...own].map((server) => closeServer(server));
    for (const socket of this.#sockets) socket.destroy();
    await Promise.all(closed);
  }

  #accept(socket: Socket): void {
    // The shared socket listens on every address of the machine, but other machines must not use it.
    const address = socket.localAddress ?? '';
    const isShared = address === '127.0.0.1' || address === this.#shared;
    if (!isShared && !address.startsWith('127.') && address !== '::1') {
      socket.destroy();
      return;
    }
    const entry = isShared ? undefined : this.#byAddress.get(address);
    this.#serve(socket, entry);
  }

  #serve(socket: Socket, entry: FarmEntry | undefined): void {
    const sockets = entry?.sockets;
    this.#sockets.add(socket);
    sockets?.add(socket);
    socket.on('close', () => {
      this.#sockets.delete(socket);
      sockets?.delete(socket);
    });
    // A client may close the connection at any time.
    socket.on('error', () => {});
    if (this.#closing !== null) socket.destroy();
    else if (entry?.cache.state.behaviour.kind === 'refused') socket.resetAndDestroy();
    else new CacheConnection(socket, entry?.cache, this.#context);
  }

  async #openOrClose(entry: FarmEntry): Promise<void> {
    const open = entry.cache.state.behaviour.kind !== 'refused' && this.#closing === null;
    if (open && entry.server === null && entry.ownPort !== null) {
      entry.server = await listenOn(entry.cache.description.address, entry.ownPort);
      entry.server.on('connection', (socket) => this.#serve(socket, entry));
    } else if (!open && entry.server !== null) {
      const { server } = entry;
      entry.server = null;
      const closed = closeServer(server);
      for (const socket of entry.sockets) socket.resetAndDestroy();
      await closed;
    }
  }

  #entry(name: CacheName): FarmEntry {
    const entry = this.#entries.get(name);
    if (entry === undefined) throw new Error(`no cache is called ${name}`);
    return entry;
  }

  #later(ms: number, action: () => void): void {
    if (this.#closing !== null) return;
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      action();
    }, ms);
    this.#timers.add(timer);
  }
}

const MAX_HEAD_LENGTH = 64 * 1024;

/** The parts of the farm that a connection needs. */
export interface ConnectionContext {
  /** Returns monotonic time in whole milliseconds. */
  now(): number;
  later(ms: number, action: () => void): void;
  /** The cache with this Host header. */
  cacheOfHost(host: string): SimulatedCache | undefined;
}

/**
 * Speaks HTTP/1.1 on one connection. It uses plain node:net, because node:http costs several times more than
 * a healthy answer. Requests are GETs without a body; anything else closes the connection.
 */
export class CacheConnection {
  readonly #socket: Socket;
  readonly #context: ConnectionContext;
  /** The cache at this address, or undefined to select one by Host header. */
  readonly #cache: SimulatedCache | undefined;
  #pending = '';
  #busy = false;
  #draining = false;

  constructor(socket: Socket, cache: SimulatedCache | undefined, context: ConnectionContext) {
    this.#socket = socket;
    this.#cache = cache;
    this.#context = context;
    socket.on('data', (chunk: Buffer) => this.#receive(chunk.toString('latin1')));
  }

  #receive(text: string): void {
    this.#pending = this.#pending === '' ? text : this.#pending + text;
    if (this.#pending.length > MAX_HEAD_LENGTH) {
      this.#socket.destroy();
      return;
    }
    this.#drain();
  }

  /**
   * Serves the queued requests in order. It loops instead of recursing, because requests may be pipelined.
   */
  #drain(): void {
    if (this.#draining) return;
    this.#draining = true;
    while (!this.#busy && this.#pending !== '' && !this.#socket.destroyed) {
      const end = this.#pending.indexOf('\r\n\r\n');
      if (end < 0) break;
      const head = parseRequestHead(this.#pending.slice(0, end));
      this.#pending = this.#pending.slice(end + 4);
      const cache = head === null ? undefined : (this.#cache ?? this.#context.cacheOfHost(head.host));
      if (head === null) this.#refuse('400 Bad Request');
      else if (cache === undefined) this.#refuse('404 Not Found');
      else this.#serve(cache, head);
    }
    this.#draining = false;
  }

  #refuse(status: string): void {
    this.#socket.end(`HTTP/1.1 ${status}\r\nContent-Length: 0\r\nConnection: close\r\n\r\n`);
    this.#pending = '';
  }

  #serve(cache: SimulatedCache, request: RequestHead): void {
    this.#busy = true;
    if (request.system) cache.healthPolls++;
    else cache.fullPolls++;
    const exchange: PendingRequest = {
      socket: this.#socket,
      cache,
      request,
      payload: () => cache.payload(this.#context.now(), !request.system, request.acceptsCsv),
      later: this.#context.later,
      done: () => {
        this.#busy = false;
        if (request.close) this.#socket.end();
        else this.#drain();
      },
    };
    const { latencyMs, behaviour } = cache.state;
    if (latencyMs === 0) {
      behave(behaviour, exchange);
      return;
    }
    this.#context.later(latencyMs, () => {
      if (!this.#socket.destroyed) behave(behaviour, exchange);
    });
  }
}
