import { findServers } from '../../sim/server-list.ts';
import type { Database } from '../../sim/traffic-ops-api.ts';
import { ServedDocument } from '../../sim/traffic-ops-http.ts';
import { TrafficOpsServer } from '../../sim/traffic-ops-server.ts';
import type { Json, JsonObject } from './json.ts';

export type TrafficOpsMode = 'up' | 'refuse' | 'error' | 'garbage' | 'denyLogin';

export interface TrafficOpsSpec {
  readonly cdn: string;
  readonly user?: string;
  readonly password?: string;
  readonly mode?: TrafficOpsMode;
  /** The supported API versions. */
  readonly versions?: readonly string[];
  /** Server records, as overrides of the default record. */
  readonly servers?: readonly JsonObject[];
}

export type RequestKind = 'login' | 'monitoring' | 'snapshot' | 'servers' | 'ping' | 'denied';

const serverMode = (mode: TrafficOpsMode) => (mode === 'denyLogin' ? 'deny-login' : mode);

/** The Traffic Ops of a scenario. It compresses nothing, as when the Go monitor was recorded. */
export class TrafficOps extends TrafficOpsServer {
  monitoring: Json = null;
  snapshot: Json = null;
  servers: readonly JsonObject[] = [];
  protected readonly database: Database;

  constructor(spec: TrafficOpsSpec, port: number) {
    const { cdn, user = 'tm-user', password = 'tm-secret', mode = 'up', versions } = spec;
    super({
      port,
      username: user,
      password,
      mode: serverMode(mode),
      gzip: false,
      ...(versions && { versions }),
    });
    this.database = {
      cdn,
      document: (name) => ServedDocument.of(this[name]),
      servers: (hostName, version) => findServers(this.servers, hostName, version),
    };
  }

  /** Takes the step `trafficOps` of a scenario. */
  async change(mode: TrafficOpsMode | 'expire'): Promise<void> {
    if (mode === 'expire') this.expireSessions();
    else await this.setMode(serverMode(mode));
  }

  countOf(kind: RequestKind): number {
    return this.counts[kind === 'denied' ? 'loginDenied' : kind];
  }
}

/** Builds a Traffic Ops server record from the defaults and these overrides. */
export function serverRecord(keys: JsonObject, index: number, cdn: string): JsonObject {
  const address = { address: '127.0.0.1', gateway: null, serviceAddress: true };
  const eth0 = { name: 'eth0', mtu: 1500, monitor: true, maxBandwidth: null, ipAddresses: [address] };
  return {
    cacheGroup: 'cg',
    cacheGroupID: 1,
    cdn,
    cdnID: 1,
    configUpdateFailed: false,
    domainName: 'kit.test',
    guid: null,
    hostName: 'tm',
    httpsPort: 443,
    id: index + 1,
    iloIpAddress: '',
    iloIpGateway: '',
    iloIpNetmask: '',
    iloPassword: '',
    iloUsername: '',
    interfaces: [{ ...eth0, routerHostName: '', routerPortName: '' }],
    lastUpdated: '2024-03-01T10:00:00Z',
    mgmtIpAddress: '',
    mgmtIpGateway: '',
    mgmtIpNetmask: '',
    offlineReason: '',
    physicalLocation: 'pl',
    physicalLocationID: 1,
    profiles: ['RASCAL'],
    rack: '',
    revalUpdateFailed: false,
    status: 'ONLINE',
    statusID: 1,
    tcpPort: 80,
    type: 'RASCAL',
    typeID: 1,
    xmppId: '',
    xmppPasswd: '',
    ...keys,
  };
}
