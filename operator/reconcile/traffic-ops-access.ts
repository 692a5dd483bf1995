import type { V1StatefulSet } from '@kubernetes/client-node';
import { tryParseJson } from '../../common/json/fields.ts';
import { isForbidden } from '../../common/kube/api-error.ts';
import { CONFIG_MAPS, type ConfigMap } from '../../common/kube/objects.ts';
import { messageOf } from '../../common/log.ts';
import {
  type ClientCertificate,
  parseClientCertificate,
} from '../../common/traffic-ops/client-certificate.ts';
import type { Connection } from '../../common/traffic-ops/session.ts';
import { withoutCredentials } from '../../common/url-credentials.ts';
import type { Wire } from '../api/wire.ts';
import { SECRETS } from '../kube/kinds.ts';
import type { GroupPlan, TrafficOpsAccess } from '../resources/group-plan.ts';
import { ACCESS_ANNOTATION } from '../resources/manifests.ts';
import { OPS_CFG, TLS_FILES } from '../resources/monitor-files.ts';
import { groupObjectName, type PodLike } from '../resources/names.ts';
import { CFG_ANNOTATIONS, CREDENTIALS_VOLUME } from '../resources/pod-template.ts';
import type { ClusterCache } from './cluster-cache.ts';
import { TerminalError } from './controller.ts';
import type { OperatorContext } from './operator-context.ts';
import { runningPods } from './running-pods.ts';

/**
 * Returns the Traffic Ops access that a group asks for if that is allowed, otherwise the one that it already
 * uses, or null. The user who creates a group names a Secret and a URL, but may not be allowed to read that
 * Secret. So credentials are sent only where the operator's settings or the Secret itself
 * (`checkSecretAllows`) allow it.
 */
export function allowedAccess(
  { settings, cluster }: Pick<OperatorContext, 'settings' | 'cluster'>,
  plan: GroupPlan,
): TrafficOpsAccess | null {
  const { trafficOps: wanted } = plan;
  const isAllowed = (used: Pick<TrafficOpsAccess, 'secretName' | 'url'>): boolean =>
    used.secretName === wanted.secretName && isSameUrl(used.url, wanted.url);
  if (isSameUrl(wanted.url, settings.trafficOps.url) || settings.allowedUrls.some(isAllowed)) return wanted;
  const current = currentAccess(cluster, plan);
  return current !== null && isAllowed(current) ? wanted : current;
}

/** @throws {Error} unless the Secret that a group asks for has the URL in its key `url` */
export async function checkSecretAllows(
  context: Pick<OperatorContext, 'api' | 'settings'>,
  { secretName, url }: TrafficOpsAccess,
  signal: AbortSignal,
): Promise<void> {
  const secret = await readSecret(context, secretName, signal);
  const allowed = (secret('url') ?? '').split(/\s+/);
  if (allowed.some((one) => isSameUrl(url, one))) return;
  throw new Error(
    `the credentials in Secret ${secretName} may not be sent to ${withoutCredentials(url)}: the owner of the Secret can allow it by adding this URL to its key "url"`,
  );
}

const isSameUrl = (one: string, other: string): boolean => {
  const [a, b] = [one, other].map((url) => URL.parse(url)?.href.replace(/\/$/, '') ?? url);
  return a === b;
};

type Place = Pick<GroupPlan, 'namespace' | 'name'>;

/** Returns the Traffic Ops access that a group was last allowed, or null if there is none yet. */
function currentAccess(
  cluster: Pick<ClusterCache, 'storeOf' | 'pods'>,
  place: Place,
): TrafficOpsAccess | null {
  const map = cluster.storeOf(CONFIG_MAPS.kind).get(`${place.namespace}/${groupObjectName(place.name)}`);
  const recorded = parsed<TrafficOpsAccess>(map?.metadata?.annotations?.[ACCESS_ANNOTATION]);
  return recorded ?? accessOfPods(runningPods(cluster, place).live as Wire<V1StatefulSet> | undefined);
}

/** Returns where a pod gets its snapshots, or null if its annotation is missing or damaged. */
export const sourceOf = ({ metadata }: PodLike) =>
  parsed<Partial<Pick<TrafficOpsAccess, 'url' | 'cdnConfigMap'>>>(
    metadata?.annotations?.[CFG_ANNOTATIONS[OPS_CFG]],
  );

/** Returns the ConfigMaps with the CDN files that the pods of a group read, or would read if they were recreated. */
export function cdnConfigMapsInUse(cluster: Pick<ClusterCache, 'storeOf' | 'pods'>, place: Place): string[] {
  const { live, pods, record } = runningPods(cluster, place);
  const templates = [(live as Wire<V1StatefulSet> | undefined)?.spec?.template, record?.lastGood?.template];
  return [...pods, ...templates].flatMap((reader) => (reader && sourceOf(reader)?.cdnConfigMap) ?? []);
}

