import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Stored } from '../../common/kube/objects.ts';
import { plainSpec } from '../api/v1alpha1/testing/plain-spec.ts';
import type { TrafficMonitorGroup } from '../api/v1alpha1/trafficmonitorgroup.ts';
import { type OperatorSettings, readSettings } from '../config/settings.ts';
import type { GroupPlan } from '../resources/group-plan.ts';
import { networkPolicy } from '../resources/manifests.ts';
import { monitorCfg } from '../resources/monitor-files.ts';
import { chooseTrafficOps, type ResolvedGroup, resolveGroup } from './resolve-group.ts';

const settings = readSettings({
  NAMESPACE: 'cdn',
  POD_NAME: 'operator-0',
  MONITOR_IMAGE: 'tm:1',
  TRAFFIC_OPS_URL: 'https://to.test',
  TRAFFIC_OPS_INSECURE: 'true',
  NETWORK_POLICY_SOURCES: '[{"ipBlock":{"cidr":"192.0.2.0/24"}}]',
});

const groupWith = (
  changes: Partial<TrafficMonitorGroup['spec']>,
  name = 'emea',
  more: Partial<OperatorSettings> = {},
): ResolvedGroup => {
  const metadata = { name, namespace: 'cdn', uid: 'u', resourceVersion: '1' };
  const group = { metadata, spec: { ...plainSpec, ...changes } } as unknown as Stored<TrafficMonitorGroup>;
  return resolveGroup(group, { ...settings, ...more });
};

const planWith = (changes: Partial<TrafficMonitorGroup['spec']>): GroupPlan => groupWith(changes).plan;

const insecureWith = (trafficOps: Partial<NonNullable<TrafficMonitorGroup['spec']['trafficOps']>>): boolean =>
  planWith({ trafficOps: { insecure: false, ...trafficOps } }).trafficOps.insecure;

test('a group with its own Secret gets the default for `insecure`; one with its own URL does not', () => {
  assert.equal(insecureWith({ secretRef: { name: 'other' } }), true);
  assert.equal(insecureWith({ url: 'https://other.test' }), false);
});

test('`secondOpinionMs` reaches the monitors only if the group sets it: a new key would replace all pods', () => {
  const settingIn = (plan: GroupPlan): unknown => JSON.parse(monitorCfg(plan)).second_opinion_ms;
  assert.equal(settingIn(planWith({})), undefined);
  assert.equal(settingIn(planWith({ secondOpinionMs: 0 })), 0);
});

test('common labels reach the pods; those of the group take precedence, and without any the pods stay as they are', () => {
  const labelsWith = (commonLabels: OperatorSettings['commonLabels'], labels?: Record<string, string>) => {
    const podTemplate = labels === undefined ? {} : { podTemplate: { metadata: { labels } } };
    return groupWith(podTemplate, 'emea', { commonLabels }).plan.podTemplate?.labels;
  };
  assert.equal(labelsWith({}), undefined);
  assert.deepEqual(labelsWith({ team: 'all' }), { team: 'all' });
  assert.deepEqual(labelsWith({ team: 'all', a: 'b' }, { team: 'cdn' }), { team: 'cdn', a: 'b' });
});

test('the sources in the settings reach the NetworkPolicy of every group', () => {
  const [rule] = networkPolicy(planWith({})).spec?.ingress ?? [];
  assert.deepEqual(rule?.from?.at(-1), { ipBlock: { cidr: '192.0.2.0/24' } });
});

test('the operator follows the Traffic Ops of the oldest group that may use one', () => {
  const own = { url: 'https://own.test', secretRef: { name: 'own' }, insecure: false };
  const groups = [
    { ...groupWith({ trafficOps: own }, 'a'), createdAt: '2026-12-02T00:00:00Z' },
    { ...groupWith({}, 'b'), createdAt: '2026-12-01T00:00:00Z' },
  ] as const;
  assert.equal(chooseTrafficOps(groups).url, 'https://to.test');
  const accessOf = ({ trafficOps }: GroupPlan) => (trafficOps.url === 'https://to.test' ? null : trafficOps);
  assert.equal(chooseTrafficOps(groups, accessOf).url, 'https://own.test');
  assert.equal(chooseTrafficOps(groups, () => null).url, 'https://own.test');
});

test("a group's own Secret replaces that of the operator, whichever kind of login each is for", () => {
  const withCertificate = {
    trafficOps: { ...settings.trafficOps, secretName: 'tls', usesCertificate: true },
  } as const;
  const loginOf = (own: object, more = {}) => {
    const { trafficOps } = groupWith({ trafficOps: { insecure: false, ...own } }, 'emea', more).plan;
    return [trafficOps.secretName, 'usesCertificate' in trafficOps];
  };
  assert.deepEqual(loginOf({}), ['traffic-ops', false]);
  assert.deepEqual(loginOf({ clientCertificateSecretRef: { name: 'own' } }), ['own', true]);
  assert.deepEqual(loginOf({}, withCertificate), ['tls', true]);
  assert.deepEqual(loginOf({ secretRef: { name: 'own' } }, withCertificate), ['own', false]);
});
