import type { Database, NoReply } from '../../../sim/traffic-ops-api.ts';
import { type ApiRequest, type Reply, ServedDocument } from '../../../sim/traffic-ops-http.ts';
import { TrafficOpsServer } from '../../../sim/traffic-ops-server.ts';
import { CDN, crConfigText, MONITOR, monitoringDocument } from './fixtures.ts';

/** A Traffic Ops on loopback that serves texts byte for byte, and logs requests. Tests change its fields directly. */
export class FakeTrafficOps extends TrafficOpsServer {
  cdn = CDN;
  monitoring = JSON.stringify(monitoringDocument());
  snapshot = crConfigText(100);
  /** Sent as they are, for any host name and API version. */
  servers: readonly object[] = [
    { hostName: MONITOR, cdnID: 2, cdn: CDN, cdnName: CDN, profileNames: ['RASCAL1'] },
  ];
  keepAlive = true;
  /** Runs once, just before the next request for the monitoring config, which starts a poll. */
  beforeNextPoll: (() => void) | undefined;
  /** Runs once, just before the next request for the CDN snapshot, in the middle of a poll. */
  betweenDocuments: (() => void) | undefined;
  readonly requests: (Pick<ApiRequest, 'headers'> & { readonly line: string; readonly status: number })[] =
    [];

  constructor() {
    super({ username: 'tm', password: 'secret', cookieExpires: false, gzip: false });
  }

  get address(): string {
    return `${this.host}:${this.port}`;
  }

  /** `GET /api/5.0/…` of all requests so far. */
  get lines(): string[] {
    return this.requests.map(({ line }) => line);
  }

  protected get database(): Database {
    const document = (text: string) => new ServedDocument(`{"alerts":[],"response":${text}}`);
    return { cdn: this.cdn, document: (name) => document(this[name]), servers: () => this.servers };
  }

  override answer(request: ApiRequest): Reply | NoReply {
    const { method, url, headers } = request;
    if (url.endsWith('/configs/monitoring')) {
      this.beforeNextPoll?.();
      this.beforeNextPoll = undefined;
    }
    if (url.endsWith('/snapshot')) {
      this.betweenDocuments?.();
      this.betweenDocuments = undefined;
    }
    const reply = super.answer(request, this.database);
    this.requests.push({ line: `${method} ${url}`, headers, status: Object(reply).status ?? 0 });
    if (typeof reply === 'string') return reply;
    const renewal = reply.status < 400 && { 'Set-Cookie': `${this.cookie}; Path=/; HttpOnly` };
    const closing = !this.keepAlive && { Connection: 'close' };
    return { ...reply, headers: { ...renewal, ...closing, ...reply.headers } };
  }
}
