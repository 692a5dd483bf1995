import assert from 'node:assert/strict';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { describe, it, test } from 'node:test';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { cacheName } from '../../common/ids.ts';
import { ManualTimers } from '../../common/testing/manual-time.ts';
import { until } from '../../common/testing/waiting.ts';
import { makeCertificates } from '../testing/certificates.ts';
import { answered, connectTo, failed, fetchOver } from '../testing/fetching.ts';
import { httpServer, portOf } from '../testing/servers.ts';
import { CachePoller, type PollResult } from './cache-poller.ts';
import { aliasesOf, type RequestTarget, redirectedTo, secureUrl } from './redirect.ts';

const FQDN = 'edge-1.cdn.test';
const NAMES = ['edge-1', FQDN, '[fd00::1]'];
const aliases = () => NAMES;

describe('a redirect', () => {
  const from: RequestTarget = { url: 'http://10.0.0.1:8080/_astats?application=system', host: FQDN };
  const followed: readonly (readonly [location: string, url: string, host: string])[] = [
    ['/stats?x=1#part', 'http://10.0.0.1:8080/stats?x=1', FQDN],
    ['stats', 'http://10.0.0.1:8080/stats', FQDN],
    ['http://10.0.0.1/stats', 'http://10.0.0.1/stats', '10.0.0.1'],
    [`https://${FQDN}/stats`, 'https://10.0.0.1/stats', FQDN],
    ['http://Edge-1:81/stats', 'http://10.0.0.1:81/stats', 'edge-1:81'],
    [`http://${FQDN}.:81/`, 'http://10.0.0.1:81/', `${FQDN}.:81`],
    ['http://[fd00:0::1]:81/', 'http://10.0.0.1:81/', '[fd00::1]:81'],
    [`//${FQDN}:81/`, 'http://10.0.0.1:81/', FQDN],
  ];
  for (const [location, url, host] of followed) {
    it(`to ${location} leads to the polled address`, () =>
      assert.deepEqual(redirectedTo(location, from, [], NAMES), { url, host }));
  }

  it('stays at a polled IPv6 address', () => {
    const target = redirectedTo(`https://${FQDN}/`, { ...from, url: 'http://[fd00::1]:80/' }, [], NAMES);
    assert.deepEqual(target, { url: 'https://[fd00::1]/', host: FQDN });
  });

  const refused: readonly (readonly [location: string, reason: string])[] = [
    ['http://edge-2.cdn.test/', 'redirect to another host, edge-2.cdn.test, is not followed'],
    ['//10.0.0.2/', 'redirect to another host, 10.0.0.2, is not followed'],
    ['http://edge-1@edge-2/', 'redirect to another host, edge-2, is not followed'],
    ['ftp://edge-1/', 'redirect to something that is not an HTTP URL'],
    ['http://', 'redirect to something that is not an HTTP URL'],
    [from.url, 'redirect loop'],
  ];
  for (const [location, reason] of refused) {
    it(`to ${location} is not followed`, () =>
      assert.equal(redirectedTo(location, { ...from, host: '10.0.0.1:8080' }, [], NAMES), reason));
  }

  it('is refused after ten requests', () => {
    const before = Array.from({ length: 9 }, (_, number) => ({ ...from, url: `http://10.0.0.1/${number}` }));
    assert.equal(redirectedTo('/next', from, before, NAMES), 'stopped after 10 redirects');
    assert.equal(typeof redirectedTo('/next', from, before.slice(1), NAMES), 'object');
  });

  it('may use any name and address of the cache', () => {
    const probes = [
      { kind: 'http', family: 'ipv4', url: 'http://10.0.0.1:80/' },
      { kind: 'http', family: 'ipv6', url: 'http://[fd00::1]:80/' },
    ] as const;
    const target = { cache: cacheName('edge-1'), fqdn: FQDN, format: 'astats', timeoutMs: 1, probes };
    assert.deepEqual(aliasesOf(target), ['edge-1', FQDN, '10.0.0.1', '[fd00::1]']);
  });
});

type Answer = (request: IncomingMessage, response: ServerResponse) => void;

/** Responds at /stats, and redirects everything else there. */
const redirecting =
  (status = 302, location = '/stats'): Answer =>
  ({ url }, response) => {
    if (url === '/stats') response.end('ok');
    else response.writeHead(status, { Location: location }).end('see there');
  };

