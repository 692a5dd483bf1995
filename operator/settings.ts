import { LISTEN_RULE, type ListenAddress, listenAddress } from '../common/listen-address.ts';
import { MAX_RESPONSE_BYTES } from '../common/traffic-ops/response-body.ts';
import type { GroupPlan, ServiceParameters } from './resources/group-plan.ts';
import { dnsLabel } from './resources/names.ts';

/** All settings that come from environment variables of the operator; docs/operator.md has the table. */
export interface OperatorSettings {
  /** The only namespace that it works in. */
  readonly namespace: string;
  /** The CDN whose groups it manages, or null for all CDNs in the namespace. */
  readonly cdn: string | null;
  /** Name of this process in leader elections. */
  readonly identity: string;
  readonly leaseName: string;
  /**
   * The leader's Lease in the first releases, or null. This process does not lead while that Lease is held.
   */
  readonly formerLeaseName: string | null;
  /** Another operator leads after this long without a renewal by the leader. */
  readonly leaderLeaseMs: number;
  /** A monitor that has not renewed its Lease for this long counts as dead. */
  readonly monitorLeaseMs: number;
  /** The service account that owns the leader's Lease, or null if the Lease has no owner. */
  readonly serviceAccount: string | null;
  /** The image for groups that set none. */
  readonly image: string;
  readonly imagePullPolicy: GroupPlan['imagePullPolicy'];
  readonly imagePullSecrets: readonly string[];
  readonly runAsUser: GroupPlan['runAsUser'];
  /** Labels of all objects and pods that it creates, e.g. for cost reports. */
  readonly commonLabels: Readonly<Record<string, string>>;
  readonly trafficOps: DefaultTrafficOps;
  /** The URLs that may receive credentials, for groups with their own Traffic Ops. */
  readonly allowedUrls: readonly AllowedUrl[];
  /** The time to hold back a snapshot that drops many caches. 0 disables the check. */
  readonly snapshotShrinkHoldMs: number;
  /** Maximum size of a Traffic Ops response, for the operator and its monitors. Absent for the default. */
  readonly trafficOpsMaxBytes?: number;
  /** The Service for routers, or null for none. */
  readonly routerService: ServiceParameters | null;
  readonly networkPolicy: boolean;
  /** Other clients that the NetworkPolicy allows to connect to monitors. If empty, all may. */
  readonly networkPolicySources: NonNullable<GroupPlan['networkPolicySources']>;
  /** Address for health, readiness and metrics. */
  readonly listen: ListenAddress;
  readonly logLevel: 'error' | 'warning' | 'info' | 'debug';
}

/** Traffic Ops for groups that name none. If the URL is empty, each group has to name one. */
export interface DefaultTrafficOps {
  readonly url: string;
  readonly secretName: string;
  readonly insecure: boolean;
  /** A ConfigMap with the key `ca.crt`, or null to use the image's certificates. */
  readonly caConfigMap: string | null;
}

/** The credentials of this Secret may be sent to this Traffic Ops. */
export interface AllowedUrl {
  readonly secretName: string;
  readonly url: string;
}

export type Environment = Readonly<Record<string, string | undefined>>;

/**
 * Reads the settings from environment variables.
 *
 * @throws {Error} that names the variable, its value and the rule
 */
export function readSettings(environment: Environment): OperatorSettings {
  const text = (name: string, fallback: string): string => {
    const value = environment[name];
    return value === undefined || value === '' ? fallback : value;
  };
  const required = (name: string, what: string): string => {
    const value = text(name, '');
    if (value === '') throw new Error(`${name} is not set: it names ${what}`);
    return value;
  };
  const choice = <T extends string>(name: string, fallback: T, allowed: readonly T[]): T => {
    const value = text(name, fallback);
    const found = allowed.find((one) => one === value);
    if (found === undefined)
      throw new Error(`${name} is "${value}": it has to be one of ${allowed.join(', ')}`);
    return found;
  };
  const flag = (name: string, fallback: 'true' | 'false'): boolean =>
    choice(name, fallback, ['true', 'false']) === 'true';
  const cdn = text('CDN', '');
  return {
    namespace: required('NAMESPACE', 'the namespace to work in'),
    cdn: cdn === '' ? null : cdn,
    identity: required('POD_NAME', 'this process in leader elections'),
    // Operators of different CDNs in one namespace need separate leader elections.
    leaseName: text(
      'LEASE_NAME',
      ['traffic-monitor-operator', ...(cdn === '' ? [] : [dnsLabel(cdn, 38)])].join('-'),
    ),
    formerLeaseName: text('FORMER_LEASE_NAME', '') || null,
    // If a node dies with the leader and a group on it, other groups have to take over soon. But an API server
    // that is busy for some seconds must not cost the leadership.
    leaderLeaseMs: leaseOf('LEADER_LEASE_SECONDS', text('LEADER_LEASE_SECONDS', '10')),
    monitorLeaseMs: leaseOf('MONITOR_LEASE_SECONDS', text('MONITOR_LEASE_SECONDS', '10')),
    serviceAccount: text('SERVICE_ACCOUNT', '') || null,
    image: required('MONITOR_IMAGE', 'the image of monitors'),
    imagePullPolicy: choice('MONITOR_IMAGE_PULL_POLICY', 'IfNotPresent', ['Always', 'IfNotPresent', 'Never']),
    imagePullSecrets: text('MONITOR_IMAGE_PULL_SECRETS', '')
      .split(',')
      .filter((name) => name !== ''),
    runAsUser: userOf(text('MONITOR_RUN_AS_USER', '65532')),
    commonLabels: labelsOf(text('COMMON_LABELS', '{}')),
    trafficOps: {
      url: urlOf(text('TRAFFIC_OPS_URL', '')),
      secretName: text('TRAFFIC_OPS_SECRET', 'traffic-ops'),
      insecure: flag('TRAFFIC_OPS_INSECURE', 'false'),
      caConfigMap: text('TRAFFIC_OPS_CA_CONFIG_MAP', '') || null,
    },
    allowedUrls: allowedUrlsOf(text('TRAFFIC_OPS_SECRET_URLS', '')),
    snapshotShrinkHoldMs: secondsOf(
      'SNAPSHOT_SHRINK_HOLD_SECONDS',
      text('SNAPSHOT_SHRINK_HOLD_SECONDS', '300'),
    ),
    ...maxBytesOf(text('TRAFFIC_OPS_MAX_MEBIBYTES', '128')),
    routerService: serviceOf(text('ROUTER_SERVICE', '{}')),
    networkPolicy: flag('NETWORK_POLICY', 'false'),
    networkPolicySources: sourcesOf(text('NETWORK_POLICY_SOURCES', '[]')),
    listen: listenOf(text('LISTEN', ':8081')),
    logLevel: choice('LOG_LEVEL', 'info', ['error', 'warning', 'info', 'debug']),
  };
}

