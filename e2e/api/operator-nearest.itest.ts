import assert from 'node:assert/strict';
import { after, before, test } from 'node:test';
import { distanceKm, placeAt } from '../../common/assignment/closest.ts';
import { describeOnGround } from './on-ground.ts';
import { OperatorProcess } from './operator-process.ts';

const locations = { amer: 'new-york', east: 'frankfurt', west: 'london' };
const groups = Object.keys(locations);

describeOnGround(
  'the operator of one CDN',
  (at) => {
    let operator: OperatorProcess;

    before(async () => {
      const { plane, ground } = at();
      const { namespace, logFolder, trafficOps, world } = ground;
      const kubeconfig = plane.kubeconfigFile('operator', namespace);
      const place = { kubeconfig, namespace, logFolder, trafficOpsUrl: trafficOps.url };
      operator = await OperatorProcess.start({ ...place, identity: 'operator-0', cdn: world.cdn });
      await ground.applyGroup('typo', { cdn: 'demo-cnd' });
    });

    after(() => operator?.stop());

    const km = (from: string, to: string): number => {
      const [a, b] = [from, to].map((name) =>
        at().ground.world.cachegroups.find((one) => one.cachegroup === name),
      );
      return distanceKm(placeAt(a ?? assert.fail(from)), placeAt(b ?? assert.fail(to)));
    };

    /** Returns the cachegroups that a nearer group could poll, after checking each group's farthest one. */
    const misplaced = async (strategy: string): Promise<readonly string[]> => {
      const { plane, ground } = at();
      for (const [name, location] of Object.entries(locations))
        await ground.applyGroup(name, { location, strategy });
      await ground.untilSettled(...groups);
      const found: string[] = [];
      for (const [name, location] of Object.entries(locations)) {
        const { cachegroups, farthestCachegroup } = ((await ground.group(name)) ?? assert.fail(name))[
          'status'
        ] as {
          cachegroups: string[];
          farthestCachegroup: { name: string; km: number };
        };
        const farthestKm = Math.round(Math.max(...cachegroups.map((one) => km(location, one))));
        assert.deepEqual(
          [farthestCachegroup.km, Math.round(km(location, farthestCachegroup.name))],
          [farthestKm, farthestKm],
        );
        assert.match(
          await plane.kubectl('get', 'tmg', name, '-n', ground.namespace, '-o', 'wide'),
          /FARTHEST-KM +SOURCE\n.* \d+ +Answers\n/,
        );
        const isNearer = (one: string) =>
          Object.values(locations).some((other) => km(other, one) < km(location, one));
        found.push(...cachegroups.filter(isNearer));
      }
      return found;
    };

    test('moves each cachegroup to its nearest group when the strategy changes, and reports the farthest', async () => {
      assert.notDeepEqual(await misplaced('closest'), []);
      assert.deepEqual(await misplaced('nearest'), []);
    });

    test('reports a group with a mistyped CDN in its status and in an event, and creates nothing for it', async () => {
      const { plane, ground } = at();
      assert.match(
        await ground.untilReason('typo', 'Stalled', 'NoOperator'),
        /"demo-cnd".*only CDN "demo-cdn"/,
      );
      await plane.until('a warning', async () =>
        /Warning +NoOperator +trafficmonitorgroup\/typo/.test(
          await plane.kubectl('get', 'events', '-n', ground.namespace),
        ),
      );
      assert.equal(await ground.object('v1', 'configmaps', 'tm-typo'), null);
      assert.equal((await ground.group('typo'))?.metadata['finalizers'], undefined);
    });
  },
  { cachegroups: 27, edges: 27 },
);
