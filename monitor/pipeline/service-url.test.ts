import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { Fields } from '../../common/json/fields.ts';
import { pollingProblem } from '../../common/snapshot/cache-probes.ts';
import { decodeProfile } from '../../common/snapshot/decode-servers.ts';
import type { Profile } from '../../common/snapshot/monitoring.ts';
import { warningText } from '../../common/snapshot/warning.ts';
import { until } from '../../common/testing/waiting.ts';
import { ExtraPolls } from '../fleet/extra-polls.ts';
import type { ExtraPollResult } from '../fleet/verdicts/messages.ts';
import { explain } from '../health/explain.ts';
import { statusText } from '../health/status-text.ts';
import { planTarget, sameTarget, statTarget } from '../poll/poll-targets.ts';
import { monitorConfigParts } from '../serve/config-documents.ts';
import { cacheServer, settings, snapshotOf, statesOf } from '../testing/configs.ts';
import { httpServer } from '../testing/servers.ts';
import { planHealth } from './cache-plan.ts';
import { responseOf } from './parse-poll.ts';
import { at, edge1, pollingOf } from './testing/polling.ts';

const profileWith = (parameters: Readonly<Record<string, unknown>>): Profile =>
  decodeProfile(
    new Fields(
      { name: 'EDGE1', parameters: { 'health.polling.url': 'http://${hostname}/_astats', ...parameters } },
      '',
    ),
  );

const cache = cacheServer(edge1, at('192.0.2.1/24', '2001:db8::1/64'));
const snapshotWith = (parameters: Readonly<Record<string, unknown>>) =>
  snapshotOf({ caches: [cache], profiles: [profileWith(parameters)] });

function targetWith(url: string, host = '') {
  const target = planTarget(
    cache,
    snapshotWith({ 'health.service.url': url, 'health.service.host': host }).monitoring,
    'both',
  );
  return typeof target === 'string' ? assert.fail(target) : target;
}

