import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { it, type TestContext } from 'node:test';
import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import { cachegroupName, cacheName, cdnName, groupName, monitorName } from '../../../common/ids.ts';
import { until } from '../../../common/testing/waiting.ts';
import type { MonitorSettings } from '../../config/settings.ts';
import type { SecondOpinion } from '../../health/cause.ts';
import { settings } from '../../testing/configs.ts';
import { httpServer } from '../../testing/servers.ts';
import { OpinionClient } from './opinion-client.ts';

const UP = '{"isReached":true,"isHealthy":true,"reason":"available"}\n';

/** A monitor of emea, and monitors of amer that answer like this. */
async function askingOf(
  t: TestContext,
  listeners: readonly RequestListener[],
  changes: Partial<MonitorSettings> = {},
) {
  const requests: string[] = [];
  const members = await Promise.all(
    listeners.map(async (listener, index) => {
      const { port } = await httpServer(t, (request, response) => {
        requests.push(`${index} ${request.url}`);
        listener(request, response);
      });
      return { name: monitorName(`amer-${index}`), host: '127.0.0.1', port };
    }),
  );
  const own = { name: groupName('emea'), cachegroups: [], members: [] };
  const document: AssignmentDocument = {
    ...{ version: 1, revision: 1, cdn: cdnName('cdn'), group: own.name, redundancy: 'All' },
    groups: [own, { name: groupName('amer'), cachegroups: [], members }],
    handovers: [],
    failovers: [],
  };
  const silent = new Set<string>();
  const asking = new OpinionClient({
    userAgent: 'traffic_monitor/1.2.3',
    isAnswering: (member) => !silent.has(member),
  });
  t.after(() => asking.stop());
  asking.apply(document, settings({}, { secondOpinionMs: 60_000, ...changes }).monitor, 1000);
  const about = { cachegroup: cachegroupName('cg-1'), family: 'ipv4', wasAvailable: true } as const;
  const askAbout = (cache: string): Promise<SecondOpinion | null> =>
    new Promise((resolve) => asking.opinions.request({ ...about, cache: cacheName(cache) }, resolve));
  return { askAbout, requests, silent };
}

const answers: RequestListener = (_, response) => response.end(UP);
const isOld: RequestListener = (_, response) => response.writeHead(404).end('404 page not found\n');
const upFromAmer = { upFrom: 'amer', text: 'down from emea, up from amer' };

it('a monitor that cannot answer is asked once; another one of its group answers instead', async (t) => {
  const { askAbout, requests } = await askingOf(t, [isOld, answers]);
  const names = Array.from({ length: 20 }, (_, index) => `edge ${index}`);
  for (const name of names) assert.deepEqual(await askAbout(name), upFromAmer);
  assert.equal(requests.filter((request) => request.startsWith('0')).length, 1);
  assert.ok(requests.includes('1 /api/second-opinion?cache=edge%200&family=ipv4&timeoutMs=30000'));
});

it('monitors that do not answer other requests are not asked', async (t) => {
  const { askAbout, requests, silent } = await askingOf(t, [answers, answers]);
  silent.add('amer-0');
  for (const name of ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']) await askAbout(name);
  assert.deepEqual(new Set(requests.map((request) => request[0])), new Set(['1']));
});

it('a monitor that was too late is asked after the others', async (t) => {
  const { askAbout, requests } = await askingOf(t, [() => {}, answers], { secondOpinionMs: 500 });
  let cache = 'edge-1';
  await until('the silent monitor is asked', async () => {
    cache += '1';
    await askAbout(cache);
    return requests.some((request) => request.startsWith('0'));
  });
  await until('the other one answers', async () => (await askAbout(cache))?.upFrom === 'amer');
});

it('there is no opinion if no other monitor answers', async (t) => {
  const { askAbout, requests, silent } = await askingOf(t, [answers]);
  silent.add('amer-0');
  assert.deepEqual([await askAbout('edge-1'), requests], [null, []]);
});

it('there is no opinion if all others are too old to answer', async (t) => {
  const { askAbout } = await askingOf(t, [isOld, isOld]);
  assert.equal(await askAbout('edge-1'), null);
});

const off: readonly [why: string, changes: Partial<MonitorSettings>][] = [
  ['second_opinion_ms is 0', { secondOpinionMs: 0 }],
  ['the health protocol is pessimistic', { healthProtocol: 'pessimistic' }],
];
for (const [why, changes] of off) {
  it(`no other group is asked if ${why}`, async (t) => {
    const { askAbout, requests } = await askingOf(t, [answers], changes);
    assert.equal(await askAbout('edge-1'), null);
    assert.deepEqual(requests, []);
  });
}
