import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { GroupMember, MonitorGroup } from '../api/operations-routes.ts';
import { FACTS_EXPIRE_MS, type HeardFacts } from '../fleet/monitor-facts.ts';
import { withFacts } from './member-facts.ts';

const DATE = 1_799_290_800;
const [NOW_MS, MONOTONIC_MS] = [1000 * (DATE + 3600), 500_000];

const heard = (snapshot: number | string | null, ageMs = 0): HeardFacts => ({
  ...{ version: '0.5.0', snapshot: snapshot === null ? null : String(snapshot), refusal: null },
  heardMs: MONOTONIC_MS - ageMs,
});
const failingFor = (ms: number) => ({ error: 'timeout', since: { timeMs: NOW_MS - ms, isLonger: false } });

/** Returns the facts of a group's members. The first one is this monitor. */
function factsOf(all: readonly (HeardFacts | undefined)[], contact: Partial<GroupMember> = {}) {
  const members = all.map((_, at) => ({
    name: `${at}`,
    self: at === 0,
    error: null,
    ...(at > 0 && contact),
  }));
  const [group] = withFacts([{ name: 'emea', members } as unknown as MonitorGroup], {
    own: all[0] ?? assert.fail(),
    heard: { of: (name) => all[Number(name)], ofSite: () => [] },
    ...{ nowMs: NOW_MS, monotonicMs: MONOTONIC_MS },
  });
  return group?.members.map(({ facts }) => facts) ?? [];
}

describe('the facts of a member', () => {
  it('have the date of its snapshot, and the time of its report', () =>
    assert.deepEqual(factsOf([heard(DATE), heard(DATE, 3000)])[1], {
      ...{ version: '0.5.0', refusal: null, heardMs: NOW_MS - 3000, isCurrent: true },
      snapshot: { id: String(DATE), dateMs: 1000 * DATE, lag: null },
    }));

  for (const [title, facts, contact, isCurrent] of [
    ['are absent for a Go monitor', undefined, {}, undefined],
    ['are dropped if a Go monitor has replaced it', heard(DATE, FACTS_EXPIRE_MS), {}, undefined],
    ['are old as soon as its requests fail', heard(DATE, 2000), failingFor(1000), false],
    ['stay current if it reports while its requests fail', heard(DATE, 2000), failingFor(9000), true],
    ['are old once it stops reporting too', heard(DATE, FACTS_EXPIRE_MS), failingFor(90_000), false],
  ] as const)
    it(title, () => assert.equal(factsOf([heard(DATE), facts], contact)[1]?.isCurrent, isCurrent));

  for (const [title, snapshots, lags] of [
    ['an older snapshot is behind, even in the majority', [DATE, DATE, DATE + 1], ['behind', 'behind', null]],
    ['a date in the future puts nobody behind', [DATE, 2 * DATE], [null, 'different']],
    ['the rarer CDN file differs', ['file-a', 'file-b', 'file-b'], ['different', null, null]],
    ["of two CDN files, the other monitor's differs", ['file-b', 'file-a'], [null, 'different']],
    ['no snapshot has no lag', [DATE, null], [null, undefined]],
  ] as const)
    it(`compare snapshots: ${title}`, () =>
      assert.deepEqual(
        factsOf(snapshots.map((id) => heard(id))).map((facts) => facts?.snapshot?.lag),
        lags,
      ));

  it('put nobody behind once they are old', () =>
    assert.equal(factsOf([heard(DATE), heard(DATE + 1, 2000)], failingFor(1000))[0]?.snapshot?.lag, null));
});

it('the monitors of another site are listed by name, and are old as soon as the site fails', () => {
  const site = { name: 'tokyo (site)', site: true, members: [], ...failingFor(1000) };
  const monitors = Object.entries({ 'tm-2': undefined, 'tm-1': heard(DATE, 2000) });
  const [group] = withFacts([site as unknown as MonitorGroup], {
    own: heard(DATE),
    heard: { of: () => undefined, ofSite: (name) => (name === 'tokyo' ? monitors : []) },
    ...{ nowMs: NOW_MS, monotonicMs: MONOTONIC_MS },
  });
  assert.deepEqual(
    group?.monitors?.map(({ name, facts }) => `${name} ${facts?.isCurrent}`),
    ['tm-1 false', 'tm-2 undefined'],
  );
});
