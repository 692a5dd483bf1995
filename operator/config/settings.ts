import Type from 'typebox';
import { Check, Decode } from 'typebox/value';
import { tryParseJson } from '../../common/json/fields.ts';
import { LISTEN_RULE, listenAddress, parseListenAddress } from '../../common/listen-address.ts';
import { MAX_RESPONSE_BYTES } from '../../common/traffic-ops/response-body.ts';
import { splitUrl } from '../../common/url-credentials.ts';
import type {
  GroupPlan,
  HttpsParameters,
  ServiceParameters,
  TrafficOpsAccess,
  VolumeParameters,
} from '../resources/group-plan.ts';
import { dnsLabel } from '../resources/names.ts';

// In these schemas, `description` completes the error message: "it has to be …", or "it names …" if required.
const required = (description: string) => Type.String({ description });
const text = (fallback: string, description = '', pattern = '') =>
  Type.String({ default: fallback, description, pattern });
const optional = Type.Decode(text(''), (value) => value || null);
const choice = <const Values extends string[]>(fallback: Values[number], values: readonly [...Values]) =>
  Type.Enum(values, { default: fallback, description: `one of ${values.join(', ')}` });
const flag = Type.Decode(choice('false', ['true', 'false']), (value) => value === 'true');
const seconds = (fallback: string, min: number, max: number) =>
  Type.Decode(
    Type.Refine(
      text(fallback, `a whole number of seconds from ${min} to ${max}`, '^\\d{1,6}$'),
      (value) => Number(value) >= min && Number(value) <= max,
    ),
    (value) => Number(value) * 1000,
  );

/** Checks only the outline of the JSON. The API server checks the details. */
function json<Value>(fallback: string, description: string, outline: Type.TSchema) {
  const isValid = (value: string): boolean => Check(outline, tryParseJson(value));
  return Type.Decode(Type.Refine(text(fallback, description), isValid), (value): Value => JSON.parse(value));
}

const service = json<Partial<ServiceParameters> | null>(
  '{}',
  'a JSON object, like spec.service of a TrafficMonitorGroup, or null',
  Type.Union([Type.Object({}), Type.Null()]),
);

/** The operator's environment variables; docs/reference/operator.md explains them. An empty one counts as not set. */
export const VARIABLES = {
  NAMESPACE: required('the namespace to work in'),
  CDN: optional,
  POD_NAME: required('this process in leader elections'),
  LEASE_NAME: optional,
  // Short, so that groups take over soon if the leader's node dies. Long enough to outlast a busy API server.
  LEADER_LEASE_SECONDS: seconds('10', 2, 300),
  MONITOR_LEASE_SECONDS: seconds('10', 2, 300),
  SERVICE_ACCOUNT: optional,
  MONITOR_IMAGE: required('the image of monitors'),
  MONITOR_IMAGE_PULL_POLICY: choice('IfNotPresent', ['Always', 'IfNotPresent', 'Never']),
  MONITOR_IMAGE_PULL_SECRETS: Type.Decode(text(''), (names) => names.split(',').filter(Boolean)),
  MONITOR_RUN_AS_USER: Type.Decode(
    text('65532', 'a user ID above 0, or none', '^(none|[1-9]\\d{0,9})$'),
    (user) => (user === 'none' ? null : Number(user)),
  ),
  COMMON_LABELS: json<Readonly<Record<string, string>>>(
    '{}',
    'a JSON object with strings',
    Type.Object({}, { additionalProperties: Type.String() }),
  ),
  CDN_CONFIG_MAP: optional,
  TRAFFIC_OPS_URL: Type.Decode(text(''), parseUrl),
  TRAFFIC_OPS_SECRET: text('traffic-ops'),
  TRAFFIC_OPS_CERTIFICATE_SECRET: optional,
  TRAFFIC_OPS_INSECURE: flag,
  TRAFFIC_OPS_CA_CONFIG_MAP: optional,
  TRAFFIC_OPS_SECRET_URLS: Type.Decode(text(''), parseAllowedUrls),
  SNAPSHOT_SHRINK_HOLD_SECONDS: seconds('300', 0, 999_999),
  TRAFFIC_OPS_MAX_MEBIBYTES: text('128', 'a whole number from 1 to 9999', '^[1-9]\\d{0,3}$'),
  ROUTER_SERVICE: service,
  ROUTER_HTTPS: json<HttpsParameters | null>(
    'null',
    'a JSON object with secretName, and optionally nodePort',
    Type.Union([Type.Object({ secretName: Type.String({ minLength: 1 }) }), Type.Null()]),
  ),
  MONITOR_VOLUME: json<VolumeParameters | null>(
    'null',
    'a JSON object with size, and optionally storageClassName',
    Type.Union([Type.Object({ size: Type.String({ minLength: 1 }) }), Type.Null()]),
  ),
  SITE_NAME: Type.Decode(text(''), (value) => value.trim() || null),
  SITE_TLS_SECRET: optional,
  SITE_FAILOVER_SECONDS: seconds('15', 0, 3600),
  SITE_SERVICE: service,
  NETWORK_POLICY: flag,
  NETWORK_POLICY_SOURCES: json<NonNullable<GroupPlan['networkPolicySources']>>(
    '[]',
    'a JSON array, like "from" of a NetworkPolicy',
    Type.Array(Type.Unknown()),
  ),
  LISTEN: Type.Refine(text(':8081', LISTEN_RULE), (address) => listenAddress(address) !== undefined),
  SETTINGS_HASH: optional,
  LOG_LEVEL: choice('info', ['error', 'warning', 'info', 'debug']),
};