describe('a cache that redirects', () => {
  for (const status of [301, 302, 303, 307, 308]) {
    it(`with ${status} is followed with each poll, over kept-alive connections`, async (t) => {
      const server = await httpServer(t, redirecting(status));
      const connection = connectTo(t, `http://127.0.0.1:${server.port}/`, { aliases });
      for (let poll = 0; poll < 3; poll++) assert.equal(answered(await fetchOver(connection)).body, 'ok');
      assert.equal(server.connections(), 2);
    });
  }

  it('to another port of its own is followed there', async (t) => {
    const hosts: unknown[] = [];
    const there = await httpServer(t, ({ headers }, response) => {
      hosts.push(headers.host);
      response.end('ok');
    });
    const server = await httpServer(t, redirecting(302, `http://${FQDN}:${there.port}/`));
    const connection = connectTo(t, `http://127.0.0.1:${server.port}/`, { aliases });
    assert.equal(answered(await fetchOver(connection)).body, 'ok');
    assert.deepEqual(hosts, [`${FQDN}:${there.port}`]);
  });

  it('to HTTPS is followed, with its certificate checked for the fqdn', async (t) => {
    const certificates = makeCertificates(t, FQDN);
    const { cert, key, ca } = certificates;
    const secure = createHttpsServer({ cert, key }, (_request, response) => response.end('ok'));
    secure.on('tlsClientError', () => {});
    await new Promise<void>((resolve) => secure.listen(0, '127.0.0.1', resolve));
    t.after(() => secure.close());
    const { port } = await httpServer(t, redirecting(301, `https://127.0.0.1:${portOf(secure)}/`));
    const url = `http://127.0.0.1:${port}/`;
    assert.equal(failed(await fetchOver(connectTo(t, url, { aliases }))).class, 'tls');
    const trusted = getCACertificates();
    setDefaultCACertificates([...trusted, ca.toString()]);
    t.after(() => setDefaultCACertificates(trusted));
    const connection = connectTo(t, url, { aliases });
    assert.equal(answered(await fetchOver(connection)).body, 'ok');
    connection.close();
  });

  it('to another host fails with the reason, and nothing is sent there', async (t) => {
    const { port } = await httpServer(t, redirecting(302, 'http://edge-2.cdn.test/stats'));
    const failure = failed(await fetchOver(connectTo(t, `http://127.0.0.1:${port}/`, { aliases })));
    assert.deepEqual(failure, {
      class: 'status',
      text: 'bad HTTP status: 302 (redirect to another host, edge-2.cdn.test, is not followed)',
      status: 302,
    });
  });

  it('forever fails after ten requests, and leaves no connection open', async (t) => {
    let requests = 0;
    const server = await httpServer(t, (_request, response) => {
      response.writeHead(302, { Location: `/${++requests}` }).end();
    });
    const connection = connectTo(t, `http://127.0.0.1:${server.port}/`, { aliases });
    assert.match(failed(await fetchOver(connection)).text, /^bad HTTP status: 302 \(stopped after 10 redi/);
    assert.equal(requests, 10);
    await until('all are closed', () => server.open() === 0);
  });

  it('has one timeout for the whole poll', async (t) => {
    const timers = new ManualTimers();
    let isRequested = false;
    const server = await httpServer(t, ({ url }, response) => {
      if (url === '/stats') isRequested = true;
      else {
        timers.pass(300);
        response.writeHead(302, { Location: '/stats' }).end();
      }
    });
    const url = `http://127.0.0.1:${server.port}/`;
    const outcome = fetchOver(connectTo(t, url, { aliases, timers, timeoutMs: 500 }));
    await until('the second request', () => isRequested);
    assert.equal(timers.nextMs, 200);
    timers.pass(200);
    const failure = failed(await outcome);
    assert.equal(failure.class, 'timeout');
    assert.match(failure.text, /^Get "http:.*\/stats": context deadline exceeded/);
    await until('its connections are closed', () => server.open() === 0);
  });

  it('is followed when it is polled', async (t) => {
    const server = await httpServer(t, redirecting());
    const results: PollResult[] = [];
    const onResult = (result: PollResult): void => void results.push(result);
    const poller = new CachePoller({ userAgent: 'tm', seed: 'tm-1', maxEarlyPolls: 5, onResult });
    t.after(() => poller.stop());
    const url = `http://127.0.0.1:${server.port}/`;
    const probes = [{ kind: 'http', family: 'ipv4', url }] as const;
    const target = { cache: cacheName('edge-1'), fqdn: FQDN, format: 'astats', timeoutMs: 60_000, probes };
    poller.apply([target], { intervalMs: 25, keepAlive: true, accept: '', maxBodyBytes: 1000 });
    await until('it has answered', () => results.length > 1);
    assert.ok(results.every(({ outcome }) => outcome.kind === 'answer'));
  });
});

const REQUEST_URL = 'http://tm-b.test:8080/publish/CrStates?raw';

test('a redirect of another monitor is followed only to its own HTTPS', () => {
  const followed = [
    'https://tm-b.test/publish/CrStates?raw',
    'https://tm-b.test:443/publish/CrStates?raw',
    'https://TM-B.test:8443/publish/CrStates?raw',
    'https://tm-b.test:1024/publish/CrStates?raw',
  ];
  for (const location of followed) assert.equal(secureUrl(location, REQUEST_URL), new URL(location).href);
  const refused = [
    'https://tm-c.test/publish/CrStates?raw',
    'https://tm-b.test:22/publish/CrStates?raw',
    'https://tm-b.test:1023/publish/CrStates?raw',
    'https://tm-b.test/publish/CrStates',
    'https://tm-b.test/admin?raw',
    'http://tm-b.test:8081/publish/CrStates?raw',
    '/publish/CrStates?raw',
    'https://',
    undefined,
  ];
  for (const location of refused) assert.equal(secureUrl(location, REQUEST_URL), null, location);
});

test('credentials in a redirect are not used, and HTTPS redirects no further', () => {
  const path = 'tm-b.test:8443/publish/CrStates?raw';
  assert.equal(secureUrl(`https://me:secret@${path}#x`, REQUEST_URL), `https://${path}`);
  assert.equal(secureUrl(`https://${path}`, `https://${path}`), null);
});
