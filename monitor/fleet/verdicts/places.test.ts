import assert from 'node:assert/strict';
import { it } from 'node:test';
import { groupName } from '../../../common/ids.ts';
import { NO_SITES, placeOf, type SitesConfig } from './places.ts';
import { newObserver } from './roster-rows.ts';

const monitorOf = (group: string, name: string) =>
  newObserver({ group: groupName(group), name, sharesPaths: true });

const siteOf = (own: string, other: string): SitesConfig => ({
  ...NO_SITES,
  own: groupName(own),
  others: new Map([[groupName(other), []]]),
});

it('without sites, each group is an area of its own, so deputies are spread over the groups', () => {
  const areas = ['east', 'west'].map((group) => placeOf(monitorOf(group, `${group}-0`), NO_SITES).area);
  assert.deepEqual(areas, ['east', 'west']);
});

it('all sites give a monitor the same place, so they choose the same deputies', () => {
  assert.deepEqual(
    placeOf(monitorOf('amer', 'east/east-0'), siteOf('emea', 'amer')),
    placeOf(monitorOf('east', 'east-0'), siteOf('amer', 'emea')),
  );
});
