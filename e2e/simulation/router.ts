import { Connection, type Route } from './machine/connection.ts';
import type { SimulatedCdn } from './simulated-cdn.ts';
import type { SimulatedMonitor } from './simulated-monitor.ts';
import { PORTS } from './world.ts';

export interface Answer {
  readonly status: number;
  readonly body: string;
}

/** A cache in `/publish/CrStates`. */
export interface ServedCache {
  readonly isAvailable: boolean;
  readonly ipv4Available: boolean;
  readonly ipv6Available: boolean;
  readonly status: string;
}

export interface CrStates {
  readonly caches: Readonly<Record<string, ServedCache>>;
  readonly deliveryServices: Readonly<Record<string, { readonly isAvailable: boolean }>>;
}

/** Requests a route of a monitor. `done` gets the answer while the CDN runs, unless the monitor is dead. */
export function ask(
  cdn: SimulatedCdn,
  { machine }: SimulatedMonitor,
  target: string,
  done: (answer: Answer) => void,
): void {
  const accept = machine.listeners.get(PORTS.http);
  if (accept === undefined) return;
  const chunks: Buffer[] = [];
  const route: Route = { client: 'router', fate: () => 'open', delayMs: () => 0, accept };
  const connection = new Connection(cdn.clock, route, (packet) => {
    if (packet === 'open') return connection.send('server', Buffer.from(`GET ${target} HTTP/1.0\r\n\r\n`));
    if (typeof packet !== 'string') return void chunks.push(packet);
    connection.close('client');
    const [, status, body] = /^\S+ (\d+).*?\r\n\r\n(.*)/s.exec(Buffer.concat(chunks).toString()) ?? [];
    if (body !== undefined) done({ status: Number(status), body });
  });
}

/** Requests a route of each monitor at the same moment. A dead or stalled monitor gives null. */
export async function askAll(
  cdn: SimulatedCdn,
  monitors: readonly SimulatedMonitor[],
  target: string,
  withinMs = 0,
): Promise<(Answer | null)[]> {
  const answers = new Map<SimulatedMonitor, Answer>();
  for (const monitor of monitors) ask(cdn, monitor, target, (answer) => answers.set(monitor, answer));
  await cdn.run(withinMs);
  return monitors.map((monitor) => answers.get(monitor) ?? null);
}

export const READ_MS = 2000;
export const CR_CONFIG_MS = 60_000;
/** A monitor that has not answered by then has missed its turn. */
const TIMEOUT_MS = 1000;

/** `hashId` is the name in the first snapshot. */
type ContentServer = { readonly hashId: string; readonly ip: string; readonly port: number };

interface CrConfig {
  readonly contentServers: Readonly<Record<string, ContentServer>>;
  readonly stats: { readonly date: number };
}

/** Does what Traffic Router does. It reaches every monitor, asks them in turn, and uses only answers with 200. */
export class Router {
  /** The monitor whose states it has, and the date of the CrConfig that this served then. */
  source: SimulatedMonitor | null = null;
  sourceDate = 0;
  readonly #cdn: SimulatedCdn;
  readonly #crConfigMs: number;
  #crConfig: CrConfig = { contentServers: {}, stats: { date: 0 } };
  #crConfigDueMs = 0;
  #states: Readonly<Record<string, { readonly isAvailable: boolean }>> = {};
  #turn = 0;

  constructor(cdn: SimulatedCdn, crConfigMs = CR_CONFIG_MS) {
    this.#crConfigMs = crConfigMs;
    this.#cdn = cdn;
  }

  /** Returns true if it sends clients to a cache. One that is missing from either document is down. */
  uses(cache: string): boolean {
    return this.#states[this.serverOf(cache)?.name ?? '']?.isAvailable === true;
  }

  /** Returns a cache's entry in the CrConfig, where it may have a new name. */
  serverOf(cache: string): (ContentServer & { readonly name: string }) | undefined {
    const found = Object.entries(this.#crConfig.contentServers).find(([, { hashId }]) => hashId === cache);
    return found && { ...found[1], name: found[0] };
  }

  get snapshotDate(): number {
    return this.#crConfig.stats.date;
  }

  /** Asks the next monitor, and lets `READ_MS` pass. */
  async read(): Promise<void> {
    const { monitors, clock } = this.#cdn;
    const startMs = clock.nowMs;
    const monitor = monitors[this.#turn++ % monitors.length] as SimulatedMonitor;
    const get = async (route: string): Promise<string | null> => {
      const [answer] = await askAll(this.#cdn, [monitor], route, TIMEOUT_MS);
      return answer?.status === 200 ? answer.body : null;
    };
    const states = await get('/publish/CrStates');
    if (states !== null) [this.#states, this.source] = [JSON.parse(states).caches, monitor];
    const next: CrConfig | null = JSON.parse((await get('/publish/CrConfig')) ?? 'null');
    if (states !== null && next !== null) this.sourceDate = next.stats.date;
    if (next !== null && startMs >= this.#crConfigDueMs) {
      if (next.stats.date > this.#crConfig.stats.date) this.#crConfig = next;
      this.#crConfigDueMs = startMs + this.#crConfigMs;
    }
    await this.#cdn.run(startMs + READ_MS - clock.nowMs);
  }
}
