import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as fc from 'fast-check';
import { namedCachegroupPlaces } from '../../common/assignment/cachegroup-places.ts';
import { decodeAssignment } from '../../common/assignment/decode-document.ts';
import { encodeAssignment, succession } from '../../common/assignment/document.ts';
import { decodeMonitoring } from '../../common/snapshot/decode-monitoring.ts';
import { monitoringDocument, monitoringWithCaches } from '../../common/traffic-ops/testing/fixtures.ts';
import { planCdn } from './cdn-plan.ts';
import type { PlanMemory } from './plan-memory.ts';
import { cachegroups, facts, group, times } from './testing/plans.ts';

test('monitors can read the documents, whatever cachegroup names Traffic Ops sends', async () => {
  const [pattern] = monitoringWithCaches(1)['trafficServers'] as readonly object[];
  const cachegroup = fc.oneof(fc.constantFrom(null, undefined, '', 'cg-1'), fc.string());
  await fc.assert(
    fc.property(fc.array(cachegroup, { minLength: 1, maxLength: 5 }), (names) => {
      const trafficServers = names.map((name, i) => ({
        ...pattern,
        hostname: `edge-${i}`,
        cachegroup: name,
      }));
      const monitoring = decodeMonitoring(monitoringDocument({ trafficServers }));
      const plan = planCdn(
        facts([group('a'), group('b')], { cachegroups: namedCachegroupPlaces(monitoring) }),
        null,
      );
      for (const document of plan.documents.values()) {
        const text = encodeAssignment(document);
        assert.equal(encodeAssignment(decodeAssignment(text)), text);
      }
    }),
  );
});

test('after all changes every cachegroup has an owner, soon a live one, and no revision ever changes its content', async () => {
  const step = fc.record({
    states: fc.array(fc.constantFrom('normal' as const, 'normal', 'paused', 'leaving'), {
      minLength: 4,
      maxLength: 4,
    }),
    /** Applies to the first group. */
    redundancy: fc.constantFrom('All' as const, 1),
    live: fc.array(fc.boolean(), { minLength: 4, maxLength: 4 }),
    lost: fc.boolean(),
    waitMs: fc.integer({ min: 0, max: 30_000 }),
  });
  await fc.assert(
    fc.property(fc.array(step, { minLength: 1, maxLength: 12 }), (steps) => {
      const start = planCdn(facts(['a', 'b', 'c', 'd'].map((name) => group(name))), null);
      let { documents } = start;
      let memory: PlanMemory | null = start.memory;
      const said = new Map([...documents].map(([name, one]) => [`${name} ${one.revision}`, one]));
      const since = [0, 0, 0, 0];
      let was = [true, true, true, true];
      let nowMs = 0;
      for (const { states, redundancy, live, lost, waitMs } of steps) {
        nowMs += waitMs;
        for (const [i, is] of live.entries()) if (is !== was[i]) since[i] = nowMs;
        was = live;
        const groups = ['a', 'b', 'c', 'd'].map((name, i) =>
          group(name, {
            live: live[i] ?? true,
            sinceMs: since[i] ?? 0,
            state: states[i] ?? 'normal',
            redundancy: i === 0 ? redundancy : 'All',
          }),
        );
        if (groups.every(({ state }) => state === 'leaving')) continue;
        const plan = planCdn(facts(groups, { documents, nowMs }), lost ? null : memory);
        for (const [name, document] of plan.documents) {
          const id = `${name} ${document.revision}`;
          const before = said.get(id);
          if (before !== undefined) assert.equal(succession(before, document), 'same', id);
          said.set(id, document);
          const owned = new Set(document.groups.flatMap((one) => one.cachegroups));
          assert.equal(owned.size, cachegroups.length);
        }
        // The documents of paused groups stay as they are.
        documents = new Map([...documents, ...plan.documents]);
        ({ memory } = plan);
        // Plan once more, as if nothing else happened.
        if (!groups.some((one) => one.live && one.state === 'normal')) continue;
        const alive = new Set(
          groups.filter((one) => one.live && one.state !== 'leaving').map(({ name }) => name),
        );
        const later = planCdn(facts(groups, { documents, nowMs: nowMs + times.failoverAfterMs }), memory);
        for (const [cachegroup, owners] of later.memory.ownership.owners)
          assert.ok(
            owners.some((owner) => alive.has(owner)),
            `${cachegroup} is polled by ${owners}`,
          );
      }
    }),
  );
});
