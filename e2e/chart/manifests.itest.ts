import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import type { V1DeploymentSpec, V1NetworkPolicySpec, V1PolicyRule } from '@kubernetes/client-node';
import { cdnName } from '../../common/ids.ts';
import { type OperatorSettings, readSettings } from '../../operator/config/settings.ts';
import { decodeGroups } from '../../operator/release/desired-groups.ts';
import { networkPolicy } from '../../operator/resources/manifests.ts';
import { routerServiceName } from '../../operator/resources/names.ts';
import { operatorRules } from '../../operator/resources/operator-rules.ts';
import { groupPlan } from '../../operator/resources/testing/group-plans.ts';
import { ControlPlane } from '../api/control-plane.ts';
import { installDefinition } from '../api/operator-ground.ts';
import type { KubeObject } from '../api/rest.ts';
import { programSets } from '../tools/programs.ts';
import { findTools, whyMissing } from '../tools/tools.ts';
import { chartFolder, Helm, type Values } from './helm.ts';
import { ManifestSchemas, type OpenApi } from './json-schemas.ts';
import { installPrometheusDefinitions } from './prometheus-operator.ts';
import { location, minimal, objectsIn, specOf, trafficOps } from './rendering.ts';

const missing = whyMissing([...programSets.api, ...programSets.chart]);
if (missing !== null) console.log(`SKIPPED: manifests of the chart: ${missing}`);

const ci = path.join(chartFolder, 'ci');
const files = fs.readdirSync(ci);
const groupsPath = '/apis/trafficcontrol.cdn/v1alpha1/namespaces/default/trafficmonitorgroups';

