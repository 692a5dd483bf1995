import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { after, before, describe, test } from 'node:test';
import { isDeepStrictEqual } from 'node:util';
import { load } from 'js-yaml';
import { EXAMPLE } from '../../common/snapshot/cdn-file/testing/examples.ts';
import { programSets } from '../tools/programs.ts';
import { findTools, whyMissing } from '../tools/tools.ts';
import { chartFolder, Helm, type Values } from './helm.ts';
import { location, minimal, objectsIn, podsIn, trafficOps } from './rendering.ts';

const missing = whyMissing(programSets.chart);
if (missing !== null) console.log(`SKIPPED: values of the chart: ${missing}`);

/** Default by the name of its value, e.g. `operator.replicas`. */
const defaultValues = JSON.parse(
  fs.readFileSync(path.join(chartFolder, 'files/default-values.json'), 'utf8'),
) as Values;
const aDigest = `sha256:${'0'.repeat(64)}`;

describe('the values of the chart', { skip: missing ?? false }, () => {
  let helm: Helm;

  const render = (values: Values, ...args: readonly string[]): Promise<string> =>
    helm.run(['template', 'one', chartFolder, '--namespace', 'traffic-control', ...args], values);

  before(() => {
    const { tools } = findTools(programSets.chart);
    assert.ok(tools !== null);
    helm = new Helm(tools.helm, null);
  });

  after(() => {
    helm?.close();
  });

  const refused: readonly (readonly [what: string, values: Values, message: RegExp])[] = [
    ['no CDN', { trafficOps }, /cdn is not set: set it to the name of the CDN/],
    ['groups that are null', { ...minimal, groups: null }, /groups is null: name the groups/],
    [
      'a group without a location',
      { ...minimal, groups: { a: { replicas: 3 } } },
      /groups\.a has no location: set it/,
    ],
    ['a web UI without a scheme', { ...minimal, metrics: { webUiUrl: 'tm.example.net' } }, /webUiUrl/],
    ['a CDN that cannot be one', { cdn: 'a b' }, /cdn is "a b": it must be the name of a CDN/],
    ['a value that does not exist', { ...minimal, trafficops: {} }, /trafficops/],
    ['a slip within', { ...minimal, operator: { replica: 3 } }, /replica/],
    ['an unknown field of a group', { ...minimal, groups: { a: { replcas: 3 } } }, /replcas/],
    ['an unknown field within', { ...minimal, groups: { a: { service: { typ: 'x' } } } }, /typ/],
    ...[{ static_file_dir: '/' }, { assignment_file: '' }, { log_location_debug: '/etc/a' }].map(
      (monitorConfig): [string, Values, RegExp] => {
        const [key = ''] = Object.keys(monitorConfig);
        return [
          `a path in ${key}`,
          { ...minimal, groups: { a: { location, monitorConfig } } },
          new RegExp(key),
        ];
      },
    ),
    ['the CDN in a group', { ...minimal, groups: { a: { cdn: 'other' } } }, /cdn/],
    ['too many replicas', { ...minimal, groups: { a: { replicas: 65 } } }, /replicas/],
    [
      'a group with a bad name',
      { ...minimal, groups: { A_b: {} } },
      /a name in groups is "A_b": it must have only lower-case/,
    ],
    ['an unknown field of the defaults', { ...minimal, groupDefaults: { x: 1 } }, /x/],
    ['an unknown type of Service', { ...minimal, routerService: { type: 'Ingress' } }, /type/],
    [
      'a site without a Secret',
      { ...minimal, site: { name: location } },
      /site\.name is set, but site\.tlsSecret is not/,
    ],
    [
      'a Secret without a site',
      { ...minimal, site: { tlsSecret: 'a' } },
      /site\.tlsSecret is set, but site\.name is not/,
    ],
    [
      'a blank site',
      { ...minimal, site: { name: ' ', tlsSecret: 'a' } },
      /site\.name is " ": it must be the name of a cachegroup/,
    ],
    ['an unusable node port', { ...minimal, routerService: { nodePort: 30_080 } }, /nodePort/],
    [
      'addresses for a load balancer that is none',
      { ...minimal, routerService: { type: 'NodePort', loadBalancerSourceRanges: ['192.0.2.0/24'] } },
      /loadBalancerSourceRanges/,
    ],
    ['a URL that is none', { ...minimal, trafficOps: { url: 'traffic-ops' } }, /url/],
    ['a Secret with a bad name', { ...minimal, trafficOps: { otherSecrets: ['a=b'] } }, /otherSecrets/],
    [
      'a misspelt selector, which would select all pods',
      { ...minimal, networkPolicy: { operatorSources: [{ podSelector: { matchlabels: { a: 'b' } } }] } },
      /matchlabels/,
    ],
    [
      'an address without the size of its range',
      { ...minimal, networkPolicy: { monitorSources: [{ ipBlock: { cidr: '192.0.2.1' } }] } },
      /cidr/,
    ],
    [
      'both Traffic Ops and a CDN file',
      { ...minimal, cdnFile: { existingConfigMap: 'a' } },
      /cdnFile and trafficOps\.url exclude/,
    ],
    [
      'two CDN files',
      { cdn: 'my-cdn', cdnFile: { content: 'a', existingConfigMap: 'a' } },
      /existingConfigMap exclude/,
    ],
    [
      'a huge CDN file',
      { cdn: 'my-cdn', cdnFile: { content: 'a'.repeat(1_000_001) } },
      /a ConfigMap holds 1 MB/,
    ],
    ['a digest that is none', { ...minimal, image: { digest: 'abc' } }, /digest/],
    ['both a tag and a digest', { ...minimal, image: { tag: '1', digest: aDigest } }, /image\.tag/],
    [
      'a group without a Traffic Ops URL',
      { cdn: 'my-cdn', groups: { a: { location } } },
      /groups\.a .*trafficOps\.url/,
    ],
    [
      'a user without a password',
      { ...minimal, trafficOps: { ...trafficOps, existingSecret: '', username: 'a' } },
      /password is required/,
    ],
    [
      'a client certificate with an http URL',
      { ...minimal, trafficOps: { url: 'http://to.example.net', clientCertificateSecret: 'tls' } },
      /a client certificate needs https/,
    ],
  ];
  const written: readonly (readonly [what: string, values: Values, message: RegExp])[] = [
    [
      'a quantity that is none',
      { operator: { resources: { limits: { cpu: '50x' } } } },
      /operator\.resources\.limits\.cpu is "50x": it must be a quantity such as 500m/,
    ],
    [
      'a quantity with a space',
      { hooks: { resources: { requests: { memory: '1 Gi' } } } },
      /hooks\.resources\.requests\.memory is "1 Gi": it must be a quantity/,
    ],
    [
      'a wrong quantity of a group',
      { groups: { a: { location, resources: { limits: { memory: '2GB' } } } } },
      /groups\.a\.resources\.limits\.memory is "2GB": it must be a quantity/,
    ],
    [
      'a wrong quantity of a container',
      {
        groupDefaults: {
          podTemplate: { spec: { containers: [{ resources: { limits: { cpu: '1 core' } } }] } },
        },
      },
      /groupDefaults\.podTemplate\.spec\.containers\[0\]\.resources\.limits\.cpu is "1 core": it must be a quantity/,
    ],
    [
      'a URL with a password, which is not shown',
      { trafficOps: { url: 'https://me:secret@to.example.net' } },
      /trafficOps\.url is "https:\/\/…@to\.example\.net": it must be an http or https URL without user/,
    ],
    ['a number as a label', { operator: { podLabels: { team: 7 } } }, /podLabels\/team.*want string/],
    [
      'a boolean as an annotation',
      { hooks: { podAnnotations: { a: true } } },
      /podAnnotations\/a.*want string/,
    ],
    [
      'a number in nodeSelector',
      { operator: { nodeSelector: { rack: 7 } } },
      /nodeSelector\/rack.*want string/,
    ],
    ['a number in env', { operator: { extraEnv: [{ name: 'A', value: 1 }] } }, /extraEnv\/0\/value/],
    ['a boolean in a toleration', { operator: { tolerations: [{ value: true }] } }, /tolerations\/0\/value/],
    [
      'a number in nodeSelector of a group',
      { groupDefaults: { podTemplate: { spec: { nodeSelector: { rack: 7 } } } } },
      /podTemplate\/spec\/nodeSelector\/rack/,
    ],
    [
      'a number in env of a group',
      { groups: { a: { podTemplate: { spec: { containers: [{ env: [{ name: 'A', value: 1 }] }] } } } } },
      /containers\/0\/env\/0\/value/,
    ],
    [
      'a common label that the chart sets itself',
      { commonLabels: { 'app.kubernetes.io/name': 'a' } },
      /commonLabels cannot set app\.kubernetes\.io\/name/,
    ],
    [
      'a common label that Kubernetes would refuse',
      { commonLabels: { team: 'a b' } },
      /commonLabels\.team is "a b": it must be a label value/,
    ],
    [
      'a timeout that is longer than the interval',
      { metrics: { podMonitor: { enabled: true, interval: '5s', scrapeTimeout: '5001ms' } } },
      /metrics\.podMonitor\.scrapeTimeout is 5001ms, longer than its interval of 5s/,
    ],
  ];
  for (const [what, values, message] of written) {
    test(`are refused for ${what}`, async () => {
      await assert.rejects(render({ ...minimal, ...values }), message);
    });
  }

  test('take a CDN file instead of Traffic Ops, whose edits change only its ConfigMap', async () => {
    const objectsWith = async (content: unknown) =>
      objectsIn(await render({ cdn: 'my-cdn', cdnFile: { content }, groups: { a: { location } } }));
    const typed = `\uFEFF# Z\u00FCrich {{ "x" }}\r\n${EXAMPLE}`;
    const [before, after] = [await objectsWith(typed), await objectsWith(load(EXAMPLE))];
    const [changed, ...others] = before.flatMap((object, index) =>
      isDeepStrictEqual(object, after[index]) ? [] : index,
    );
    assert.deepEqual(others, []);
    const textIn = (objects: typeof before) =>
      (objects[changed ?? -1]?.['data'] as Record<string, string> | undefined)?.['cdn.yaml'] ?? '';
    assert.equal(textIn(before), typed);
    assert.deepEqual(load(textIn(after)), load(EXAMPLE));
    const own = await render({
      cdn: 'my-cdn',
      cdnFile: { existingConfigMap: 'mine' },
      groups: { a: { location } },
    });
    assert.match(own, /name: CDN_CONFIG_MAP\s+value: "mine"/);
    assert.doesNotMatch(own, /cdn\.yaml/);
  });

  for (const [what, values, message] of refused) {
    test(`are refused for ${what}`, async () => {
      await assert.rejects(render(values), message);
    });
  }

  test('pass helm lint when none is set', async () => {
    await helm.run(['lint', '--strict', chartFolder]);
  });

  test('fail helm lint when a string has the wrong format', async () => {
    await assert.rejects(
      helm.run(['lint', chartFolder], { ...minimal, cdn: 'a b' }),
      /it must be the name of a CDN.*1 chart\(s\) failed/s,
    );
  });

  test('have their defaults if they are null', async () => {
    const own = { cdn: 'my-cdn', trafficOps: { url: trafficOps.url }, groups: { a: { location } } };
    const defaults = (await render(own)).split('\n');
    const paths = Object.keys(defaultValues).map((key) => key.split('.'));
    for (const depth of [1, 2, 3]) {
      const atDepth = paths
        .filter(({ length }) => length >= depth)
        .map((path) => path.slice(0, depth).join('.'));
      const nulls = [...new Set(atDepth)].filter((key) => !(key in own) && key !== 'trafficOps.url');
      assert.ok(nulls.length > 0);
      const settings = nulls.flatMap((key) => ['--set-json', `${key}=null`]);
      const lines = (await render(own, ...settings)).split('\n');
      assert.deepEqual(
        lines.filter((line, place) => line !== defaults[place]),
        [],
        nulls.join(),
      );
    }
  });

  test('need no location for groups that get cachegroups by a hash, and no URL if no group uses it', async () => {
    await render({ ...minimal, groupDefaults: { strategy: 'buckets' }, groups: { a: {} } });
    await render({ ...minimal, groupDefaults: { location }, groups: { a: {} } });
    const blank = await render({ ...minimal, groupDefaults: { location }, groups: { a: null } });
    assert.match(blank, /"name": "a",\s+"spec": \{\s+"location": "cg-london"\s+\}/);
    const own = { url: 'https://own.example.net', secretRef: { name: 'own' } };
    await render({ cdn: 'my-cdn', groups: { a: { location, trafficOps: own } } });
    await render({ cdn: 'my-cdn', trafficOps: { otherSecrets: ['own'] } });
  });

  test('give the operator a site only if one is set', async () => {
    const variablesOf = async (values: Values) =>
      podsIn(objectsIn(await render({ ...minimal, ...values })))
        .get('operator')
        ?.spec?.containers[0]?.env?.filter(({ name }) => name.startsWith('SITE_'))
        .map(({ value }) => value);
    const site = { name: location, tlsSecret: 'site-tls' };
    assert.deepEqual(await variablesOf({}), []);
    assert.deepEqual(await variablesOf({ site }), [
      location,
      'site-tls',
      '15',
      '{"annotations":{},"type":"LoadBalancer"}',
    ]);
    assert.equal((await variablesOf({ site: { ...site, service: { enabled: false } } }))?.[3], 'null');
  });

  test('may have quantities as numbers', async () => {
    const limits = { cpu: 0.5, memory: 1_073_741_824 };
    const pods = podsIn(objectsIn(await render({ ...minimal, operator: { resources: { limits } } })));
    assert.deepEqual(pods.get('operator')?.spec?.containers[0]?.resources?.limits, limits);
  });

  test('leave out quantities that are null', async () => {
    const resources = { requests: null, limits: { cpu: null, memory: '2Gi' } };
    const pods = podsIn(
      objectsIn(await render({ ...minimal, operator: { resources }, hooks: { resources } })),
    );
    for (const name of ['operator', 'apply'])
      assert.deepEqual(pods.get(name)?.spec?.containers[0]?.resources, { limits: { memory: '2Gi' } });
  });

  test('may add objects, as YAML or text, with templates in them', async () => {
    const name = '{{ .Release.Name }}-{{ .Values.cdn }}';
    const object = { apiVersion: 'v1', kind: 'ConfigMap', metadata: { name }, data: { a: '1' } };
    const objects = objectsIn(await render({ ...minimal, extraObjects: [object, JSON.stringify(object)] }));
    const own = { ...object, metadata: { name: 'one-my-cdn' } };
    assert.deepEqual(
      objects.filter(({ metadata }) => metadata.name === 'one-my-cdn'),
      [own, own],
    );
  });
});
