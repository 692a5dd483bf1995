import assert from 'node:assert/strict';
import { it } from 'node:test';
import { profileName } from '../../common/ids.ts';
import { MissingStatistics } from './missing-statistics.ts';
import { planMonitoredCache } from './monitored-cache.ts';
import { profileOf, sampleOf, serverOf } from './testing/builders.ts';
import { monitoringOf } from './testing/monitoring.ts';

const over = (stat: string, value = 1) => ({ stat, comparator: '<', value }) as const;

/** A cache whose profile has these thresholds, from a new snapshot each time. */
const monitoredWith = (stats: readonly string[], { name = 'edge-1', value = 1, profile = 'EDGE' } = {}) =>
  planMonitoredCache(
    serverOf({ name, profile: profileName(profile) }),
    monitoringOf({
      profiles: [
        profileOf({ name: profileName(profile), thresholds: stats.map((stat) => over(stat, value)) }),
      ],
    }),
    [],
  );

const answerWith = (stats: Readonly<Record<string, unknown>>) => ({
  ...sampleOf({}),
  stats: new Map(Object.entries(stats)),
});

const warningOf = (stat: string, profile = 'EDGE'): string =>
  `profile "${profile}": health.threshold.${stat} is not checked: its caches do not report a number named "${stat}"; correct or remove the parameter in Traffic Ops`;

/** Sets up a checker and collects its warnings. */
function checkerOf() {
  const warnings: string[] = [];
  const missing = new MissingStatistics((message) => warnings.push(message));
  const checkMany = (
    monitored: ReturnType<typeof monitoredWith>,
    stats: Readonly<Record<string, unknown>>,
  ) => {
    for (let answer = 0; answer < 40; answer++) missing.check(monitored, answerWith(stats));
    return warnings.splice(0);
  };
  return { missing, warnings, checkMany };
}

it('warns once about each threshold whose statistic is missing or not a number', () => {
  const { checkMany } = checkerOf();
  const monitored = monitoredWith(['loadavg', 'count', 'digits', 'typo', 'version']);
  const stats = { count: 3, digits: '4', version: '9.2.0' };
  assert.deepEqual(checkMany(monitored, stats), [warningOf('typo'), warningOf('version')]);
  assert.deepEqual(checkMany(monitored, {}), []);
});

it('warns once for all caches of a profile, and for each profile', () => {
  const { checkMany } = checkerOf();
  assert.deepEqual(checkMany(monitoredWith(['typo']), {}), [warningOf('typo')]);
  assert.deepEqual(checkMany(monitoredWith(['typo'], { name: 'edge-2' }), {}), []);
  assert.deepEqual(checkMany(monitoredWith(['typo'], { profile: 'MID' }), {}), [warningOf('typo', 'MID')]);
});

it('does not warn if one of the first caches reports the statistic', () => {
  const { missing, warnings } = checkerOf();
  for (let answer = 0; answer < 60; answer++)
    missing.check(monitoredWith(['late']), answerWith(answer === 20 ? { late: 1 } : {}));
  assert.deepEqual(warnings, []);
});

it('warns again only when the thresholds of the profile have changed', () => {
  const { checkMany } = checkerOf();
  assert.deepEqual(checkMany(monitoredWith(['typo']), {}), [warningOf('typo')]);
  assert.deepEqual(checkMany(monitoredWith(['typo']), {}), []);
  assert.deepEqual(checkMany(monitoredWith(['typo'], { value: 2 }), {}), [warningOf('typo')]);
});
