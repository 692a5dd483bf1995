import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, cdnName, groupName, monitorName, profileName } from '../../../common/ids.ts';
import type { MonitoringConfig } from '../../../common/snapshot/monitoring.ts';
import { cacheServer, monitoringConfig } from '../../testing/configs.ts';
import { computeAssignment } from './from-snapshot.ts';

type Parameters = Readonly<Record<string, number | string | boolean>>;

/** One cache in each of `a` to `f` and `7`, from west to east. Monitors in `east`, and two in `west`. */
function configOf(parameters: Parameters): MonitoringConfig {
  const names = ['a', 'b', 'c', '7', 'd', 'e', 'f'];
  const monitors = [
    ['tm-1', 'west'],
    ['tm-2', 'west'],
    ['tm-3', 'east'],
  ] as const;
  return {
    ...monitoringConfig({
      caches: names.map((name) => cacheServer(`edge-${name}`, { cachegroup: cachegroupName(name) })),
      parameters: { 'peers.polling.interval': 1000, ...parameters },
    }),
    monitors: new Map(
      monitors.map(([name, cachegroup]) => [
        monitorName(name),
        {
          name: monitorName(name),
          fqdn: `${name}.cdn.test`,
          port: 80,
          ip: '192.0.2.9',
          ip6: '',
          profile: profileName('RASCAL'),
          cachegroup: cachegroupName(cachegroup),
          status: 'ONLINE',
        },
      ]),
    ),
    cachegroups: new Map(
      ['west', ...names, 'east'].map((name, at) => [
        cachegroupName(name),
        { latitude: 50, longitude: 5 * at },
      ]),
    ),
  };
}

/** Group → its cachegroups as one text, and the warnings. Every monitor has to come to the same result. */
function assign(parameters: Parameters) {
  const config = configOf(parameters);
  const [first, ...others] = ['tm-1', 'tm-2', 'tm-3'].map((self) => {
    const { document, warnings } = computeAssignment(cdnName('cdn-1'), config, monitorName(self));
    const polled = new Map(document.groups.map(({ name, cachegroups }) => [name, cachegroups.join(' ')]));
    return { east: polled.get(groupName('east')), west: polled.get(groupName('west')), warnings };
  });
  assert.ok(first !== undefined);
  for (const other of others) assert.deepEqual(other, first);
  return first;
}

const AS_COMPUTED = { east: '7 d e f', west: 'a b c', warnings: [] };

describe('parameters that list the cachegroups of a group', () => {
  it('change nothing if there are none', () => {
    assert.deepEqual(assign({}), AS_COMPUTED);
  });

  it('give these cachegroups to the group, and the others fairly to both', () => {
    assert.deepEqual(assign({ 'distributed_polling.cachegroups.west': 'e, f' }), {
      east: '7 b c d',
      west: 'a e f',
      warnings: [],
    });
  });

  it('may give all cachegroups to one group', () => {
    assert.deepEqual(assign({ 'distributed_polling.cachegroups.west': 'a,b,c,7,d,e,f' }), {
      east: '',
      west: '7 a b c d e f',
      warnings: [],
    });
  });

  it('may give a cachegroup to several groups', () => {
    const both = {
      'distributed_polling.cachegroups.west': 'a,b,c,7,d',
      'distributed_polling.cachegroups.east': 'c,7,d,e,f',
    };
    assert.deepEqual(assign(both), { east: '7 c d e f', west: '7 a b c d', warnings: [] });
  });

  const equal: readonly (readonly [what: string, parameters: Parameters])[] = [
    ['spaces, empty entries and a comma at the end', { 'distributed_polling.cachegroups.west': ' e ,, f,' }],
    ['other letter case', { 'Distributed_Polling.Cachegroups.WEST': 'E,F' }],
    [
      'two parameters for the same group',
      { 'distributed_polling.cachegroups.west': 'f', 'distributed_polling.cachegroups.West': 'e' },
    ],
    ['spaces instead of commas', { 'distributed_polling.cachegroups.west': 'e f' }],
  ];
  for (const [what, parameters] of equal) {
    it(`may have ${what}`, () => {
      assert.deepEqual(assign(parameters), { east: '7 b c d', west: 'a e f', warnings: [] });
    });
  }

  it('may list a cachegroup without caches, which does not count as work for the group', () => {
    assert.deepEqual(assign({ 'distributed_polling.cachegroups.west': 'e, f, west' }), {
      east: '7 b c d',
      west: 'a e f west',
      warnings: [],
    });
  });

  it('may name a cachegroup of digits, which Traffic Ops sends as a number', () => {
    assert.equal(assign({ 'distributed_polling.cachegroups.west': 7 }).west, '7 a b');
  });

  it('are used without the cachegroups that do not exist, with a warning', () => {
    const { west, warnings } = assign({ 'distributed_polling.cachegroups.west': 'e, x, f, true' });
    assert.equal(west, 'a e f');
    assert.equal(warnings.length, 1);
    assert.match(
      warnings[0] ?? '',
      /^parameter "distributed_polling\.cachegroups\.west" lists cachegroups that this CDN does not have: "x", "true"; they are ignored, the others in the list are used;/,
    );
  });

  for (const name of [
    'distributed_polling.cachegroups.north',
    'distributed_polling.cachegroups.a',
    'distributed_polling.cachegroups',
    'distributed_polling.cachegroup.west',
  ]) {
    it(`are ignored with a warning if they are named ${name}, and every cachegroup still has a group`, () => {
      const { warnings, ...polled } = assign({ [name]: 'a, b, c' });
      assert.deepEqual({ ...polled, warnings: [] }, AS_COMPUTED);
      assert.equal(warnings.length, 1);
      assert.ok(
        warnings[0]?.startsWith(
          `parameter "${name}" is ignored: its name has to be distributed_polling.cachegroups.GROUP, and GROUP must be a cachegroup that has monitors with the same status as this monitor; `,
        ),
      );
    });
  }
});
