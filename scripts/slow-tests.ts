/** What CI leaves out. It runs with `FULL=yes`, and when its phase or file is named. */
import { newestKubernetes } from '../e2e/tools/programs.ts';

/** Globs of whole files. */
export const slowFiles: readonly string[] = [
  // Tests of the test equipment.
  'e2e/{conformance,distributed/testing}/*.test.ts',
  'scripts/test.itest.ts',
  'sim/{cache-farm,cache-responses,simulated-cache,traffic-ops}.test.ts',
  // Each of their faults has a scenario in CI.
  'e2e/simulation/scenarios/found-faults.test.ts',
  // Slow tests of rarer cases.
  'e2e/api/kube-watch.itest.ts',
  'e2e/api/operator-{cdns,certificate,deletion,faults,killed,leader,nearest,outage}.itest.ts',
  'e2e/api/operator-{recreation,replacement,scale,single-monitors}.itest.ts',
  'e2e/chart/{first-release,rollout,scraping,uninstall}.itest.ts',
  'e2e/distributed/values.itest.ts',
  'e2e/monitor/{credentials,neighbours}.itest.ts',
  'e2e/rules/prometheus.itest.ts',
  'e2e/ui/{demo,outage,small-screens}.itest.ts',
  'scripts/release/release.itest.ts',
];

/** Single tests, by file: patterns for `--test-skip-pattern`. */
export const slowTitles: Readonly<Record<string, readonly string[]>> = {
  'e2e/api/operator-rollout.itest.ts': [
    'refused evictions in four groups',
    'their ServiceAccount is recreated',
  ],
  'e2e/chart/release.itest.ts': [
    'a field of a group can become empty',
    'the values of another CDN are refused',
    'groups can be replaced even if',
    'helm test sends the requests of a router',
    'a second CDN can run',
    'the same release can be installed again',
    'an incomplete release can be uninstalled',
  ],
  // The other tests with Kubernetes use the newest version.
  'e2e/cluster/smoke.itest.ts': [`Kubernetes ${newestKubernetes}:`],
  'e2e/distributed/sites.itest.ts': ['sites are added and removed', 'certificates are renewed'],
  'e2e/rules/outages.itest.ts': ['a CDN with sites', 'could ever reach', 'whose last states stay'],
  'e2e/ui/page.itest.ts': [
    'sorts by a column',
    'while the pointer is over them',
    'links from a delivery service',
    'like a steering one',
    'is readable in dark colours',
    'keeps the selected colours',
  ],
  'sim/demo.itest.ts': ['the demo of overload'],
};
