import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheServer, statesOf } from '../testing/configs.ts';
import type { CrStatesView } from './cr-states.ts';
import { crStatesViews } from './cr-states-views.ts';

const namesOf = (view: CrStatesView): string[] => view.sorted.map(({ monitored }) => monitored.name);

/** Three caches: this monitor polls `own`, another of its group `mate`, another group `far`. */
function threeCaches() {
  const states = statesOf({ caches: ['far', 'mate', 'own'].map((name) => cacheServer(name)) });
  const known = new Set<string>(['own']);
  const views = crStatesViews(states, states.combined, {
    get ownCaches() {
      return states.sorted.filter(({ monitored }) => known.has(monitored.name));
    },
    hasGroupVerdict: (cache) => cache !== 'far',
  });
  return { states, known, views };
}

describe('the views of CrStates in distributed mode', () => {
  it('are all caches, those polled here, and those of the group', () => {
    const { views } = threeCaches();
    assert.deepEqual(namesOf(views.all), ['far', 'mate', 'own']);
    assert.deepEqual(namesOf(views.raw), ['own']);
    assert.deepEqual(namesOf(views.local), ['mate', 'own']);
  });

  it('follow a change of ownership', () => {
    const { known, views } = threeCaches();
    assert.deepEqual(namesOf(views.raw), ['own']);
    known.add('mate');
    assert.deepEqual(namesOf(views.raw), ['mate', 'own']);
  });
});

describe('the views of CrStates in legacy mode', () => {
  it('are all caches: the verdicts of this monitor, and those combined with its peers', () => {
    const { states } = threeCaches();
    const views = crStatesViews(states, states.combined, null);
    for (const view of [views.all, views.raw, views.local]) assert.equal(namesOf(view).length, 3);
    assert.deepEqual(
      views.raw.sorted.map(({ served }) => served),
      states.sorted.map(({ verdict }) => verdict),
    );
    assert.equal(views.local, views.all);
  });
});
