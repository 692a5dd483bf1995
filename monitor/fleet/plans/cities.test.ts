import assert from 'node:assert/strict';
import { it } from 'node:test';
import { monitorName } from '../../../common/ids.ts';
import { HERE } from '../verdicts/verdicts-config.ts';
import { citiesOf } from './cities.ts';

const PLACES = {
  london: [51.51, -0.13],
  docklands: [51.51, 0],
  reading: [51.45, -0.97],
  paris: [48.86, 2.35],
  aubervilliers: [48.91, 2.38],
  nowhere: [0, 0],
} as const;

function citiesFrom(cachegroup: string) {
  const cachegroups = new Map(
    Object.entries(PLACES).map(([name, [latitude, longitude]]) => [name, { latitude, longitude }]),
  );
  const config = { cachegroups, monitors: new Map([['tm-1', { cachegroup }]]) };
  return Object.fromEntries(citiesOf(config as never, monitorName('tm-1')));
}

it('coordinates tell this city from others, and leave the next town and an unplaced cachegroup open', () => {
  assert.deepEqual(citiesFrom('london'), {
    london: HERE,
    docklands: HERE,
    paris: 'paris',
    aubervilliers: 'paris',
  });
});

it('without coordinates, a monitor knows only its own cachegroup', () => {
  assert.deepEqual(citiesFrom('nowhere'), { nowhere: HERE });
  assert.deepEqual(citiesFrom('monitors'), { monitors: HERE });
  assert.deepEqual(citiesFrom(''), {});
});
