import { QUANTITY_RULE } from '../../operator/api/v1alpha1/pod-schema.ts';
import { type Form, HTTP_URL, openApi, type Rule } from '../../operator/api/v1alpha1/schema-kinds.ts';
import { specSchema } from '../../operator/api/v1alpha1/spec-schema.ts';
import { podSpec, quantity, resources, toleration, variable } from './pod-values.ts';
import { formed, onlyForms, withoutForms } from './value-formats.ts';

type Schema = Readonly<Record<string, unknown>>;

const text = { type: 'string' };
const flag = { type: 'boolean' };
const oneOf = (...choices: readonly string[]): Schema => ({ enum: choices });
const whole = (minimum: number): Schema => ({ type: 'integer', minimum });
const texts = { type: 'object', additionalProperties: text };
/** Kubernetes itself validates these. */
const anything = { type: 'object' };
/** May have a DNS name and a slash before it. */
const labelName = {
  maxLength: 317,
  ...formed(
    '^([a-z0-9]([-a-z0-9]*[a-z0-9])?([.][a-z0-9]([-a-z0-9]*[a-z0-9])?)*/)?[A-Za-z0-9]([-A-Za-z0-9_.]{0,61}[A-Za-z0-9])?$',
    'must be a label name such as team or example.net/team',
  ),
};
const labelValue = {
  maxLength: 63,
  ...formed(
    '^([A-Za-z0-9]([-A-Za-z0-9_.]*[A-Za-z0-9])?)?$',
    'must be a label value: letters and digits, with -, _ and . between them',
  ),
};
const orEmpty = ({ pattern, message }: Form): Schema => formed(`^$|${pattern}`, message);
const DURATION: Form = {
  pattern: '^[0-9]+(ms|s|m)$',
  message: 'must be a duration such as 500ms, 15s or 1m',
};
const SECRET_NAME: Form = {
  pattern: '^[a-z0-9]([-a-z0-9.]*[a-z0-9])?$',
  message: 'must be the name of a Secret: lower-case letters, digits, - and .',
};
const list = (items: Schema): Schema => ({ type: 'array', items });

/** Allows only these properties, so that a typing error is reported and not ignored. */
const exactly = (properties: Schema, more: Schema = {}): Schema => ({
  type: 'object',
  additionalProperties: false,
  properties,
  ...more,
});

const monitoring = exactly({
  enabled: flag,
  labels: texts,
  interval: formed(DURATION.pattern, DURATION.message),
  scrapeTimeout: orEmpty(DURATION),
  relabelings: list(anything),
  metricRelabelings: list(anything),
});

const selector = exactly({ matchLabels: texts, matchExpressions: list(anything) });
/** A NetworkPolicyPeer. Kubernetes would ignore a misspelt selector, and so allow all pods. */
const peer = exactly(
  {
    ipBlock: exactly(
      { cidr: formed('/[0-9]+$', 'must be an address range such as 192.0.2.0/24'), except: list(text) },
      { required: ['cidr'] },
    ),
    namespaceSelector: selector,
    podSelector: selector,
  },
  { minProperties: 1 },
);

/**
 * Some fields need one of these types. For a group the API server reports a mistake; for other values only
 * this schema can do it before the installation.
 */
const onlyWith = (types: readonly string[], fields: readonly string[]): Schema => ({
  anyOf: [
    { properties: { type: oneOf(...types) } },
    { properties: Object.fromEntries(fields.map((name) => [name, false])) },
  ],
});

/** A Service of the whole CDN has the fields of a group's Service, and can be turned off. */
function cdnService(service: Schema, defaultType: string, more: Schema = {}): Schema {
  const properties = service['properties'] as Schema;
  const type = { ...(properties['type'] as Schema), default: defaultType };
  return {
    ...service,
    properties: { enabled: flag, ...properties, type, ...more },
    allOf: [
      onlyWith(['NodePort', 'LoadBalancer'], ['nodePort', 'externalTrafficPolicy']),
      onlyWith(['LoadBalancer'], ['loadBalancerClass', 'loadBalancerSourceRanges']),
    ],
  };
}

/** The schema of the chart's values: `values.schema.json`. */
export const valuesSchema = (): Schema => withoutForms(schemaWithForms()) as Schema;

/** The formats of the chart's strings: `files/value-formats.json`. */
export const valueFormats = (): Schema => onlyForms(schemaWithForms()) ?? {};

