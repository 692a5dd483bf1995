import assert from 'node:assert/strict';
import type { RequestListener } from 'node:http';
import { it, type TestContext } from 'node:test';
import { cacheName, groupName, monitorName } from '../../../common/ids.ts';
import { until } from '../../../common/testing/waiting.ts';
import { monotonicNow } from '../../../common/time.ts';
import { verdictsOf } from '../../testing/group-verdicts.ts';
import { linksOf } from '../../testing/links.ts';
import { httpServer } from '../../testing/servers.ts';
import { OpinionClient } from './opinion-client.ts';

const UP = '{"isReached":true,"isHealthy":true,"reason":"available"}\n';

const amer = groupName('amer');

/** A client, and older monitors of amer that answer like this. */
async function askingOf(t: TestContext, listeners: readonly RequestListener[]) {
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
  const links = linksOf(t, [{ name: amer, cachegroups: [], members }]);
  const silent = new Set<string>();
  t.mock.method(links, 'sendsReports', (member: string) => silent.has(member));
  const asking = new OpinionClient({ links });
  const askAbout = (cache: string, timeoutMs = 30_000) =>
    asking.ask(amer, cacheName(cache), 'ipv4', timeoutMs);
  return { asking, askAbout, requests, silent };
}

const answers: RequestListener = (_, response) => response.end(UP);
const isOld: RequestListener = (_, response) => response.writeHead(404).end('404 page not found\n');
const upFromAmer = { isReached: true, isHealthy: true, reason: 'available' };

it('a monitor that cannot answer is asked once; another one of its group answers instead', async (t) => {
  const { askAbout, requests } = await askingOf(t, [isOld, answers]);
  const names = Array.from({ length: 20 }, (_, index) => `edge ${index}`);
  for (const name of names) assert.deepEqual(await askAbout(name), upFromAmer);
  assert.equal(requests.filter((request) => request.startsWith('0')).length, 1);
  assert.ok(requests.includes('1 /api/second-opinion?cache=edge%200&family=ipv4&timeoutMs=30000'));
});

it('monitors that send reports or do not answer other requests are not asked', async (t) => {
  const { askAbout, requests, silent } = await askingOf(t, [answers, answers]);
  silent.add('amer-0');
  for (const name of ['a', 'b', 'c', 'd', 'e', 'f', 'g', 'h']) await askAbout(name);
  assert.deepEqual(new Set(requests.map((request) => request[0])), new Set(['1']));
});

it('the same monitor is asked about a cache each time', async (t) => {
  const { askAbout, requests } = await askingOf(t, [answers, answers]);
  for (const _time of [1, 2, 3, 4]) await askAbout('edge-1');
  assert.equal(new Set(requests).size, 1);
});

it('there is no opinion if the monitor is too late', async (t) => {
  const { askAbout } = await askingOf(t, [() => {}]);
  assert.equal(await askAbout('edge-1', 1), null);
});

it('a monitor that was too late is asked after the others', async (t) => {
  let count = 0;
  const hangsFirst: RequestListener = (request, response) => count++ > 0 && answers(request, response);
  const { askAbout, requests } = await askingOf(t, [hangsFirst, hangsFirst]);
  assert.equal(await askAbout('edge-1', 1), null);
  await until('the first request', () => count === 1);
  assert.deepEqual(await askAbout('edge-1'), upFromAmer);
  assert.deepEqual(requests.map(([member]) => member).sort(), ['0', '1']);
});

it('there is no opinion if no other monitor answers', async (t) => {
  const { askAbout, requests, silent } = await askingOf(t, [answers]);
  silent.add('amer-0');
  assert.deepEqual([await askAbout('edge-1'), requests], [null, []]);
});

it('there is no opinion if all others are too old to answer', async (t) => {
  const { asking, askAbout } = await askingOf(t, [isOld, isOld]);
  assert.deepEqual(asking.groups(), [amer]);
  assert.equal(await askAbout('edge-1'), null);
  assert.deepEqual(asking.groups(), []);
});

for (const [when, changes, isAsked] of [
  ['by default', {}, true],
  ['if second_opinion_ms is 0', { secondOpinionMs: 0 }, false],
  ['if the health protocol is pessimistic', { healthProtocol: 'pessimistic' }, false],
] as const) {
  it(`an older group is ${isAsked ? '' : 'not '}asked about a failed cache ${when}`, (t) => {
    const ask = t.mock.fn(async () => null);
    const { verdicts, poll } = verdictsOf('apac', changes, { groups: () => [groupName('emea')], ask });
    poll({ kind: 'error', reason: 'connection refused' });
    verdicts.run({ kind: 'tick' });
    assert.equal(ask.mock.callCount(), isAsked ? 1 : 0);
  });
}

it('an opinion that has waited while this monitor was paused dates from the end of its poll', async (t) => {
  let nowMs = performance.now();
  t.mock.method(performance, 'now', () => nowMs);
  const { verdicts, older } = verdictsOf('apac', {}, { groups: () => [amer], ask: async () => upFromAmer });
  const address = verdicts.known.caches.find(cacheName('edge-1'), 'ipv4') ?? assert.fail();
  const askedMs = monotonicNow();
  older.receive(amer, '', new Map(), askedMs);
  older.requestOpinions([{ address, sinceMs: askedMs, isRepeated: false }]);
  nowMs += address.cache.timeoutMs + 6000;
  await until('the opinion', () => address.observations.length > 1);
  assert.equal(address.observations[1]?.atMs, askedMs + address.cache.timeoutMs);
});
