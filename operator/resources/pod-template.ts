import type {
  V1Container,
  V1EnvVar,
  V1PodTemplateSpec,
  V1Volume,
  V1VolumeProjection,
} from '@kubernetes/client-node';
import type { GroupName } from '../../common/ids.ts';
import type { Wire } from '../api/wire.ts';
import type { GroupPlan, TrafficOpsAccess } from './group-plan.ts';
import { type Json, mergeByName } from './merge-by-name.ts';
import {
  ASSIGNMENT_FILE,
  CONFIG_DIR,
  CREDENTIALS_DIR,
  DRAIN_MS,
  HTTP_PORT,
  HTTPS_PORT,
  HTTPS_TLS_DIR,
  MONITOR_CFG,
  monitorCfg,
  OPS_CFG,
  opsCfg,
  POLLING_TLS_DIR,
  SITE_FILES,
  SITE_PORT,
  SITE_TLS_DIR,
  SNAPSHOT_DIR,
  STATE_DIR,
  TLS_FILES,
  WEB_UI_PORT,
} from './monitor-files.ts';
import {
  groupLabels,
  groupObjectName,
  groupSelector,
  shortHash,
  snapshotConfigMapName,
  TEMPLATE_LABEL,
} from './names.ts';
import { meshAnnotations } from './service-mesh.ts';
import { SNAPSHOT_PIECES } from './snapshot-config-maps.ts';

/** Name of the container. Overrides refer to it. */
const CONTAINER = 'monitor';

/** Volume with the credentials of Traffic Ops. */
export const CREDENTIALS_VOLUME = 'traffic-ops';

/**
 * The annotations of pods with their cfg files. The ConfigMap changes before the pods do, and a monitor that restarts
 * in between must neither get unproven settings nor send its old credentials to a new URL.
 */
export const CFG_ANNOTATIONS = {
  [OPS_CFG]: 'trafficcontrol.cdn/traffic-ops-cfg',
  [MONITOR_CFG]: 'trafficcontrol.cdn/traffic-monitor-cfg',
} as const;

/** Volumes with the certificates for sites, routers and caches. Kubernetes updates them, because they have no `subPath`. */
const SITE_VOLUME = 'site-tls';
const HTTPS_VOLUME = 'https-tls';
const POLLING_VOLUME = 'polling-tls';

/** Volume with the history and the backup files. */
export const STATE_VOLUME = 'state';

/**
 * The cluster autoscaler removes no node with a pod that has an emptyDir, unless this annotation names the volume. A
 * new monitor gets the documents from Traffic Ops or from a ConfigMap.
 */
const evictable = { 'cluster-autoscaler.kubernetes.io/safe-to-evict-local-volumes': STATE_VOLUME };

/** Overrides may replace these. */
const defaultAnnotations = (plan: GroupPlan): Record<string, string> => ({
  ...evictable,
  // An injected sidecar may become the first container.
  'kubectl.kubernetes.io/default-container': CONTAINER,
  ...meshAnnotations(plan),
});

/** Used if a group has no `resources`. Enough for 2,000 caches: docs/operations/sizing.md. */
const defaultResources = { requests: { cpu: '200m', memory: '384Mi' }, limits: { memory: '1Gi' } };

/** The pods of a group. They meet Pod Security "restricted", unless overrides of the resource change that. */
export function podTemplate(plan: GroupPlan): Wire<V1PodTemplateSpec> {
  const template = withOverrides(plan);
  const labels = { ...template.metadata?.labels, [TEMPLATE_LABEL]: shortHash(template) };
  return { ...template, metadata: { ...template.metadata, labels } };
}

function withOverrides(plan: GroupPlan): Wire<V1PodTemplateSpec> {
  const { podTemplate: overrides } = plan;
  const template = basePodTemplate(plan);
  if (overrides === null) return template;
  const spec = mergeByName(
    template.spec as unknown as Json,
    overrides.spec as Json,
  ) as unknown as NonNullable<Wire<V1PodTemplateSpec>['spec']>;
  return {
    metadata: {
      // Our labels win: without them the StatefulSet would not select its pods.
      labels: { ...overrides.labels, ...template.metadata?.labels },
      annotations: { ...defaultAnnotations(plan), ...overrides.annotations, ...configAnnotations(plan) },
    },
    spec: spec.volumes ? { ...spec, volumes: spec.volumes.map(asProjected) } : spec,
  };
}