type Variables = typeof VARIABLES;
type Environment = Readonly<Record<string, string | undefined>>;
export type OperatorSettings = ReturnType<typeof readSettings>;

/** @throws {Error} that names the variable, its value and the rule */
export function readVariable<Name extends keyof Variables>(environment: Environment, name: Name) {
  const schema: Type.TSchema & Type.TSchemaOptions = { ...VARIABLES[name] };
  const value = environment[name] || schema.default;
  if (value === undefined) throw new Error(`${name} is not set: it names ${schema.description}`);
  if (!Check(VARIABLES[name], value))
    throw new Error(`${name} is "${value}": it has to be ${schema.description}`);
  return Decode(VARIABLES[name], value);
}

/** @throws {Error} for the first variable that is missing or invalid */
export function readSettings(environment: Environment) {
  const read = <Name extends keyof Variables>(name: Name) => readVariable(environment, name);
  const cdn = read('CDN');
  const routerService = read('ROUTER_SERVICE');
  const [https, volume] = [read('ROUTER_HTTPS'), read('MONITOR_VOLUME')];
  const maxBytes = Number(read('TRAFFIC_OPS_MAX_MEBIBYTES')) * 2 ** 20;
  return {
    namespace: read('NAMESPACE'),
    /** Null for all CDNs in the namespace. */
    cdn,
    identity: read('POD_NAME'),
    // Operators of different CDNs in one namespace need separate leader elections.
    leaseName: read('LEASE_NAME') ?? `traffic-monitor-operator${cdn === null ? '' : `-${dnsLabel(cdn, 38)}`}`,
    leaderLeaseMs: read('LEADER_LEASE_SECONDS'),
    monitorLeaseMs: read('MONITOR_LEASE_SECONDS'),
    serviceAccount: read('SERVICE_ACCOUNT'),
    image: read('MONITOR_IMAGE'),
    imagePullPolicy: read('MONITOR_IMAGE_PULL_POLICY'),
    imagePullSecrets: read('MONITOR_IMAGE_PULL_SECRETS'),
    runAsUser: read('MONITOR_RUN_AS_USER'),
    commonLabels: read('COMMON_LABELS'),
    /** For groups that name no Traffic Ops. Without a URL or a CDN file, each group has to name one. */
    trafficOps: {
      url: read('TRAFFIC_OPS_URL'),
      ...readCdnConfigMap(environment),
      ...readLogin(environment),
      insecure: read('TRAFFIC_OPS_INSECURE'),
      caConfigMap: read('TRAFFIC_OPS_CA_CONFIG_MAP'),
    },
    /** The URLs that may receive credentials, for groups with their own Traffic Ops. */
    allowedUrls: read('TRAFFIC_OPS_SECRET_URLS'),
    snapshotShrinkHoldMs: read('SNAPSHOT_SHRINK_HOLD_SECONDS'),
    // The default is left out: a new key in the config of monitors would replace all pods.
    ...(maxBytes === MAX_RESPONSE_BYTES ? {} : { trafficOpsMaxBytes: maxBytes }),
    routerService: routerService === null ? null : { type: 'ClusterIP' as const, ...routerService },
    ...(https && { https }),
    ...(volume && { volume }),
    site: readSite(environment),
    networkPolicy: read('NETWORK_POLICY'),
    networkPolicySources: read('NETWORK_POLICY_SOURCES'),
    listen: parseListenAddress(read('LISTEN')),
    logLevel: read('LOG_LEVEL'),
    /** Identifies these settings in the status of groups. */
    hash: read('SETTINGS_HASH'),
  } as const;
}

