import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, cdnName, groupName, monitorName } from '../../../common/ids.ts';
import type { MonitoringConfig } from '../../../common/snapshot/monitoring.ts';
import { finish } from '../../../common/work.ts';
import { readReportLine } from '../../stats/report-lines.ts';
import { Statistics, type StatPoll } from '../../stats/statistics.ts';
import { monitoredWith, stateWith } from '../../stats/testing/samples.ts';
import { readReportDocument } from '../../testing/report-document.ts';
import { parseQuery } from '../http/url.ts';
import { textOf } from '../testing/reply-text.ts';
import { servedCache } from './cache-document.ts';
import { statisticsRoutes } from './routes.ts';

const [edge1, edge2, edge3] = [cacheName('edge-1'), cacheName('edge-2'), cacheName('edge-3')];
const monitoredCaches = [edge1, edge2, edge3].map((name) => monitoredWith({ name }));
const failed = { kind: 'error', reason: 'no answer' } as const;
const poll: StatPoll = {
  cache: edge1,
  format: 'astats',
  outcome: failed,
  vitals: null,
  endMs: 0,
  polledMs: 0,
  durationMs: 5,
};

/** Routes of tm-1, which polls edge-1. tm-2 of its group has reported edge-2; edge-3 is unreported. */
function routes(url: string | null = 'http://tm-2') {
  const statistics = new Statistics(monitorName('tm-1'), () => {});
  const config = {
    caches: new Map([[edge1, { name: edge1, profile: 'P' }]]),
    profiles: new Map([['P', { historyCount: 2 }]]),
    deliveryServices: new Map(),
  } as unknown as MonitoringConfig;
  const sharing = { polled: new Set([edge1]), polledElsewhere: new Set([edge2, edge3]) };
  statistics.configure({ config, monitoredCaches, crConfigServices: null, ...sharing }, 0);
  statistics.services.apply([], monitoredCaches, 0);
  finish(statistics.record(poll));
  statistics.receive(readReportLine('["edge-2","tm-2",1,true,0,0,{}]', 1, 1), 0);
  const served = statisticsRoutes({
    statistics,
    caches: () => monitoredCaches.map((monitored) => servedCache(stateWith(monitored, true), true)),
    lagMs: () => 0,
    boot: 'boot',
    self: () => monitorName('tm-1'),
    cdn: () => cdnName('cdn'),
    others: {
      cachegroupOf: () => undefined,
      hasGroupVerdict: (cache) => cache !== edge3,
      groupOf: () => groupName('apac'),
      urlOf: () => url,
      async *lines() {
        yield '{"edge-2":{"kbps":[]}}';
      },
      onFailure() {},
    },
  });
  return (path: string, query = '') => {
    const route = served.find((each) => each.path === path);
    assert.ok(route !== undefined, path);
    return route.answer({ query: parseQuery(query), argument: '' });
  };
}

describe('the statistics that monitors exchange', () => {
  const cases: readonly [query: string, expected: readonly string[]][] = [
    ['', ['edge-1']],
    ['local', ['edge-1', 'edge-2']],
  ];
  for (const [query, expected] of cases) {
    it(`is about ${expected.join(' and ')} for the query ?${query}`, async () => {
      const text = textOf(await routes()('/api/group-statistics', query));
      const head = JSON.parse(text);
      assert.deepEqual([head.cdn, head.monitor], ['cdn', 'tm-1']);
      assert.deepEqual(
        readReportDocument(text).map((entry) => 'cache' in entry && entry.cache),
        expected,
      );
    });
  }
});

describe('statistics of caches that others poll', () => {
  const cases: readonly [what: string, url: string | null, expected: readonly string[]][] = [
    ['no monitor has reported', 'http://tm-2', ['edge-1', 'edge-2']],
    ['were reported by a monitor that has left the CDN', null, ['edge-1']],
  ];
  for (const [what, url, expected] of cases) {
    it(`are reported as missing if they are caches that ${what}`, async () => {
      const { body } = await routes(url)('/publish/CacheStatsNew');
      assert.ok(typeof body === 'object' && 'pieces' in body);
      let text = '';
      for await (const piece of body.pieces) text += piece;
      const { caches, incomplete } = JSON.parse(text);
      assert.deepEqual(Object.keys(caches), expected);
      assert.deepEqual(incomplete, { 'group apac': 'none of its monitors has reported them yet' });
    });
  }
});
