import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cdnName } from '../../common/ids.ts';
import type { ServiceParameters } from './group-plan.ts';
import { groupService, routerService, siteService } from './services.ts';
import { groupPlan } from './testing/group-plans.ts';

const parameters: ServiceParameters = {
  type: 'LoadBalancer',
  annotations: { 'example.net/internal': 'true' },
  nodePort: 30_080,
  loadBalancerClass: 'example.net/internal',
  loadBalancerSourceRanges: ['192.0.2.0/24'],
  externalTrafficPolicy: 'Local',
  ipFamilyPolicy: 'PreferDualStack',
  ipFamilies: ['IPv6', 'IPv4'],
};

test('the Services of a CDN and of a group have every requested field in its right place', () => {
  const ofCdn = routerService({ cdn: cdnName('cdn1'), namespace: 'cdn', owners: [], parameters });
  const ofGroup = groupService(groupPlan({ service: parameters }));
  for (const { metadata, spec } of [ofCdn, ofGroup]) {
    const { annotations, nodePort, ...fields } = parameters;
    const { selector, ports, ...others } = spec ?? {};
    assert.deepEqual(others, fields);
    assert.deepEqual(metadata?.annotations, annotations);
    assert.deepEqual(ports, [{ name: 'http', port: 80, targetPort: 'http', protocol: 'TCP', nodePort }]);
    assert.equal(selector?.['trafficcontrol.cdn/cdn'], 'cdn1');
  }
});

test('fields that are not requested are left to Kubernetes', () => {
  const plain = groupService(groupPlan({ service: { type: 'ClusterIP' } }));
  assert.deepEqual(Object.keys(plain.spec ?? {}).sort(), ['ports', 'selector', 'type']);
  assert.equal(plain.metadata?.annotations, undefined);
});

test('the Service for other sites leads to the site port of all monitors, ready or not', () => {
  const ofCdn = { cdn: cdnName('cdn1'), namespace: 'cdn', owners: [], parameters };
  const { metadata, spec } = siteService(ofCdn);
  assert.equal(metadata?.name, 'site-cdn1');
  assert.deepEqual(spec, {
    ...routerService(ofCdn).spec,
    publishNotReadyAddresses: true,
    ports: [{ name: 'site', port: 443, targetPort: 'site', protocol: 'TCP', nodePort: 30_080 }],
  });
});
