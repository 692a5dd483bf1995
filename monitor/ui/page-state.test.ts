import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import * as fc from 'fast-check';
import {
  cachegroupSortKeys,
  eventChoices,
  groupSortKeys,
  initialState,
  periods,
  pickables,
  readState,
  serviceSortKeys,
  sortKeys,
  trendRanges,
  views,
  writeState,
} from './page/page-state.ts';

describe('the fragment of the URL', () => {
  it('has a past moment in a form that people can read and type', () => {
    assert.equal(writeState({ view: 'map', at: '2026-12-29T03:00:05' }), '#map?at=2026-12-29T03:00:05');
    for (const at of ['2026-12-29T03:00', '2026-12-29T03:00:00Z', '2026-12-29T03%3A00%3A00'])
      assert.equal(readState(`#map?at=${at}`).at, '2026-12-29T03:00:00');
    for (const at of ['yesterday', '2026-02-30T03:00', '2026-12-29T03:00:60', '1969-12-31T23:59'])
      assert.equal(readState(`#map?at=${at}`).at, '');
  });

  it('has all that the page shows', async () => {
    const state = fc.record({
      view: fc.constantFrom(...views),
      at: fc.constantFrom('', '2026-12-29T03:00:05'),
      text: fc.string(),
      cachegroup: fc.string(),
      type: fc.string(),
      condition: fc.constantFrom('' as const, ...pickables),
      outageRange: fc.constantFrom('7d', '24h'),
      outageSort: fc.constantFrom('outages', 'downtime'),
      sort: fc.constantFrom(...sortKeys),
      descending: fc.boolean(),
      service: fc.string(),
      event: fc.string(),
      cache: fc.string(),
      ds: fc.string(),
      serviceSort: fc.constantFrom(...serviceSortKeys),
      serviceDescending: fc.boolean(),
      groupSort: fc.constantFrom(...groupSortKeys),
      cachegroupText: fc.string(),
      cachegroupSort: fc.constantFrom(...cachegroupSortKeys),
      cachegroupDescending: fc.boolean(),
      period: fc.constantFrom(...periods),
      from: fc.constant(''),
      to: fc.constant(''),
      only: fc.constantFrom(...eventChoices),
      eventCache: fc.string(),
      incident: fc.string(),
      range: fc.constantFrom(...trendRanges),
      help: fc.boolean(),
    });
    await fc.assert(fc.property(state, (each) => assert.deepEqual(readState(writeState(each)), { ...each })));
  });

  it('has a custom time range, which takes precedence over a quick one', () => {
    const state = { ...initialState, view: 'events', period: 'custom', from: '2026-12-28T22:00' } as const;
    assert.deepEqual(readState(writeState(state)), state);
    assert.deepEqual(readState('#events?period=1h&from=2026-12-28T22:00&to=2026-02-31T00:00'), state);
  });

  it('is short while nothing is chosen', () => {
    assert.equal(writeState(initialState), '#caches');
    assert.equal(writeState({ ...initialState, condition: 'down', text: 'a b' }), '#caches?q=a+b&state=down');
  });

  for (const fragment of ['', '#', '#nonsense', '#caches?state=upside&sort=colour&order=', '#?%zz']) {
    it(`"${fragment}" gives the initial state`, () => assert.deepEqual(readState(fragment), initialState));
  }
});
