import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { AssignmentDocument } from '../../common/assignment/document.ts';
import { cachegroupName, cacheName, cdnName, groupName, monitorName } from '../../common/ids.ts';
import { decodeCrConfig } from '../../common/snapshot/cr-config.ts';
import { decodeMonitoring } from '../../common/snapshot/decode-monitoring.ts';
import { recordedDocument } from '../../common/traffic-ops/testing/recorded.ts';
import { type AssignmentState, MissingAssignmentError } from '../fleet/plans/group-plan.ts';
import { cacheServer, settings, snapshotOf } from '../testing/configs.ts';
import { type PlanInput, planMonitoring } from './plan.ts';

const snapshot = snapshotOf({
  caches: [cacheServer(cacheName('edge-1')), cacheServer(cacheName('edge-2'), { status: 'OFFLINE' })],
});

const planWith = (assignment: AssignmentState | null, changes: Partial<PlanInput> = {}) =>
  planMonitoring({
    snapshot,
    crConfigServices: null,
    settings: settings().monitor,
    self: monitorName('tm-1'),
    hostFamilies: new Set(['ipv4', 'ipv6']),
    assignment,
    ...changes,
  });

const member = (name: string) => ({ name: monitorName(name), host: `${name}.test`, port: 80 });

function assigned(changes: Partial<AssignmentDocument> = {}): AssignmentState {
  const cachegroups = [...snapshot.monitoring.caches.values()]
    .slice(0, 1)
    .map(({ cachegroup }) => cachegroup);
  const document: AssignmentDocument = {
    version: 1,
    revision: 7,
    cdn: snapshot.cdn,
    group: groupName('emea'),
    redundancy: 'All',
    groups: [
      { name: groupName('emea'), cachegroups: [], members: [member('tm-1'), member('tm-2')] },
      { name: groupName('amer'), cachegroups, members: [member('tm-3')] },
    ],
    handovers: [],
    failovers: [],
    ...changes,
  };
  return { isConfigured: true, current: { document, source: 'file' }, waitingReason: null };
}

describe('the plan of a snapshot', () => {
  it('has every cache, but targets only for those that are polled', () => {
    const { caches, targets, groups } = planWith(null);
    assert.deepEqual(
      [caches.health.monitoredCaches.map(({ name }) => name), targets.map(({ cache }) => cache), groups],
      [['edge-1', 'edge-2'], ['edge-1'], null],
    );
  });

  it('has the other members of the group as peers in distributed mode', () => {
    const { peers, groups } = planWith(assigned());
    assert.deepEqual(peers.targets, [{ peer: 'tm-2', url: 'http://tm-2.test:80' }]);
    assert.deepEqual(
      groups?.otherGroups.map(({ name }) => name),
      ['amer'],
    );
  });

  it('is the same each time', () => assert.deepEqual(planWith(assigned()), planWith(assigned())));

  it('warns if the assignment lacks this monitor or a cachegroup', () => {
    const groups = [{ name: groupName('emea'), cachegroups: [], members: [member('tm-2')] }];
    const warnings = planWith(assigned({ groups })).warnings.join('\n');
    assert.match(warnings, /"tm-1", is not among the members of its group "emea"/);
    assert.match(warnings, /to no group; group "emea" polls it/);
  });

  for (const [what, assignment, message] of [
    ['is missing', { isConfigured: true, current: null, waitingReason: 'not read yet' }, /^not read yet$/],
    ['is for another CDN', assigned({ cdn: cdnName('other') }), /^the assignment is for CDN "other"/],
  ] as const) {
    it(`cannot be made if the assignment ${what}`, () => {
      assert.throws(() => planWith(assignment), { name: MissingAssignmentError.name, message });
    });
  }
});

describe('the time of the path', () => {
  const [near, far, unassigned] = [
    cachegroupName('near'),
    cachegroupName('far'),
    cachegroupName('unassigned'),
  ];
  const limited = snapshotOf({
    caches: [near, far, unassigned].map((cachegroup) => cacheServer(cachegroup, { cachegroup })),
  });
  const emea = { name: groupName('emea'), cachegroups: [near], members: [member('tm-1')] };
  const amer = { name: groupName('amer'), cachegroups: [far], members: [member('tm-3')] };
  function farCaches(assignment: AssignmentState | null, changes: Partial<PlanInput> = {}): string[] {
    const { targets, caches } = planWith(assignment, { snapshot: limited, ...changes });
    const names = caches.health.monitoredCaches.flatMap(({ name, isFar }) => (isFar ? name : []));
    assert.deepEqual(
      targets.flatMap(({ cache, isFar }) => (isFar ? cache : [])),
      names,
    );
    return names;
  }

  it('is allowed only for the caches of other groups', () =>
    assert.deepEqual(farCaches(assigned({ groups: [emea, amer] })), ['far']));

  it('is allowed for caches that this group has taken over', () => {
    const groups = [
      { ...emea, cachegroups: [near, far] },
      { ...amer, cachegroups: [] },
    ];
    const failovers = [{ cachegroup: far, home: amer.name, standIn: emea.name }];
    assert.deepEqual(farCaches(assigned({ groups, failovers })), ['far']);
  });

  it('is not allowed for a cachegroup that this group shares with another', () => {
    const groups = [emea, { ...amer, cachegroups: [near, far] }];
    assert.deepEqual(farCaches(assigned({ groups })), ['far']);
  });

  it("is not allowed in legacy mode or on a developer's monitor", () => {
    const { monitor } = settings({}, { developerCaches: [cacheName('far')] });
    assert.deepEqual(farCaches(null), []);
    assert.deepEqual(farCaches(assigned({ groups: [emea, amer] }), { settings: monitor }), []);
  });
});

describe('the documents of Traffic Ops 8.0.2', () => {
  const document = JSON.parse(String(recordedDocument('monitoring')).replaceAll('http://', 'https://'));
  const planOf = (changes: object, httpsPort = '30710') => {
    const text = String(recordedDocument('snapshot')).replaceAll('30710', httpsPort);
    const crConfig = { ...snapshot.crConfig, ...decodeCrConfig(Buffer.from(text)) };
    const monitoring = decodeMonitoring({ ...document, ...changes });
    return planWith(assigned(), { snapshot: { ...snapshot, monitoring, crConfig } });
  };

  it('give polls and checks the HTTPS port of the CDN snapshot, if it is valid', () => {
    for (const given of ['30710', '443', 'null', '70000', '"x"']) {
      const { targets, caches } = planOf({}, given);
      const [probe] = targets[0]?.probes ?? [];
      const port = given === '30710' ? given : '';
      assert.equal(probe?.kind === 'http' && new URL(probe.url).port, port);
      assert.equal(caches.monitoring.caches.get(cacheName('east-1'))?.httpsPort, Number(port));
    }
  });

  it('need neither a record nor a profile of a monitor', () => {
    for (const trafficMonitors of [[], null]) {
      const { targets, warnings } = planOf({ trafficMonitors, config: {} });
      assert.equal(targets.length, planOf({}).targets.length);
      assert.match(warnings.join(), /heartbeat.polling.interval is missing: caches are polled every 6000 ms/);
    }
  });
});
