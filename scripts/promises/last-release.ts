/** The Git revision of the last release, 0.5.0. It is the only earlier version that tests run or compare with. */
export const lastRelease = 'd0245cf3';

/** The public names that have gone since then. The changelog gives the replacement of each. */
export const removedNames: readonly string[] = [
  'metric: tm_caches_throttled',
  'npm script: api:up',
  'npm script: dashboards',
  'npm script: e2e:continents',
  'npm script: e2e:full',
  'npm script: new-version',
  'npm script: switch-off',
  'npm script: test:hand-over',
  'npm script: test:neighbours',
  'npm script: test:quick',
  'npm script: test:ui',
  'npm script: tools',
  'part of npm test: packages',
  'route: /api/cache-values',
  'route: /api/observations own',
  'route: /api/snapshot-state endpoints',
  'route: /api/snapshot-state?copy',
];