function schemaWithForms(): Schema {
  const { cdn, ...groupSpec } = groupFields() as Readonly<Record<string, Schema>>;
  const group = exactly(groupSpec);
  const service = groupSpec['service'] ?? {};
  return {
    $schema: 'http://json-schema.org/draft-07/schema#',
    $comment:
      'Made by "npm run generate" from scripts/chart/values-schema.ts and the schema of TrafficMonitorGroup.',
    title: 'Values of the chart traffic-monitor',
    ...exactly({
      // Empty by default: "helm lint" accepts that, and the templates ask for a name.
      cdn: { ...cdn, minLength: 0, ...orEmpty(cdn?.['form'] as Form) },
      trafficOps: exactly({
        url: orEmpty(HTTP_URL),
        existingSecret: text,
        username: text,
        password: text,
        clientCertificateSecret: orEmpty(SECRET_NAME),
        insecure: flag,
        ca: text,
        existingCaConfigMap: text,
        otherSecrets: list(formed(SECRET_NAME.pattern, SECRET_NAME.message)),
        shrinkHoldSeconds: whole(0),
        maxMebibytes: whole(1),
      }),
      cdnFile: exactly({
        // A string keeps the file as it is, and the monitors check it.
        content: { type: ['object', 'string', 'null'] },
        existingConfigMap: text,
      }),
      groupDefaults: group,
      groups: {
        type: 'object',
        propertyNames: {
          maxLength: 40,
          ...formed(
            '^[a-z]([-a-z0-9]*[a-z0-9])?$',
            'must have only lower-case letters, digits and -, and begin with a letter',
          ),
        },
        // Null, as in `emea:`, is a group with only the defaults.
        additionalProperties: { ...exactly(orNull(groupSpec)), type: ['object', 'null'] },
      },
      groupsAsObjects: flag,
      image: exactly({
        repository: { type: 'string', minLength: 1 },
        tag: text,
        digest: formed('^(sha256:[0-9a-f]{64})?$', 'must be sha256: and 64 hexadecimal digits'),
        pullPolicy: oneOf('Always', 'IfNotPresent', 'Never'),
      }),
      imagePullSecrets: list({ anyOf: [text, exactly({ name: text }, { required: ['name'] })] }),
      commonLabels: { type: 'object', propertyNames: labelName, additionalProperties: labelValue },
      runAsUser: { type: ['integer', 'null'], minimum: 1, maximum: 2_147_483_647 },
      nameOverride: text,
      fullnameOverride: text,
      crds: exactly({ enabled: flag, keep: flag }),
      operator: exactly({
        replicas: whole(0),
        logLevel: oneOf('error', 'warning', 'info', 'debug'),
        resources,
        podAnnotations: texts,
        podLabels: texts,
        priorityClassName: text,
        nodeSelector: texts,
        tolerations: list(toleration),
        affinity: anything,
        topologySpreadConstraints: list(anything),
        podSecurityContext: anything,
        securityContext: anything,
        extraEnv: list(variable),
        extraVolumes: list(anything),
        extraVolumeMounts: list(anything),
        podDisruptionBudget: exactly({ enabled: flag }),
      }),
      routerService: cdnService(service, 'ClusterIP', {
        clusterIP: formed(
          '^([0-9]{1,3}([.][0-9]{1,3}){3}|[0-9a-f]*:[0-9a-f:]+)?$',
          'must be an IP address, in lower case',
        ),
        https: exactly({
          tlsSecret: orEmpty(SECRET_NAME),
          nodePort: { type: ['integer', 'null'], minimum: 1, maximum: 65_535 },
        }),
      }),
      persistence: exactly({ enabled: flag, size: quantity, storageClass: text }),
      webUi: exactly({
        host: orEmpty({
          ...SECRET_NAME,
          message: 'must be a host name in lower case, without scheme, port or path',
        }),
        serviceAnnotations: texts,
        ingress: exactly({
          enabled: flag,
          className: text,
          tlsSecret: orEmpty(SECRET_NAME),
          annotations: texts,
        }),
        httpRoute: exactly({
          enabled: flag,
          parentRefs: list(anything),
          filters: list(anything),
          annotations: texts,
        }),
      }),
      site: exactly({
        name: formed(
          '^([^\\s](.*[^\\s])?)?$',
          'must be the name of a cachegroup, without white space around it',
        ),
        tlsSecret: orEmpty(SECRET_NAME),
        failoverSeconds: { ...whole(0), maximum: 3600 },
        service: cdnService(service, 'LoadBalancer'),
      }),
      serviceAccount: exactly({ create: flag, name: text, annotations: texts }),
      rbac: exactly({
        create: flag,
        podFieldsPolicy: { type: ['boolean', 'null'] },
        aggregateClusterRoles: flag,
      }),
      networkPolicy: exactly({ enabled: flag, monitorSources: list(peer), operatorSources: list(peer) }),
      metrics: exactly({
        // It becomes part of JSON strings and of templates for Prometheus: no quotes, and no braces except in {cdn}.
        webUiUrl: formed(
          '^(https?://([-A-Za-z0-9._~:/%+=,;\\[\\]]|[{]cdn[}])+)?$',
          'must be an http or https URL without user, query, fragment or quotes; it may contain {cdn}',
        ),
        serviceMonitor: monitoring,
        podMonitor: monitoring,
        prometheusRule: exactly({
          enabled: flag,
          labels: texts,
          alertLabels: texts,
          disabledAlerts: list(text),
          runbookBaseUrl: text,
        }),
        dashboards: exactly({ enabled: flag, labels: texts, annotations: texts }),
      }),
      hooks: exactly({
        applySeconds: whole(1),
        removeSeconds: whole(1),
        podLabels: texts,
        podAnnotations: texts,
        priorityClassName: text,
        serviceAccountAnnotations: texts,
        resources,
      }),
      extraObjects: list({ type: ['object', 'string'] }),
      wait: exactly({ enabled: flag, seconds: whole(1) }),
      tests: exactly({ enabled: flag, seconds: whole(1) }),
      // Helm passes this to a subchart.
      global: anything,
    }),
  };
}