/**
 * Stored groups may override the volume `config` as a ConfigMap. If they set the mode of its files there, the projected
 * volume gets it.
 */
function asProjected({ configMap, ...volume }: Wire<V1Volume>): Wire<V1Volume> {
  if (!configMap) return volume;
  if (!volume.projected) return { ...volume, configMap };
  const { defaultMode } = configMap;
  return { ...volume, projected: { ...volume.projected, ...(defaultMode ? { defaultMode } : {}) } };
}

function basePodTemplate(plan: GroupPlan): Wire<V1PodTemplateSpec> {
  const { runAsUser } = plan;
  return {
    metadata: {
      labels: groupLabels(plan.cdn, plan.name),
      annotations: { ...defaultAnnotations(plan), ...configAnnotations(plan) },
    },
    spec: {
      serviceAccountName: groupObjectName(plan.name),
      automountServiceAccountToken: true,
      enableServiceLinks: false,
      terminationGracePeriodSeconds: DRAIN_MS / 1000 + 22,
      securityContext: {
        runAsNonRoot: true,
        ...(runAsUser === null ? {} : { runAsUser, runAsGroup: runAsUser, fsGroup: runAsUser }),
        seccompProfile: { type: 'RuntimeDefault' },
      },
      ...(plan.imagePullSecrets.length > 0
        ? { imagePullSecrets: plan.imagePullSecrets.map((name) => ({ name })) }
        : {}),
      topologySpreadConstraints: ['topology.kubernetes.io/zone', 'kubernetes.io/hostname'].map(
        (topologyKey) => ({
          maxSkew: 1,
          topologyKey,
          whenUnsatisfiable: 'ScheduleAnyway',
          labelSelector: { matchLabels: groupSelector(plan.cdn, plan.name) },
        }),
      ),
      containers: [container(plan)],
      volumes: volumes(plan),
    },
  };
}

const configAnnotations = (plan: GroupPlan): Record<string, string> => ({
  [CFG_ANNOTATIONS[MONITOR_CFG]]: monitorCfg(plan),
  [CFG_ANNOTATIONS[OPS_CFG]]: opsCfg(plan),
});

function container(plan: GroupPlan): Wire<V1Container> {
  return {
    name: CONTAINER,
    image: plan.image,
    imagePullPolicy: plan.imagePullPolicy,
    args: [
      'monitor/main.ts',
      '--opsCfg',
      `${CONFIG_DIR}/${OPS_CFG}`,
      '--config',
      `${CONFIG_DIR}/${MONITOR_CFG}`,
    ],
    env: environment(plan.trafficOps),
    ports: [
      { name: 'http', containerPort: HTTP_PORT, protocol: 'TCP' },
      { name: 'web-ui', containerPort: WEB_UI_PORT, protocol: 'TCP' },
      ...(plan.site === null ? [] : [{ name: 'site', containerPort: SITE_PORT, protocol: 'TCP' }]),
      ...(plan.https ? [{ name: 'https', containerPort: HTTPS_PORT, protocol: 'TCP' }] : []),
    ],
    // The condition of the group shows the last line of a monitor that does not start.
    terminationMessagePolicy: 'FallbackToLogsOnError',
    resources: (plan.resources ?? defaultResources) as NonNullable<V1Container['resources']>,
    readinessProbe: {
      httpGet: { path: '/readyz', port: 'http' },
      periodSeconds: 2,
      timeoutSeconds: 2,
      failureThreshold: 2,
    },
    // Allows a minute without an answer: a busy monitor is not dead, and a restart loses all its verdicts.
    livenessProbe: {
      httpGet: { path: '/healthz', port: 'http' },
      periodSeconds: 10,
      timeoutSeconds: 5,
      failureThreshold: 6,
    },
    securityContext: {
      allowPrivilegeEscalation: false,
      readOnlyRootFilesystem: true,
      capabilities: { drop: ['ALL'] },
    },
    volumeMounts: [
      { name: 'config', mountPath: CONFIG_DIR, readOnly: true },
      { name: 'snapshot', mountPath: SNAPSHOT_DIR, readOnly: true },
      { name: STATE_VOLUME, mountPath: STATE_DIR },
      ...(credentials(plan.trafficOps).length === 0
        ? []
        : [{ name: CREDENTIALS_VOLUME, mountPath: CREDENTIALS_DIR, readOnly: true }]),
      ...(plan.site === null ? [] : [{ name: SITE_VOLUME, mountPath: SITE_TLS_DIR, readOnly: true }]),
      ...(plan.https ? [{ name: HTTPS_VOLUME, mountPath: HTTPS_TLS_DIR, readOnly: true }] : []),
      ...(plan.pollingTlsSecret
        ? [{ name: POLLING_VOLUME, mountPath: POLLING_TLS_DIR, readOnly: true }]
        : []),
    ],
  };
}

