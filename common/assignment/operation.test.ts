import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import { type CdnEvent, CdnModel, cdnHistories } from './testing/cdn-model.ts';
import { strategies } from './testing/plan-inputs.ts';

const models = fc
  .record({
    strategy: fc.constantFrom(...strategies),
    groups: fc.nat({ max: 4 }),
    cachegroups: fc.nat({ max: 12 }),
  })
  .map(
    ({ strategy, groups, cachegroups }) =>
      () =>
        new CdnModel(strategy, groups, cachegroups),
  );

/** Keeps all groups live and following the newest document until the plan is stable. */
function settle(model: CdnModel): void {
  for (const kind of ['returns', 'applies and polls'] as const) allGroups(model, kind);
  for (let i = 0; i < 4; i++) {
    model.apply({ kind: 'time passes', ms: 1000 });
    model.reconcile();
    allGroups(model, 'applies and polls');
  }
}

function allGroups(model: CdnModel, kind: 'returns' | 'applies and polls'): void {
  for (const name of model.groups.keys()) model.apply({ kind, group: Number(name.split('-')[1]) });
}

describe('while groups are added, deleted, die and return, cachegroups change, and the operator restarts', () => {
  it('a cachegroup that a live group polls never becomes unpolled, and each has one or two owners', async () => {
    await fc.assert(
      fc.property(models, cdnHistories, (modelOf, history) => {
        const model = modelOf();
        for (const event of history) {
          // Passing time could end these handovers by timeout, which has its own tests.
          if (event.kind === 'time passes' && model.handovers > 0) continue;
          model.apply(event);
          const before = model.polled;
          model.reconcile();
          const after = model.polled;
          // After the last group is deleted nothing is polled.
          if ([...model.groups.values()].every(({ deleted }) => deleted)) continue;
          for (const { name } of model.cachegroups) {
            assert.ok(!before.has(name) || after.has(name), `${name} is left by ${model.ownersOf(name)}`);
            const { length } = model.ownersOf(name);
            assert.ok(length === 1 || length === 2, `${name}: ${model.ownersOf(name)}`);
          }
        }
      }),
      { numRuns: 400 },
    );
  });

  it('at the end exactly one group polls each cachegroup, and nothing else changes', async () => {
    await fc.assert(
      fc.property(models, cdnHistories, (modelOf, history) => {
        const model = modelOf();
        for (const event of history) {
          model.apply(event);
          model.reconcile();
        }
        settle(model);
        const { changed, plan } = model.reconcile();
        assert.equal(changed, false);
        assert.equal(model.handovers, 0);
        const deleted = [...model.groups.values()].every((group) => group.deleted);
        if (deleted) return;
        for (const { name } of model.cachegroups)
          assert.deepEqual(model.ownersOf(name), [plan.owners.get(name)]);
        assert.equal(model.polled.size, model.cachegroups.length);
        assert.deepEqual(plan.failovers, []);
      }),
      { numRuns: 200 },
    );
  });

  it('an operator that restarts continues where it was, also with unfinished handovers', async () => {
    const withoutDeath = cdnHistories.map((history) => history.filter(({ kind }) => kind !== 'dies'));
    await fc.assert(
      fc.property(models, withoutDeath, (modelOf, history) => {
        const model = modelOf();
        for (const event of history) {
          model.apply(event);
          model.reconcile();
        }
        // A reversed handover looks the same in a document as one that continues, so either owner is right.
        fc.pre(!model.isReversingHandover);
        const ownersOf = () => model.cachegroups.map(({ name }) => model.ownersOf(name).toSorted());
        const before = ownersOf();
        model.apply({ kind: 'operator restarts' });
        assert.equal(model.reconcile().changed, false);
        assert.deepEqual(ownersOf(), before);
      }),
    );
  });

  it('a group that died and came back polls again what it polled before', async () => {
    await fc.assert(
      fc.property(models, fc.nat({ max: 4 }), fc.boolean(), (modelOf, group, restarts) => {
        const model = modelOf();
        settle(model);
        const before = model.cachegroups.map(({ name }) => model.ownersOf(name));
        const events: CdnEvent[] = [
          { kind: 'dies', group },
          { kind: 'time passes', ms: 1000 },
          ...(restarts
            ? [{ kind: 'operator restarts' } as const, { kind: 'time passes', ms: 1000 } as const]
            : []),
        ];
        for (const event of events) {
          model.reconcile();
          model.apply(event);
        }
        model.reconcile();
        settle(model);
        assert.deepEqual(
          model.cachegroups.map(({ name }) => model.ownersOf(name)),
          before,
        );
      }),
    );
  });
});
