import { ask } from '../../../../monitor/testing/asking.ts';
import type { HttpGet } from '../local-cluster.ts';

const requestTimeoutMs = 2000;
/** A real router polls once a minute. */
const snapshotEveryMs = 500;

/** `host:port` of a monitor, or of a Service over several. */
export type MonitorAddress = string;

/** Finds its monitors like Traffic Router, and uses them in turn: docs/guides/traffic-router.md. */
export class TrafficRouter {
  #bootstrap: readonly MonitorAddress[];
  #isLocal = false;
  #online: readonly MonitorAddress[] = [];
  #snapshotDate = 0;
  #turn = 0;
  #isClosed = false;
  readonly #reading: Promise<void>;

  /** @param bootstrap `traffic_monitor.bootstrap.hosts` */
  constructor(bootstrap: readonly MonitorAddress[]) {
    this.#bootstrap = bootstrap;
    this.#reading = this.#readSnapshots();
  }

  /** Changes `traffic_monitor.properties`. @param isLocal `traffic_monitor.bootstrap.local` */
  configure(properties: { readonly bootstrap: readonly MonitorAddress[]; readonly isLocal: boolean }): void {
    this.#bootstrap = properties.bootstrap;
    this.#isLocal = properties.isLocal;
  }

  /** The monitors that are `ONLINE` in the newest snapshot. Empty before the first snapshot. */
  get online(): readonly MonitorAddress[] {
    return this.#online;
  }

  /** The monitors that it uses now. */
  get monitors(): readonly MonitorAddress[] {
    return this.#isLocal || this.#online.length === 0 ? this.#bootstrap : this.#online;
  }

  readonly ask: HttpGet = (path, timeoutMs) => {
    const { monitors } = this;
    const [host = '', port] = (monitors[this.#turn++ % monitors.length] ?? '').split(':');
    return ask({ host, port: Number(port), path, timeoutMs });
  };

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#reading;
  }

  async #readSnapshots(): Promise<void> {
    while (!this.#isClosed) {
      try {
        const { status, text } = await this.ask('/publish/CrConfig', requestTimeoutMs);
        if (status === 200) this.#apply(JSON.parse(text));
      } catch {
        // It continues with the last snapshot.
      }
      await new Promise((resolve) => setTimeout(resolve, snapshotEveryMs));
    }
  }

  /** Ignores a snapshot that is not newer, or that names no monitor. */
  #apply({ monitors, stats }: Snapshot): void {
    const online = Object.values(monitors)
      .filter(({ status }) => status === 'ONLINE')
      .map(({ fqdn, port }) => `${fqdn}:${port}`);
    if (stats.date <= this.#snapshotDate || online.length === 0) return;
    this.#snapshotDate = stats.date;
    this.#online = online;
  }
}

interface Snapshot {
  readonly monitors: Readonly<
    Record<string, { readonly fqdn: string; readonly port: number; readonly status: string }>
  >;
  readonly stats: { readonly date: number };
}