/** The fields of a group, by name. */
function groupFields(): Readonly<Record<string, unknown>> {
  const { properties } = strict(openApi(specSchema)) as { readonly properties: Schema };
  const podTemplate = properties['podTemplate'] as Schema;
  const parts = { ...(podTemplate['properties'] as Schema), ...orNull({ spec: podSpec }) };
  return { ...properties, podTemplate: { ...podTemplate, properties: parts } };
}

/**
 * Allows null for these fields and all fields within them. With null, a group removes a value of
 * `groupDefaults`.
 */
function orNull(properties: Schema): Schema {
  const nullable = (schema: Schema): Schema => {
    const { type, anyOf, items, properties: inner, additionalProperties: others } = schema;
    const fields = (items as Schema | undefined)?.['properties'];
    return {
      ...schema,
      ...(type === undefined ? {} : { type: [...new Set([type, 'null'].flat())] }),
      ...(schema['enum'] === undefined ? {} : { enum: [...(schema['enum'] as readonly unknown[]), null] }),
      ...(anyOf === undefined ? {} : { anyOf: [...(anyOf as readonly Schema[]), { type: 'null' }] }),
      ...(fields === undefined
        ? {}
        : { items: { ...(items as Schema), properties: orNull(fields as Schema) } }),
      ...(inner === undefined ? {} : { properties: orNull(inner as Schema) }),
      ...(typeof others === 'object' ? { additionalProperties: nullable(others as Schema) } : {}),
    };
  };
  return Object.fromEntries(
    Object.entries(properties).map(([name, schema]) => [name, nullable(schema as Schema)]),
  );
}

/**
 * Changes a schema of the API server to plain JSON schema: without Kubernetes' own keywords, and with unknown
 * fields forbidden.
 */
function strict(schema: unknown): unknown {
  if (Array.isArray(schema)) return schema.map(strict);
  if (typeof schema !== 'object' || schema === null) return schema;
  const entries = Object.entries(schema).filter(([key]) => !key.startsWith('x-kubernetes-'));
  const plain: Record<string, unknown> = Object.fromEntries(
    entries.map(([key, value]) => [key, key === 'default' ? value : strict(value)]),
  );
  const known = schema as Schema;
  if (typeof plain['properties'] === 'object') plain['additionalProperties'] = false;
  // Go's JSON schema library does not know this format.
  if (plain['format'] === 'int32') delete plain['format'];
  const form = formOf(known['x-kubernetes-validations']);
  if (form !== undefined) plain['form'] = form;
  if (known['x-kubernetes-int-or-string'] === true && plain['anyOf'] === undefined)
    plain['type'] = ['integer', 'string'];
  return plain;
}

/** The form that a rule checks: a quantity, or the pattern in `self.matches(r'…')`. */
function formOf(rules: unknown): unknown {
  for (const { rule, message } of (rules ?? []) as readonly Rule[]) {
    if (rule === QUANTITY_RULE.rule) return quantity['form'];
    const [, pattern] = /^self\.matches\(r'(.*)'\)$/.exec(rule) ?? [];
    if (pattern !== undefined) return { pattern, message };
  }
  return undefined;
}