function environment({ ca }: TrafficOpsAccess): Wire<V1EnvVar>[] {
  return [
    { name: 'POD_NAMESPACE', valueFrom: { fieldRef: { fieldPath: 'metadata.namespace' } } },
    // These certificate authorities are also trusted for caches that are polled over HTTPS.
    ...(ca === null ? [] : [{ name: 'NODE_EXTRA_CA_CERTS', value: `${CREDENTIALS_DIR}/ca.crt` }]),
  ];
}

function volumes({
  name,
  cdn,
  trafficOps,
  site,
  https,
  pollingTlsSecret,
  volume,
}: GroupPlan): Wire<V1Volume>[] {
  // The maximum number of pieces, so that pods are not replaced when the snapshot grows.
  const pieces = Array.from({ length: SNAPSHOT_PIECES }, (_, piece) => ({
    configMap: { name: snapshotConfigMapName(cdn, piece), optional: true },
  }));
  const sources = credentials(trafficOps);
  return [
    { name: 'config', projected: { sources: configFiles(name) } },
    { name: 'snapshot', projected: { sources: pieces } },
    // The StatefulSet adds the volume of a claim.
    ...(volume ? [] : [{ name: STATE_VOLUME, emptyDir: {} }]),
    ...(sources.length === 0 ? [] : [{ name: CREDENTIALS_VOLUME, projected: { sources } }]),
    ...(site === null ? [] : [secretVolume(SITE_VOLUME, site.tlsSecret, SITE_FILES)]),
    ...(https ? [secretVolume(HTTPS_VOLUME, https.secretName, TLS_FILES)] : []),
    ...(pollingTlsSecret ? [secretVolume(POLLING_VOLUME, pollingTlsSecret, TLS_FILES)] : []),
  ];
}

/** With named keys, a Secret that lacks one keeps the pod from starting, and an event says which. */
const secretVolume = (
  name: string,
  secretName: string,
  files: Readonly<Record<string, string>>,
): Wire<V1Volume> => ({
  name,
  secret: { secretName, items: Object.values(files).map((key) => ({ key, path: key })) },
});

function configFiles(group: GroupName): Wire<V1VolumeProjection>[] {
  const items = Object.entries(CFG_ANNOTATIONS).map(([path, annotation]) => ({
    path,
    fieldRef: { fieldPath: `metadata.annotations['${annotation}']` },
  }));
  return [
    { configMap: { name: groupObjectName(group), items: [{ key: ASSIGNMENT_FILE, path: ASSIGNMENT_FILE }] } },
    { downwardAPI: { items } },
  ];
}

/** Credentials as files: Kubernetes updates files while the monitor runs, but not environment variables. */
function credentials({
  secretName,
  usesCertificate,
  ca,
  cdnConfigMap,
}: TrafficOpsAccess): Wire<V1VolumeProjection>[] {
  // The Secret's own `ca.crt` is left out: it names the issuer of the client certificate, not that of Traffic Ops.
  const keys = usesCertificate ? Object.values(TLS_FILES) : ['username', 'password'];
  const items = keys.map((key) => ({ key, path: key }));
  const secrets = cdnConfigMap === undefined ? [{ secret: { name: secretName, items } }] : [];
  if (ca === null) return secrets;
  return [...secrets, { configMap: { name: ca.name, items: [{ key: ca.key, path: 'ca.crt' }] } }];
}
