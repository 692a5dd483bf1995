import assert from 'node:assert/strict';
import type { IncomingMessage, RequestListener } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { Fields } from '../../common/json/fields.ts';
import { decodeProfile } from '../../common/snapshot/decode-servers.ts';
import { at } from '../pipeline/testing/polling.ts';
import { cacheServer, monitoringConfig } from '../testing/configs.ts';
import { answered, connectTo, failed, fetchOver, optionsFor } from '../testing/fetching.ts';
import { httpServer } from '../testing/servers.ts';
import { type PollTarget, planTarget, sameTarget, statTarget } from './poll-targets.ts';
import { connectProbe } from './probe-connection.ts';
import { redirectedTo } from './redirect.ts';

function targetWith(headers: object, port = 1): PollTarget {
  const parameters = {
    'health.polling.url': `http://\${hostname}:${port}/load`,
    'health.service.url': `http://\${hostname}:${port}/life`,
    'health.connection.timeout': 60_000,
    ...headers,
  };
  const cache = cacheServer('edge-1', at('127.0.0.1'));
  const profiles = [decodeProfile(new Fields({ name: cache.profile, parameters }, ''))];
  const target = planTarget(cache, monitoringConfig({ caches: [cache], profiles }), 'both');
  return typeof target === 'string' ? assert.fail(target) : target;
}

function poll(t: TestContext, target: PollTarget) {
  const options = { ...optionsFor(''), retriesErrors: () => false };
  const connection = connectProbe(target, target.probes[0] ?? assert.fail(), options);
  t.after(() => connection.close());
  return fetchOver(connection);
}

/** A server that keeps the headers of the last request for each path. */
async function recordingServer(t: TestContext, respond: RequestListener = (_, response) => response.end()) {
  const seen: Record<string, IncomingMessage['headersDistinct']> = {};
  const { port } = await httpServer(t, (request, response) => {
    seen[request.url ?? ''] = request.headersDistinct;
    respond(request, response);
  });
  return { port, seen };
}

describe("a profile's headers", () => {
  for (const [kind, convert] of Object.entries({ health: (one: PollTarget) => one, stat: statTarget }))
    it(`go only to their own URL in a ${kind} poll`, async (t) => {
      const { port, seen } = await recordingServer(t);
      const headers = { 'health.polling.header.X-Load': 'a', 'health.service.header.X-Life': 7 };
      answered(await poll(t, convert(targetWith(headers, port))));
      assert.deepEqual([seen['/load']?.['x-load'], seen['/load']?.['x-life']], [['a'], undefined]);
      assert.deepEqual([seen['/life']?.['x-load'], seen['/life']?.['x-life']], [undefined, ['7']]);
    });

  it('replace Accept and User-Agent, and are sent as UTF-8', async (t) => {
    const { port, seen } = await recordingServer(t);
    // In Latin-1, the low bytes of these two letters would be CR and LF.
    const value = '日本 \u010d\u010aX-Other: 1';
    const headers = { 'health.polling.header.ACCEPT': 'a/b', 'health.polling.header.user-agent': value };
    answered(await poll(t, targetWith(headers, port)));
    const { accept, 'user-agent': agents = [], 'x-other': other } = seen['/load'] ?? {};
    const decoded = agents.map((one) => Buffer.from(one, 'latin1').toString());
    assert.deepEqual([accept, decoded, other], [['a/b'], [value], undefined]);
  });

  it('are never sent with a line break', async (t) => {
    const { port, seen } = await recordingServer(t);
    const headers = [{ name: 'X-Token', value: 'a\r\nX-Other: 1' }];
    const outcome = await fetchOver(connectTo(t, `http://127.0.0.1:${port}/`, { headers }));
    assert.match(failed(outcome).text, /invalid header value/);
    assert.deepEqual(seen, {});
  });

  it('follow a redirect only while it stays on the same port', async (t) => {
    const other = await recordingServer(t, ({ url }, response) =>
      response.writeHead(302, { location: `http://127.0.0.1:${port}/back${url}` }).end(),
    );
    const { port, seen } = await recordingServer(t, ({ url = '' }, response) => {
      const location = {
        '/load': '/relative',
        '/relative': `http://edge-1:${port}/absolute`,
        '/absolute': `http://edge-1:${other.port}/other`,
      }[url];
      response.writeHead(location ? 302 : 200, location ? { location } : {}).end();
    });
    answered(await poll(t, targetWith({ 'health.polling.header.X-Token': 'a' }, port)));
    const requests = { ...seen, ...other.seen };
    assert.ok('/other' in requests && '/back/other' in requests);
    const withToken = Object.keys(requests).filter((path) => requests[path]?.['x-token']);
    assert.deepEqual(withToken, ['/load', '/relative', '/absolute']);
  });

  it('follow no redirect to another host or scheme', () => {
    const from = { url: 'https://192.0.2.1/', host: 'edge', headers: [{ name: 'X-Token', value: 'a' }] };
    assert.match(String(redirectedTo('https://192.0.2.2/', from, [], [])), /another host/);
    assert.deepEqual(redirectedTo('http://edge/', from, [], ['edge']), {
      url: 'http://192.0.2.1/',
      host: 'edge',
    });
  });

  for (const url of ['polling', 'service'])
    it(`for the ${url} URL make a new target when they change`, () => {
      const withToken = (value: string) => targetWith({ [`health.${url}.header.X-Token`]: value });
      const same = ['a', 'b', ''].map((value) => sameTarget(withToken('a'), withToken(value)));
      assert.deepEqual(same, [true, false, false]);
    });
});
