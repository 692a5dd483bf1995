import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, groupName } from '../../../common/ids.ts';
import type { OtherSite, SiteStatus } from '../../../common/sites/site-status.ts';
import type { GroupView } from '../../peers/groups-view.ts';
import { checkTable } from '../testing/checked-table.ts';
import { metricList } from '../testing/metric-list.ts';
import { monitorOf } from '../testing/monitor-state.ts';
import { textOf } from '../testing/reply-text.ts';
import { SITE_METRICS } from './definitions.ts';
import { MetricsRegistry } from './registry.ts';
import type { GroupState } from './values.ts';

const other = (name: string, changes: Partial<OtherSite>): OtherSite => ({
  name: groupName(name),
  urls: ['https://192.0.2.1'],
  state: 'reachable',
  error: null,
  split: null,
  silent: false,
  ...changes,
});

const london: SiteStatus = {
  name: groupName('london'),
  listed: true,
  split: 'one',
  certificate: { expires: '2027-01-15T08:00:00Z', problem: null },
  takenOver: [cachegroupName('seoul'), cachegroupName('tokyo')],
  others: [
    other('cairo', { split: 'one' }),
    other('denver', { split: 'another' }),
    other('lima', { state: 'unknown' }),
    other('sydney', { state: 'certificate', error: 'it has expired' }),
    other('tokyo', { state: 'unreachable', error: 'timeout', silent: true }),
  ],
};

const group = (name: string): GroupView => ({
  name: groupName(name),
  own: false,
  cachegroups: [],
  members: [],
  reachable: false,
  ageMs: null,
  unreachableCachegroups: [],
});

async function metricsOf(site: SiteStatus | undefined): Promise<string> {
  const groups: GroupState = {
    group: 'emea',
    handovers: 0,
    revision: 1,
    refusals: 0,
    isRefused: false,
    leaving: 0,
    relievedGroups: new Set(),
    groups: [group('tokyo'), ...(site ? [{ ...group('tokyo (site)'), site: true as const }] : [])],
    ...(site && { site }),
  };
  const { readState } = monitorOf(undefined, { groups });
  return textOf(await new MetricsRegistry({ state: readState, perCache: () => false }).reply());
}

/** The series of a metric, each as its label values and its value. */
const seriesOf = (name: string, text: string): string[] =>
  text
    .split('\n')
    .filter((line) => line.startsWith(`${name}{`))
    .map((line) => line.replace(/^\w+\{|\w+="|["}]/g, ''));

describe('metrics of sites', () => {
  const perSite = (...values: (number | null)[]): string[] =>
    london.others.flatMap(({ name }, i) => (values[i] === null ? [] : `london,${name} ${values[i]}`));
  const rows: Readonly<Record<keyof typeof SITE_METRICS | 'tm_group_stood_in', readonly string[]>> = {
    tm_site_listed: ['london 1'],
    tm_site_cachegroups_taken_over: ['london 2'],
    tm_site_certificate_valid: ['london 1'],
    tm_site_certificate_expiry_timestamp_seconds: ['london 1800000000'],
    tm_site_reachable: perSite(1, 1, null, 0, 0),
    tm_site_certificate_rejected: perSite(0, 0, 0, 1, 0),
    tm_site_silent: perSite(0, 0, 0, 0, 1),
    tm_site_disagrees: perSite(0, 1, 0, 0, 0),
    tm_group_is_site: ['tokyo (site) 1'],
    tm_group_stood_in: ['tokyo 0'],
  };
  for (const [name, series] of Object.entries(rows))
    it(name, async () => assert.deepEqual(seriesOf(name, await metricsOf(london)), series));

  it('show a site that is not listed and whose certificate has a problem', async () => {
    const certificate = { ...london.certificate, problem: 'it has expired' };
    const text = await metricsOf({ ...london, listed: false, certificate });
    assert.deepEqual(seriesOf('tm_site_listed', text), ['london 0']);
    assert.deepEqual(seriesOf('tm_site_certificate_valid', text), ['london 0']);
  });

  it('have their declared labels', async () => {
    const text = await metricsOf(london);
    for (const [name, { labels }] of Object.entries(SITE_METRICS))
      assert.match(
        text,
        new RegExp(`^${name}\\{${labels.map((label) => `${label}="[^"]+"`).join()}\\}`, 'm'),
      );
  });

  it('are not even declared without a site', async () =>
    assert.doesNotMatch(await metricsOf(undefined), /tm_site_|tm_group_is_site/));

  it('are in docs/reference/metrics.md', () =>
    checkTable('docs/reference/metrics.md', 'metrics of sites', metricList(SITE_METRICS)));
});
