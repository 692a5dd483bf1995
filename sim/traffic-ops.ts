import type { CrConfigDocument } from './crconfig-document.ts';
import type { MonitoringDocument } from './monitoring-document.ts';
import { findServers, type ServerRecord } from './server-list.ts';
import type { Database } from './traffic-ops-api.ts';
import { type DocumentName, ServedDocument } from './traffic-ops-http.ts';
import { type TrafficOpsOptions, TrafficOpsServer } from './traffic-ops-server.ts';

export type { TrafficOpsMode } from './traffic-ops-api.ts';
export type { TrafficOpsOptions, TrafficOpsTls } from './traffic-ops-server.ts';

/** The parts of a `World` that Traffic Ops serves. */
export interface TrafficOpsContent {
  readonly cdn: string;
  readonly monitoring: MonitoringDocument;
  readonly snapshot: CrConfigDocument;
  readonly servers: readonly ServerRecord[];
}

/** A Traffic Ops that serves a simulated CDN. */
export class SimulatedTrafficOps extends TrafficOpsServer {
  readonly address = this.host;
  #content: TrafficOpsContent;
  #documents: Readonly<Record<DocumentName, ServedDocument>>;

  private constructor(content: TrafficOpsContent, options: TrafficOpsOptions) {
    super(options);
    this.#content = content;
    this.#documents = documentsOf(content);
  }

  /** Starts to listen. */
  static async start(
    content: TrafficOpsContent,
    options: TrafficOpsOptions = {},
  ): Promise<SimulatedTrafficOps> {
    const trafficOps = new SimulatedTrafficOps(content, options);
    await trafficOps.open();
    return trafficOps;
  }

  protected get database(): Database {
    return {
      cdn: this.#content.cdn,
      document: (name) => this.#documents[name],
      servers: (hostName, version) => findServers(this.#content.servers, hostName, version),
    };
  }

  /** The content currently served. */
  get content(): TrafficOpsContent {
    return this.#content;
  }

  /** Serves other documents. The date of the snapshot always grows, as in the real Traffic Ops. */
  replace(content: TrafficOpsContent): void {
    const date = Math.max(content.snapshot.stats.date, this.#content.snapshot.stats.date + 1);
    const snapshot = { ...content.snapshot, stats: { ...content.snapshot.stats, date } };
    this.#content = { ...content, snapshot };
    this.#documents = documentsOf(this.#content);
  }

  /** Serialises and compresses large documents ahead of time. Returns a function that starts serving them. */
  prepare(content: TrafficOpsContent): () => void {
    const documents = documentsOf(content);
    for (const document of Object.values(documents)) void document.gzipped;
    return () => {
      this.#content = content;
      this.#documents = documents;
    };
  }

  /** Serves exactly these documents: they may be older, of another CDN, or nonsense. */
  serveVerbatim(documents: Partial<Record<DocumentName, unknown>>): void {
    this.#documents = {
      monitoring:
        'monitoring' in documents ? ServedDocument.of(documents.monitoring) : this.#documents.monitoring,
      snapshot: 'snapshot' in documents ? ServedDocument.of(documents.snapshot) : this.#documents.snapshot,
    };
  }
}

function documentsOf(content: TrafficOpsContent): Record<DocumentName, ServedDocument> {
  return {
    monitoring: ServedDocument.of(content.monitoring),
    snapshot: ServedDocument.of(content.snapshot),
  };
}

/** The same CDN with every other cache left out, like a database that was only half restored. */
export function withoutHalf(content: TrafficOpsContent): TrafficOpsContent {
  const { monitoring, snapshot } = content;
  const trafficServers = monitoring.trafficServers.filter((_, index) => index % 2 === 0);
  const left = new Set<string>(trafficServers.map(({ hostname }) => hostname));
  const contentServers = Object.fromEntries(
    Object.entries(snapshot.contentServers).filter(([name]) => left.has(name)),
  );
  return {
    ...content,
    monitoring: { ...monitoring, trafficServers },
    snapshot: { ...snapshot, contentServers },
  };
}