describe('health.service.url', () => {
  it('has the placeholders and the port of the polling URL, and keeps its query', () => {
    const target = targetWith(' http://${hostname}/${interface_name}?application= ');
    for (const { probes } of [target, statTarget(target)]) {
      assert.deepEqual(
        probes.map(({ service }) => service),
        ['192.0.2.1', '[2001:db8::1]'].map((host) => ({ url: `http://${host}:80/bond0?application=` })),
      );
    }
  });

  it('keeps its credentials out of the URL and of /api/monitor-config', () => {
    const url = 'http://a:secret@${hostname}:81/';
    const service = { url: 'http://192.0.2.1:81/', authorization: `Basic ${btoa('a:secret')}` };
    assert.deepEqual(targetWith(url).probes[0]?.service, service);
    const served = [...monitorConfigParts(snapshotWith({ 'health.service.url': url }).monitoring)].join('');
    assert.ok(served.includes('"health.service.url":"http://${hostname}:81/"'), served);
  });

  it('takes its status codes and its text as Traffic Ops sends them', () => {
    const serviceWith = (status: unknown, body: unknown = '') =>
      profileWith({ 'health.service.url': 'u', 'health.service.status': status, 'health.service.body': body })
        .service;
    assert.deepEqual(serviceWith(204, 42), { url: 'u', statuses: ['204'], body: '42' });
    assert.deepEqual(serviceWith(' 3XX, 200 204,'), { url: 'u', statuses: ['200', '204', '3xx'] });
    assert.deepEqual(serviceWith('404, 200 - 399'), { url: 'u', statuses: ['200-399', '404'] });
    assert.deepEqual(serviceWith(''), { url: 'u' });
    assert.deepEqual(serviceWith('', ' up '), { url: 'u', body: ' up ' });
    for (const status of ['ok', 99, '299-200', '200-600', '2xx-3xx', '200-', ','])
      assert.throws(() => serviceWith(status), /health\.service\.status.*a list of status codes/);
  });

  it('makes a new target when it changes', () => {
    const target = targetWith('http://a:b@${hostname}/');
    const urls = ['http://a:b@${hostname}/', 'http://a:c@${hostname}/', 'http://a:b@${hostname}/x', ''];
    assert.deepEqual(
      urls.map((url) => sameTarget(target, targetWith(url))),
      [true, false, false, false],
    );
  });

  it('takes its name from health.service.host, which must be a host name', () => {
    const url = 'https://${hostname}/';
    const target = targetWith(url, ' ${cache_name}.video.test ');
    assert.equal(target.probes[0]?.service?.host, 'edge-1.video.test');
    assert.equal(sameTarget(target, targetWith(url)), false);
    for (const host of ['https://video.test', 'a\r\nb: c', '*.video.test', '${hostname}'])
      assert.throws(() => targetWith(url, host), /health.service.host becomes .* not a host name/);
  });

  it('replaces the connections of both pollers when one fails', async (t) => {
    const sockets = new Set<unknown>();
    // It drops the first connection, serves the second for ever, and refuses all later ones.
    const { port } = await httpServer(t, ({ socket }, response) => {
      if (sockets.add(socket).size < 2 || socket === [...sockets][1]) response.end();
      else socket.destroy();
    });
    const { states, apply } = pollingOf(t);
    const noop = { 'health.polling.format': 'noop', 'health.polling.type': 'noop' };
    apply(
      { ...at('127.0.0.1'), port },
      { profile: profileWith({ ...noop, 'health.service.url': 'http://${hostname}/' }) },
    );
    const state = states.get(edge1) ?? assert.fail();
    const failures = () => [state.polls.health.failures, state.polls.stat.failures];
    await until('many failures', () => Math.max(...failures()) > 30);
    assert.ok(Math.min(...failures()) > 0);
  });

  for (const fault of ['503', 'garbage', 'reset']) {
    it(`shows that a cache serves while its exporter sends ${fault}`, async (t) => {
      let status = 204;
      const { port } = await httpServer(t, ({ url, socket }, response) => {
        if (url === '/health') response.writeHead(status).end();
        else if (fault === 'reset') socket.destroy();
        else response.writeHead(Number(fault) || 200).end('garbage');
      });
      const responses = new Set<string>();
      const { states, apply } = pollingOf(t, () => ({
        isShared: true,
        polled: (_, response) => responses.add(response),
      }));
      const profile = profileWith({ 'health.service.url': 'http://${hostname}/health' });
      apply({ ...at('127.0.0.1'), port }, { profile });
      const isServing = () =>
        statusText(states.get(edge1)?.verdict).startsWith('REPORTED - service URL passes');
      await until('the status', () => isServing() && responses.has(fault === 'reset' ? 'partial' : 'some'));
      status = 503;
      await until('the status of a dead cache', () => !isServing());
    });
  }

  it('must be an HTTP URL', () => {
    assert.equal(
      pollingProblem(cache, profileWith({ 'health.service.url': '/health' }), 'both'),
      'its health.service.url becomes "/health", which is not an HTTP URL',
    );
  });

  it('is needed by no format', () => {
    const warningsOf = (parameters: Readonly<Record<string, unknown>>) =>
      planHealth(snapshotWith(parameters), { cachePollingProtocol: 'both', statPolling: false }).warnings.map(
        warningText,
      );
    const format = { 'health.polling.format': 'prometheus' };
    assert.deepEqual([warningsOf(format), warningsOf({})], [[], []]);
  });

  it('tells a silent service from a silent cache', () => {
    const target = targetWith('http://${hostname}/');
    const responses = [true, false].map((hasPayload) => {
      const outcome = { kind: 'failure', failure: { class: 'timeout', text: '', hasPayload } } as const;
      const times = { endMs: 0, monotonicMs: 0, durationMs: 0, stalledMs: 0 };
      return responseOf({ target, probe: target.probes[0] ?? assert.fail(), outcome, ...times });
    });
    assert.deepEqual(responses, ['partial', 'none']);
  });

  for (const type of ['http', 'noop']) {
    const parameters = {
      'health.polling.format': 'noop',
      'health.polling.type': type,
      'health.connection.timeout': 60_000,
    };
    const profile = profileWith({ ...parameters, 'health.service.url': 'http://${hostname}/health' });

    it(`decides health polls and stat polls of type ${type}`, async (t) => {
      let status = 503;
      const { port } = await httpServer(t, ({ url }, response) =>
        response.writeHead(url === '/health' ? status : 200).end(),
      );
      const { states, apply } = pollingOf(t);
      apply({ ...at('127.0.0.1'), port }, { profile });
      const state = states.get(edge1) ?? assert.fail();
      await until(
        'both pollers fail',
        () => state.polls.health.failures > 0 && state.polls.stat.failures > 0,
      );
      assert.equal(state.verdict?.isAvailable, false);
      const reason = `url http://127.0.0.1:${port}/health fetch error: health.service.url: bad HTTP status: 503`;
      assert.ok(statusText(state.verdict).includes(reason), statusText(state.verdict));
      status = 302;
      await until('the cache is back', () => state.verdict?.isAvailable === true);
    });

    it(`decides checks and second opinions of type ${type}`, async (t) => {
      const { port } = await httpServer(t, ({ url }, response) =>
        response.writeHead(url === '/health' ? 503 : 200).end(),
      );
      const parts = { caches: [cacheServer(edge1, { ...at('127.0.0.1'), port })], profiles: [profile] };
      const states = statesOf(parts);
      const polls = new ExtraPolls({
        ...{ userAgent: 'tm', onFault: (error) => assert.fail(String(error)) },
        states,
      });
      t.after(() => polls.stop());
      polls.apply({ monitoring: snapshotOf(parts).monitoring, settings: settings().monitor });
      const reason = 'health.service.url: bad HTTP status: 503';
      assert.deepEqual(await polls.poll(edge1, 'ipv4', 60_000), {
        isReached: true,
        isHealthy: false,
        reason,
      });
      const check = await new Promise<ExtraPollResult | null>((resolve) =>
        polls.send({ cache: edge1, family: 'ipv4', isProbe: false }, resolve),
      );
      assert.deepEqual([check?.evaluation.kind, check?.response], ['error', 'some']);
    });
  }
});

it('a wrong interface is logged with those that exist, and explained, but the status stays as in Go', async (t) => {
  const payload = {
    ats: {},
    system: {
      'inf.name': 'eth0',
      'inf.speed': 1000,
      'proc.net.dev': 'eth0:1 1 0 0 0 0 0 0 1 1 0 0 0 0 0 0',
      'proc.loadavg': '0.1 0.1 0.1 1/1 1',
    },
  };
  const { port } = await httpServer(t, (_, response) =>
    response.setHeader('content-type', 'text/json').end(JSON.stringify(payload)),
  );
  const { apply, states, warnings } = pollingOf(t);
  apply({ ...at('127.0.0.1'), port });
  const isLogged = (line: string): boolean =>
    /^edge-1 down since the first poll: .*bond0: not found .*\(the cache reports eth0\)$/.test(line);
  await until('the warning', () => warnings.some(isLogged));
  const { verdict } = states.get(edge1) ?? assert.fail();
  assert.equal(statusText(verdict), 'REPORTED - available; bond0: not found in polled data');
  assert.match(explain(verdict?.cause).summary, /interface bond0 \(the cache reports eth0\)$/);
});