describe('the manifests of the chart', { skip: missing ?? false }, () => {
  let plane: ControlPlane;
  let helm: Helm;
  let schemas: ManifestSchemas;

  const template = ['template', 'one', chartFolder, '--namespace', 'traffic-control'];
  const render = (values: Values, ...args: readonly string[]): Promise<string> =>
    helm.run([...template, ...args], values);
  /** File in `ci` → its manifests. */
  const rendered = new Map<string, Promise<string>>();
  const renderFile = (file: string): Promise<string> => {
    const manifests = rendered.get(file) ?? helm.run([...template, '--values', path.join(ci, file)]);
    rendered.set(file, manifests);
    return manifests;
  };
  const objectsOf = async (values: Values | string): Promise<readonly KubeObject[]> =>
    objectsIn(await (typeof values === 'string' ? renderFile(values) : render(values)));

  /** The settings that the operator reads from the environment in its Deployment. */
  const settingsIn = (objects: readonly KubeObject[]): OperatorSettings => {
    const { template } = specOf('Deployment', objects) as {
      template: { spec: { containers: { env: { name: string; value?: string }[] }[] } };
    };
    const environment = (template.spec.containers[0]?.env ?? []).map(({ name, value = 'by-field' }) => [
      name,
      value,
    ]);
    return readSettings(Object.fromEntries(environment) as Record<string, string>);
  };

  before(async () => {
    const { tools } = findTools(programSets.chart);
    assert.ok(tools !== null);
    helm = new Helm(tools.helm, null);
    plane = await ControlPlane.shared();
    await installDefinition(plane);
    await installPrometheusDefinitions(plane);
    const objects = (await Promise.all(files.map(objectsOf))).flat();
    // The API server lists new kinds a moment later.
    await plane.until('schemas of all kinds', async () => {
      schemas = new ManifestSchemas((await plane.admin.ask('GET', '/openapi/v2')).body as OpenApi);
      return objects.every((object) => schemas.has(object));
    });
  });

  after(async () => {
    helm?.close();
    await plane?.stop();
  });

  for (const file of files) {
    test(`helm accepts ci/${file}`, async () => {
      await helm.run(['lint', '--strict', chartFolder, '--values', path.join(ci, file)]);
    });

    test('the manifests follow the schemas of their kinds, without unknown fields', async () => {
      const objects = await objectsOf(file);
      assert.ok(objects.length > 0);
      assert.deepEqual(
        objects.flatMap((object) => schemas.errorsIn(object)),
        [],
      );
    });

    test('every object has a unique name and the labels of the release', async () => {
      const objects = await objectsOf(file);
      const names = objects.map(({ kind, metadata }) => `${kind} ${metadata.name}`);
      assert.equal(new Set(names).size, names.length, names.join());
      for (const { kind, metadata } of objects) {
        assert.equal(metadata.labels?.['app.kubernetes.io/instance'], 'one', `${kind} ${metadata.name}`);
        assert.equal(metadata.labels?.['app.kubernetes.io/managed-by'], 'Helm', `${kind} ${metadata.name}`);
      }
    });

    test('every namespaced object names its namespace', async () => {
      for (const { kind, metadata } of await objectsOf(file)) {
        const isGlobal = /^(Cluster|CustomResource|ValidatingAdmission)/.test(kind);
        assert.equal(metadata.namespace, isGlobal ? undefined : 'traffic-control', metadata.name);
      }
    });

    test('the operator understands the environment that it gets', async () => {
      settingsIn(await objectsOf(file));
    });

    test('the API server would accept its groups', async () => {
      const texts = (await objectsOf(file)).flatMap(({ kind, data }) => {
        const text =
          kind === 'ConfigMap' ? (data as Readonly<Record<string, string>>)['groups.json'] : undefined;
        return text === undefined ? [] : [text];
      });
      const [text = ''] = texts;
      for (const { name, spec } of JSON.parse(text) as { name: string; spec: object }[]) {
        await plane.admin.create(`${groupsPath}?dryRun=All&fieldValidation=Strict`, {
          apiVersion: 'trafficcontrol.cdn/v1alpha1',
          kind: 'TrafficMonitorGroup',
          metadata: { name },
          spec: { ...spec, cdn: 'my-cdn' },
        });
      }
    });
  }

  test('with an unknown field, a wrong type or an unknown kind would be refused', async () => {
    const manifests = await renderFile('everything-values.yaml');
    const errorsWith = (right: string, wrong: string): string => {
      assert.ok(manifests.includes(right), right);
      return objectsIn(manifests.replace(right, wrong))
        .flatMap((object) => schemas.errorsIn(object))
        .join('\n');
    };
    assert.match(
      errorsWith('podMetricsEndpoints:', 'podMetricEndpoints:'),
      /^PodMonitor .*podMetricEndpoints/,
    );
    assert.match(errorsWith('kind: PodMonitor', 'kind: PodsMonitor'), /^unknown kind: .*PodsMonitor$/);
    assert.match(errorsWith('containerPort: 8081', 'containerPort: http'), /^Deployment .*must be integer/);
    assert.match(errorsWith('containerPort: 8081', 'containerPorts: 8081'), /^Deployment .*containerPorts$/m);
  });

  test('have the same groups as objects that the Job would apply', async () => {
    const podTemplate = { metadata: { labels: { team: 'cdn' } }, spec: { priorityClassName: null } };
    const groupDefaults = {
      location,
      replicas: 3,
      podTemplate,
      monitorConfig: { max_body_bytes: 20_000_000 },
    };
    const unset = {
      podTemplate: { metadata: { labels: { team: null } } },
      monitorConfig: { max_body_bytes: null },
    };
    const groups = { a: {}, b: { ...unset, replicas: null, statPolling: false } };
    const groupsIn = (objects: readonly KubeObject[]) =>
      objects.filter(({ kind }) => kind === 'TrafficMonitorGroup');
    assert.deepEqual(groupsIn(await objectsOf({ ...minimal, groups, groupDefaults })), []);
    const objects = await objectsOf({ ...minimal, groups, groupDefaults, groupsAsObjects: true });
    const list = objects.find(
      ({ kind, metadata }) => kind === 'ConfigMap' && metadata.name.endsWith('-groups'),
    );
    const desired = decodeGroups(
      (list?.['data'] as Record<string, string> | undefined)?.['groups.json'] ?? '',
    );
    assert.equal(desired.length, 2);
    assert.deepEqual(
      groupsIn(objects).map(({ metadata, spec }) => [metadata.name, spec]),
      desired.map(({ name, spec }) => [name, { ...spec, cdn: 'my-cdn' }]),
    );
  });

  test('give the operator exactly the rights that it needs', async () => {
    const role = (await objectsOf(minimal)).find(
      ({ kind, metadata }) => kind === 'Role' && metadata.name.endsWith('-operator'),
    );
    assert.deepEqual(role?.['rules'], JSON.parse(JSON.stringify(operatorRules)));
  });

  test('let the operator read only the Secrets in the values, and send each only to its Traffic Ops', async () => {
    const own = (name: string, url: string | null): Values => ({ trafficOps: { url, secretRef: { name } } });
    const objects = await objectsOf({
      ...minimal,
      trafficOps: {
        url: 'https://to.example.net',
        otherSecrets: ['by-hand'],
        clientCertificateSecret: 'tls',
      },
      groupDefaults: { location, ...own('shared', 'https://shared.example.net/') },
      groups: {
        a: {},
        b: {},
        c: own('c', 'http://c.example.net:8080/a=b'),
        d: own('d', null),
        e: { trafficOps: null },
        f: { trafficOps: { secretRef: null, clientCertificateSecretRef: { name: 'f' } }, logFormat: 'json' },
      },
    });
    const rules = objects.flatMap(({ kind, rules }) => (kind === 'Role' ? (rules as V1PolicyRule[]) : []));
    const [secrets, ...others] = rules.filter(({ resources }) => resources?.includes('secrets'));
    assert.deepEqual(secrets?.resourceNames, [
      'by-hand',
      'c',
      'd',
      'f',
      'one-traffic-monitor-traffic-ops',
      'shared',
      'tls',
    ]);
    assert.equal(others.length, 0);
    assert.deepEqual(settingsIn(objects).allowedUrls, [
      { secretName: 'shared', url: 'https://shared.example.net' },
      { secretName: 'c', url: 'http://c.example.net:8080/a=b' },
      { secretName: 'f', url: 'https://shared.example.net' },
    ]);
    const { secretName, usesCertificate } = settingsIn(objects).trafficOps;
    assert.deepEqual([secretName, usesCertificate], ['tls', true]);
  });

  test('limit who may connect to monitors and operator', async () => {
    const routers = { ipBlock: { cidr: '192.0.2.0/24' } };
    const prometheus = { namespaceSelector: { matchLabels: { team: 'monitoring' } } };
    const sources = { monitorSources: [routers, prometheus], operatorSources: [prometheus] };
    const objects = await objectsOf({ ...minimal, networkPolicy: { enabled: true, ...sources } });
    const { ingress } = specOf('NetworkPolicy', objects) as V1NetworkPolicySpec;
    assert.deepEqual(ingress, [{ ports: [{ protocol: 'TCP', port: 'metrics' }], from: [prometheus] }]);
    const { networkPolicySources } = settingsIn(objects);
    assert.deepEqual(networkPolicySources, [routers, prometheus]);
    const [rule] = networkPolicy(groupPlan({ networkPolicySources })).spec?.ingress ?? [];
    const [, own] = rule?.from ?? [];
    const { template } = specOf('Deployment', objects) as V1DeploymentSpec;
    const test = objects.find(({ kind }) => kind === 'Pod');
    for (const { labels = {} } of [template.metadata ?? {}, test?.metadata ?? {}]) {
      for (const [name, value] of Object.entries(own?.podSelector?.matchLabels ?? { none: '' }))
        assert.equal(labels[name], value);
    }
  });

  test('have the policy for image and podTemplate if the chart creates CRD and Roles, or as configured', async () => {
    const has = async (values: Values): Promise<boolean> =>
      (await objectsOf({ ...minimal, ...values })).some(({ kind }) => kind === 'ValidatingAdmissionPolicy');
    assert.equal(await has({}), true);
    assert.equal(await has({ rbac: { podFieldsPolicy: false } }), false);
    assert.equal(await has({ rbac: { create: false } }), false);
    assert.equal(await has({ crds: { enabled: false } }), false);
    assert.equal(await has({ crds: { enabled: false }, rbac: { podFieldsPolicy: true } }), true);
  });

  test('have names that Kubernetes accepts and upgrades keep, even if the name of the release is long', async () => {
    const metrics = { serviceMonitor: { enabled: true } };
    const release = `cdn-${'x'.repeat(46)}-yz`;
    const objects = objectsIn(await helm.run(['template', release, chartFolder], { ...minimal, metrics }));
    const namesOf = (...kinds: readonly string[]): readonly string[] =>
      objects.filter(({ kind }) => kinds.some((one) => one === kind)).map(({ metadata }) => metadata.name);
    const full = release.slice(0, 50);
    assert.deepEqual(namesOf('ConfigMap', 'Deployment'), [`${full}-groups`, `${full}-operator`]);
    assert.deepEqual(namesOf('Job', 'Service'), [
      `${full.slice(0, 46)}-operator-metrics`,
      `${full}-groups-apply`,
      `${full.slice(0, 46)}-groups-uninstall`,
    ]);
    const notes = await helm.run(['install', release, chartFolder, '--dry-run=client'], {
      cdn: 'my-cdn',
      trafficOps: { url: trafficOps.url },
    });
    assert.ok(notes.includes(`kubectl create secret generic ${full}-traffic-ops `));
  });

  test('are valid even if names look like numbers', async () => {
    const objects = objectsIn(
      await helm.run(['template', '12', chartFolder, '--namespace', '34'], {
        cdn: '56',
        trafficOps: { ...trafficOps, existingSecret: '78', existingCaConfigMap: '90' },
        fullnameOverride: '1e3',
        imagePullSecrets: ['11'],
        commonLabels: { team: '7' },
        operator: { priorityClassName: '13', podLabels: { on: 'true' } },
        hooks: { priorityClassName: '13' },
        serviceAccount: { name: '14' },
        metrics: {
          serviceMonitor: { enabled: true },
          podMonitor: { enabled: true },
          prometheusRule: { enabled: true },
        },
      }),
    );
    assert.deepEqual(
      objects.flatMap((object) => schemas.errorsIn(object)),
      [],
    );
  });

  test('let only one operator lead in a CDN, even with several releases', async () => {
    const leaseOf = async (release: string): Promise<string> =>
      settingsIn(objectsIn(await helm.run(['template', release, chartFolder], minimal))).leaseName;
    assert.equal(await leaseOf('one'), await leaseOf('two'));
  });

  for (const cdn of [
    'my-cdn',
    'CDN',
    'over.the.top',
    'a_b',
    'A-',
    'x'.repeat(47),
    'x'.repeat(48),
    `${'ab-'.repeat(15)}z_`,
    `Over-${'y'.repeat(33)}_z`,
  ]) {
    test(`name the routers' Service of CDN ${cdn} as the operator does`, async () => {
      const named = cdn.replace(/[-_]$/, '0');
      const notes = await helm.run(
        ['install', 'one', chartFolder, '--dry-run=client', '--output', 'json', '--namespace', 'x'],
        { ...minimal, cdn: named },
      );
      const { info } = JSON.parse(notes) as { info: { notes: string } };
      assert.ok(info.notes.includes(`the Service ${routerServiceName(cdnName(named))}, port 80`), info.notes);
    });
  }

  test('accept the Secrets for the image in both usual forms', async () => {
    const objects = await objectsOf({ ...minimal, imagePullSecrets: ['one', { name: 'two' }] });
    const { template } = specOf('Deployment', objects) as {
      readonly template: { readonly spec: Readonly<Record<string, unknown>> };
    };
    assert.deepEqual(template.spec['imagePullSecrets'], [{ name: 'one' }, { name: 'two' }]);
    assert.deepEqual(settingsIn(objects).imagePullSecrets, ['one', 'two']);
  });

  test('leave out the alerts that are disabled, and no others', async () => {
    const alertsWithout = async (disabledAlerts: readonly string[]) => {
      const metrics = { prometheusRule: { enabled: true, disabledAlerts } };
      const { groups } = specOf('PrometheusRule', await objectsOf({ ...minimal, metrics })) as {
        readonly groups: readonly { readonly rules: readonly { readonly alert: string }[] }[];
      };
      return groups.flatMap(({ rules }) => rules.map(({ alert }) => alert));
    };
    const disabled = ['TrafficMonitorNoBackupGroup'];
    const left = await alertsWithout(disabled);
    assert.deepEqual(
      (await alertsWithout([])).filter((alert) => !left.includes(alert)),
      disabled,
    );
  });

  test('give every alert the labels that route it to the right people', async () => {
    const metrics = { prometheusRule: { enabled: true, alertLabels: { team: 'cdn' } } };
    const { groups } = specOf('PrometheusRule', await objectsOf({ ...minimal, metrics })) as {
      readonly groups: readonly { readonly rules: readonly { readonly labels: object }[] }[];
    };
    const labels = groups.flatMap(({ rules }) => rules.map((rule) => Object.keys(rule.labels).sort().join()));
    assert.deepEqual([...new Set(labels)], ['severity,team']);
  });

  test('are not rendered for a Kubernetes that is too old for the CRD', async () => {
    await assert.rejects(render(minimal, '--kube-version', '1.30.9'), /1\.31/);
    await render(minimal, '--kube-version', 'v1.31.0-eks-1');
  });

  test('keep, delete or omit the CRD, as configured', async () => {
    const annotationsWith = async (crds: Values): Promise<unknown> => {
      const found = (await objectsOf({ ...minimal, crds })).find(({ kind }) =>
        kind.startsWith('CustomResource'),
      );
      const { 'trafficcontrol.cdn/spec-hash': _, ...annotations } = found?.metadata.annotations ?? {};
      return found === undefined ? null : annotations;
    };
    assert.deepEqual(await annotationsWith({}), {
      'helm.sh/resource-policy': 'keep',
      'argocd.argoproj.io/sync-options': 'Prune=false',
      'argocd.argoproj.io/compare-options': 'IgnoreExtraneous',
    });
    assert.deepEqual(await annotationsWith({ keep: false }), {});
    assert.equal(await annotationsWith({ enabled: false }), null);
  });
});