/** Reads the access from the pod template, in case the ConfigMap is deleted or damaged. */
function accessOfPods(set: Wire<V1StatefulSet> | undefined): TrafficOpsAccess | null {
  const { metadata, spec } = set?.spec?.template ?? {};
  const cfg = parsed<Pick<TrafficOpsAccess, 'url' | 'insecure'> & { clientCertFile?: string }>(
    metadata?.annotations?.[CFG_ANNOTATIONS[OPS_CFG]],
  );
  const sources = spec?.volumes?.find(({ name }) => name === CREDENTIALS_VOLUME)?.projected?.sources ?? [];
  const secretName = sources.find(({ secret }) => secret !== undefined)?.secret?.name;
  const ca = sources.find(({ configMap }) => configMap !== undefined)?.configMap;
  if (secretName === undefined || cfg === null) return null;
  return {
    url: cfg.url,
    secretName,
    ...(cfg.clientCertFile === undefined ? {} : { usesCertificate: true }),
    insecure: cfg.insecure,
    ca: ca?.name === undefined ? null : { name: ca.name, key: ca.items?.[0]?.key ?? '' },
  };
}

/** Returns null if the text is missing or damaged. */
function parsed<Value>(text: string | undefined): Value | null {
  return (tryParseJson(text) ?? null) as Value | null;
}

/**
 * The connection of the operator itself to the Traffic Ops of a CDN, with the access of the monitors.
 *
 * @throws {TerminalError} if the URL is missing or unsuitable, or a key of the Secret is missing or invalid
 * @throws {Error} if the Secret may not be read
 */
export async function trafficOpsConnection(
  context: Pick<OperatorContext, 'api' | 'settings'>,
  { url, secretName, usesCertificate, insecure, ca, cdnConfigMap }: TrafficOpsAccess,
  signal: AbortSignal,
): Promise<Connection> {
  // A CDN file needs no login.
  if (cdnConfigMap !== undefined) return { url, username: '', password: '', insecure: false };
  if (url === '') {
    throw new TerminalError(
      'no URL of Traffic Ops is set: use spec.trafficOps.url with a secretRef, or TRAFFIC_OPS_URL or CDN_CONFIG_MAP of the operator',
    );
  }
  if (usesCertificate && !/^https:/i.test(url)) {
    throw new TerminalError(
      'a client certificate needs an https URL: change the URL, or replace clientCertificateSecretRef with secretRef',
    );
  }
  const { namespace } = context.settings;
  const secret = await readSecret(context, secretName, signal);
  const entry = (key: string): string => {
    const text = secret(key);
    if (text === undefined)
      throw new TerminalError(`Secret ${namespace}/${secretName} has no key "${key}"; add it`);
    return text.replace(/[\r\n]+$/, '');
  };
  const login = usesCertificate
    ? { username: '', password: '', clientCertificate: certificateOf(`${namespace}/${secretName}`, entry) }
    : { username: entry('username'), password: entry('password') };
  const connection = { url, ...login, insecure };
  if (ca === null) return connection;
  const map: ConfigMap = await context.api.get(CONFIG_MAPS, { namespace, name: ca.name }, { signal });
  const pem = map.data?.[ca.key];
  if (pem === undefined)
    throw new TerminalError(`ConfigMap ${namespace}/${ca.name} has no key "${ca.key}"; add it`);
  return { ...connection, ca: pem };
}

function certificateOf(secret: string, entry: (key: string) => string): ClientCertificate {
  const source = (name: string) => ({ name, text: entry(name) });
  const [cert, key] = [source(TLS_FILES.cert), source(TLS_FILES.key)];
  try {
    return parseClientCertificate(cert, key);
  } catch (error) {
    throw new TerminalError(`Secret ${secret}: ${messageOf(error)}`);
  }
}

/** Returns the text of a key, or undefined if there is no such key. */
type SecretReader = (key: string) => string | undefined;

/** @throws {Error} if the operator has no right to read this Secret */
async function readSecret(
  { api, settings }: Pick<OperatorContext, 'api' | 'settings'>,
  name: string,
  signal: AbortSignal,
): Promise<SecretReader> {
  const { namespace } = settings;
  try {
    const { data = {} } = await api.get(SECRETS, { namespace, name }, { signal });
    return (key) => (data[key] === undefined ? undefined : Buffer.from(data[key], 'base64').toString('utf8'));
  } catch (error) {
    if (!isForbidden(error)) throw error;
    throw new Error(
      `the operator may not read Secret ${namespace}/${name}: add its name to trafficOps.otherSecrets in the values of the chart`,
    );
  }
}