function readCdnConfigMap(environment: Environment): Pick<TrafficOpsAccess, 'cdnConfigMap'> {
  const cdnConfigMap = readVariable(environment, 'CDN_CONFIG_MAP');
  if (cdnConfigMap === null) return {};
  if (readVariable(environment, 'TRAFFIC_OPS_URL') !== '')
    throw new Error('both CDN_CONFIG_MAP and TRAFFIC_OPS_URL are set: set only one');
  return { cdnConfigMap };
}

/** Returns the Secret for the login to Traffic Ops. A client certificate takes precedence over a password. */
function readLogin(environment: Environment): Pick<TrafficOpsAccess, 'secretName' | 'usesCertificate'> {
  const secretName = readVariable(environment, 'TRAFFIC_OPS_CERTIFICATE_SECRET');
  if (secretName === null) return { secretName: readVariable(environment, 'TRAFFIC_OPS_SECRET') };
  if (/^http:/i.test(readVariable(environment, 'TRAFFIC_OPS_URL')))
    throw new Error('TRAFFIC_OPS_CERTIFICATE_SECRET is set, but TRAFFIC_OPS_URL is an http URL: use https');
  return { secretName, usesCertificate: true };
}

/** Returns null if these monitors do not share their CDN with other sites. */
function readSite(environment: Environment) {
  const name = readVariable(environment, 'SITE_NAME');
  const tlsSecret = readVariable(environment, 'SITE_TLS_SECRET');
  const parameters = readVariable(environment, 'SITE_SERVICE');
  if (name === null && tlsSecret === null) return null;
  if (name === null || tlsSecret === null)
    throw new Error('only one of SITE_NAME and SITE_TLS_SECRET is set: set both or neither');
  const service = parameters === null ? null : { type: 'LoadBalancer' as const, ...parameters };
  return { name, tlsSecret, failoverMs: readVariable(environment, 'SITE_FAILOVER_SECONDS'), service };
}

/** Anyone who may read ConfigMaps or pods sees the URL, so it must not contain a password. */
function parseUrl(value: string): string {
  if (splitUrl(value).credentials)
    throw new Error('TRAFFIC_OPS_URL contains a user or password: put them into the Secret');
  return value.replace(/\/$/, '');
}

/** `SECRET=URL`, separated by spaces. A URL may contain white space that is not ASCII: the CRD allows it. */
function parseAllowedUrls(value: string): readonly { readonly secretName: string; readonly url: string }[] {
  return (value.match(/[^ \t\r\n]+/g) ?? []).map((pair) => {
    const [, secretName = '', url = ''] = /^([^=]+)=(https?:\/\/.+)$/s.exec(pair) ?? [];
    if (url === '') throw new Error(`TRAFFIC_OPS_SECRET_URLS has "${pair}": it has to be SECRET=URL`);
    return { secretName, url: url.replace(/\/$/, '') };
  });
}