function userOf(value: string): number | null {
  if (value === 'none') return null;
  if (/^[1-9]\d{0,9}$/.test(value)) return Number(value);
  throw new Error(`MONITOR_RUN_AS_USER is "${value}": it has to be a user ID above 0, or none`);
}

/** Returns undefined for invalid JSON. */
function jsonOf(text: string): unknown {
  try {
    return JSON.parse(text);
  } catch {
    return undefined;
  }
}

/**
 * Labels in a JSON object. The API server checks their form.
 *
 * @throws {Error} that names COMMON_LABELS
 */
export function labelsOf(text: string): OperatorSettings['commonLabels'] {
  const value = jsonOf(text);
  const isLabels =
    typeof value === 'object' &&
    value !== null &&
    !Array.isArray(value) &&
    Object.values(value).every((label) => typeof label === 'string');
  if (isLabels) return value as OperatorSettings['commonLabels'];
  throw new Error(`COMMON_LABELS is "${text}": it has to be a JSON object with strings`);
}

/** Checks only that it is a list. The API server checks the entries. */
function sourcesOf(text: string): OperatorSettings['networkPolicySources'] {
  const value = jsonOf(text);
  if (Array.isArray(value)) return value;
  throw new Error(
    `NETWORK_POLICY_SOURCES is "${text}": it has to be a JSON array, like "from" of a NetworkPolicy`,
  );
}

/** Checks only that it is an object. The API server checks the fields. */
function serviceOf(text: string): ServiceParameters | null {
  const value = jsonOf(text);
  if (value === null) return null;
  if (typeof value !== 'object' || Array.isArray(value)) {
    throw new Error(
      `ROUTER_SERVICE is "${text}": it has to be a JSON object, like spec.service of a TrafficMonitorGroup, or null`,
    );
  }
  return { type: 'ClusterIP', ...value };
}

/** Anyone who may read ConfigMaps or pods sees the URL, so it must not contain a password. */
function urlOf(text: string): string {
  const url = URL.parse(text);
  if (url !== null && (url.username !== '' || url.password !== ''))
    throw new Error('TRAFFIC_OPS_URL contains a user or password: put them into the Secret');
  return text.replace(/\/$/, '');
}

/** `SECRET=URL`, separated by spaces. A URL may contain white space that is not ASCII: the CRD allows it. */
function allowedUrlsOf(text: string): AllowedUrl[] {
  return text
    .split(/[ \t\r\n]+/)
    .filter((pair) => pair !== '')
    .map((pair) => {
      const [, secretName = '', url = ''] = /^([^=]+)=(https?:\/\/.+)$/s.exec(pair) ?? [];
      if (url === '') throw new Error(`TRAFFIC_OPS_SECRET_URLS has "${pair}": it has to be SECRET=URL`);
      return { secretName, url: url.replace(/\/$/, '') };
    });
}

function secondsOf(name: string, value: string): number {
  if (!/^\d{1,6}$/.test(value))
    throw new Error(`${name} is "${value}": it has to be a whole number of seconds`);
  return Number(value) * 1000;
}

/** The default is left out: a new key in the config of monitors would replace all pods. */
function maxBytesOf(mebibytes: string): { readonly trafficOpsMaxBytes?: number } {
  if (!/^[1-9]\d{0,3}$/.test(mebibytes))
    throw new Error(
      `TRAFFIC_OPS_MAX_MEBIBYTES is "${mebibytes}": it has to be a whole number from 1 to 9999`,
    );
  const bytes = Number(mebibytes) * 2 ** 20;
  return bytes === MAX_RESPONSE_BYTES ? {} : { trafficOpsMaxBytes: bytes };
}

function leaseOf(name: string, value: string): number {
  const ms = secondsOf(name, value);
  if (ms < 2000 || ms > 300_000) throw new Error(`${name} is "${value}": it has to be from 2 to 300`);
  return ms;
}

function listenOf(text: string): ListenAddress {
  const address = listenAddress(text);
  if (address === undefined) throw new Error(`LISTEN is "${text}": it has to be ${LISTEN_RULE}`);
  return address;
}
