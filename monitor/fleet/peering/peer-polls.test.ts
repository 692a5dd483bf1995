import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import { createServer as createHttpsServer } from 'node:https';
import { getDefaultAutoSelectFamilyAttemptTimeout, setDefaultAutoSelectFamilyAttemptTimeout } from 'node:net';
import { describe, it, type TestContext } from 'node:test';
import { getCACertificates, setDefaultCACertificates } from 'node:tls';
import { allowFarAddresses } from '../../../common/http/connections.ts';
import { monitorName } from '../../../common/ids.ts';
import { resolveNameTo, slowServer } from '../../../common/testing/slow-server.ts';
import { until } from '../../../common/testing/waiting.ts';
import type { FetchOutcome } from '../../poll/fetch-outcome.ts';
import { makeCertificates } from '../../testing/certificates.ts';
import { failed } from '../../testing/fetching.ts';
import { linksOf, pollerOf } from '../../testing/links.ts';
import {
  freePort,
  httpServer,
  onRequest,
  portOf,
  type RunningServer,
  tcpServer,
} from '../../testing/servers.ts';
import type { Listen } from '../links/change-listener.ts';
import type { PeerTarget } from '../links/peer-targets.ts';
import type { LinkResult } from './link-poller.ts';
import type { PeerPollOptions } from './peer-connection.ts';

const pollOptions = (changes: Partial<PeerPollOptions> = {}): PeerPollOptions => ({
  intervalMs: 25,
  timeoutMs: 120_000,
  keepAlive: true,
  accept: 'text/json',
  maxBodyBytes: 100_000,
  ...changes,
});

const at = (name: string, { port }: Pick<RunningServer, 'port'>, host = '127.0.0.1'): PeerTarget => ({
  peer: monitorName(name),
  url: `http://${host}:${port}`,
});

/** Creates a poller that records the results that count, and stops after the test. */
function peerPollerOf(t: TestContext, listen: Listen = () => ({ close() {} })) {
  const results: LinkResult[] = [];
  const links = linksOf(t);
  const linkPoller = pollerOf(t, links, {
    listen,
    receive: (result) => result.isRetried || results.push(result) > 0,
  });
  const poller = {
    apply(peers: readonly PeerTarget[], options: PeerPollOptions): void {
      links.applyPeers(peers);
      linkPoller.apply(options);
    },
    stop: () => linkPoller.stop(),
  };
  const more = async (count: number): Promise<void> => {
    const wanted = results.length + count;
    await until(`${count} more results`, () => results.length >= wanted);
  };
  return { poller, results, more };
}

const textOf = ({ outcome }: LinkResult): string =>
  outcome.kind === 'failure'
    ? outcome.failure.text
    : 'body' in outcome
      ? outcome.body.toString()
      : assert.fail();

describe('polling peers', { concurrency: true }, () => {
  it('sends the request of the Go monitor once per interval, over a kept-alive connection', async (t) => {
    const seen = new Set<string>();
    const server = await httpServer(t, ({ url, headers }, response) => {
      const { accept, host, 'user-agent': userAgent, 'accept-encoding': encoding } = headers;
      seen.add([url, host, accept, userAgent, encoding].join(' '));
      response.end('{}');
    });
    const { poller, results } = peerPollerOf(t);
    poller.apply([at('tm-b', server), at('tm-c', server)], pollOptions());
    const polls = (name: string): number => results.filter(({ member }) => member === name).length;
    await until('each is polled repeatedly', () => polls('tm-b') >= 4 && polls('tm-c') >= 4);
    assert.deepEqual(
      [...seen],
      [`/publish/CrStates?raw 127.0.0.1:${server.port} text/json traffic_monitor/1.2.3 gzip`],
    );
    assert.equal(server.connections(), 2);
  });

  it('polls a peer that announces a change immediately, and not the others', async (t) => {
    const server = await httpServer(t, (_request, response) => response.end('{}'));
    const listeners = new Map<string, () => void>();
    let closed = 0;
    const { poller, results, more } = peerPollerOf(t, (url, onChange) => {
      listeners.set(url, onChange);
      return { close: () => closed++ };
    });
    const [first, second] = [at('tm-b', server), at('tm-c', server, 'localhost')];
    poller.apply([first, second], pollOptions({ intervalMs: 3_600_000 }));
    listeners.get(second.url)?.();
    await more(1);
    assert.deepEqual(
      results.map(({ member }) => member),
      ['tm-c'],
    );
    poller.stop();
    assert.equal(closed, 2);
  });

  it('does not disturb peers that stay, and drops those that are removed', async (t) => {
    const server = await httpServer(t, (_request, response) => response.end('{}'));
    const { poller, results, more } = peerPollerOf(t);
    poller.apply([at('tm-b', server), at('tm-c', server)], pollOptions());
    await more(4);
    poller.apply([at('tm-b', server)], pollOptions());
    results.length = 0;
    await more(4);
    assert.ok(results.every(({ member }) => member === 'tm-b'));
    assert.equal(server.connections(), 2);
    await until('the other connection is closed', () => server.open() === 1);
  });

  it('waits long enough for a distant address, but leaves time for the next one', async (t) => {
    const server = await slowServer(t);
    if (server === null) return;
    resolveNameTo(t, 'tm-far.test', '127.0.0.2', '127.0.0.3');
    const before = getDefaultAutoSelectFamilyAttemptTimeout();
    allowFarAddresses();
    t.after(() => setDefaultAutoSelectFamilyAttemptTimeout(before));
    assert.ok(getDefaultAutoSelectFamilyAttemptTimeout() < 2000 / 2, 'less than half of the usual timeout');
    const { poller, results, more } = peerPollerOf(t);
    poller.apply([at('tm-far', server, 'tm-far.test')], pollOptions());
    await more(1);
    const [{ durationMs, outcome }] = results as [LinkResult];
    assert.ok(durationMs > 700, `given up after ${durationMs} ms`);
    assert.deepEqual(failed(outcome as FetchOutcome), {
      class: 'timeout',
      text: `Get "http://tm-far.test:${server.port}/publish/CrStates?raw": dial tcp: connect ETIMEDOUT 127.0.0.2:${server.port}, connect ECONNREFUSED 127.0.0.3:${server.port}`,
    });
  });

  it('retries a failed poll if the previous one succeeded', async (t) => {
    let requests = 0;
    const server = await tcpServer(t, (socket) =>
      onRequest(socket, () => {
        requests++;
        // Every third request goes wrong, on a connection of its own.
        if (requests % 3 === 0)
          socket.end('HTTP/1.1 500 No\r\nConnection: close\r\nContent-Length: 0\r\n\r\n');
        else socket.end('HTTP/1.1 200 OK\r\nConnection: close\r\nContent-Length: 2\r\n\r\n{}');
      }),
    );
    const { poller, results, more } = peerPollerOf(t);
    poller.apply([at('tm-b', server)], pollOptions());
    await more(9);
    assert.deepEqual(new Set(results.map(textOf)), new Set(['{}']));
    assert.ok(requests > results.length);
  });

  it('retries the poll of a peer whose process has exited', async (t) => {
    const port = await freePort();
    const server = createServer((_request, response) => {
      response.setHeader('connection', 'close');
      response.end('{}');
      server.close();
    });
    await new Promise<void>((resolve) => server.listen(port, '127.0.0.1', resolve));
    const { poller, results, more } = peerPollerOf(t);
    poller.apply([at('tm-b', { port })], pollOptions());
    await more(3);
    assert.deepEqual(
      results.slice(0, 3).map(({ outcome }) => outcome.kind),
      ['answer', 'failure', 'failure'],
    );
    assert.match(textOf(results[1] ?? assert.fail()), /connection refused/);
  });

  it('counts a failure and its retry as one, and does not retry a dead peer', async (t) => {
    let requests = 0;
    let isDead = false;
    const server = await httpServer(t, (_request, response) => {
      requests++;
      response.statusCode = isDead ? 503 : 200;
      response.end('{}');
    });
    const { poller, results, more } = peerPollerOf(t);
    poller.apply([at('tm-b', server)], pollOptions());
    await more(2);
    isDead = true;
    await until('it has failed', () => results.some(({ outcome }) => outcome.kind === 'failure'));
    await more(3);
    const failures = results.filter(({ outcome }) => outcome.kind === 'failure').length;
    const good = results.length - failures;
    assert.ok(Math.abs(requests - (good + failures + 1)) <= 1, `${requests} requests, ${failures} failures`);
    assert.equal(textOf(results.at(-1) as LinkResult), 'bad HTTP status: 503');
  });

  it('times out if a peer hangs', async (t) => {
    const server = await httpServer(t, () => {});
    const { poller, results, more } = peerPollerOf(t);
    poller.apply([at('tm-b', server)], pollOptions({ timeoutMs: 50 }));
    await more(1);
    const [first] = results;
    assert.match(first === undefined ? '' : textOf(first), /deadline exceeded/);
  });
});

describe('a peer that serves HTTPS', () => {
  it('is polled over HTTPS, with certificate verification, until that fails', async (t) => {
    const made = makeCertificates(t, 'localhost');
    const { key, cert, ca } = made;
    const before = getCACertificates('default');
    setDefaultCACertificates([ca.toString()]);
    t.after(() => setDefaultCACertificates(before));
    let isSecureUp = true;
    const secure = createHttpsServer({ key, cert }, (_request, response) => {
      response.statusCode = isSecureUp ? 200 : 500;
      response.end('secure');
    });
    await new Promise<void>((resolve) => secure.listen(0, '127.0.0.1', resolve));
    t.after(() => {
      secure.closeAllConnections();
      secure.close();
    });
    let redirects = 0;
    const plain = await httpServer(t, ({ url }, response) => {
      redirects++;
      response.writeHead(301, { Location: `https://localhost:${portOf(secure)}${url}` }).end();
    });
    const { poller, results, more } = peerPollerOf(t);
    poller.apply([at('tm-b', plain, 'localhost')], pollOptions());
    await more(4);
    assert.deepEqual(new Set(results.map(textOf)), new Set(['secure']));
    assert.equal(redirects, 1);
    isSecureUp = false;
    await until('it has failed', () => results.some((result) => textOf(result) === 'bad HTTP status: 500'));
    isSecureUp = true;
    results.length = 0;
    await until('it is back', () => results.some((result) => textOf(result) === 'secure'));
    assert.ok(redirects > 1);
  });

  it('is not followed to another host, nor from one plain address to another', async (t) => {
    let leadsTo = '';
    const server = await httpServer(t, (_request, response) =>
      response.writeHead(302, { Location: leadsTo }).end(),
    );
    const { poller, results, more } = peerPollerOf(t);
    for (leadsTo of ['https://elsewhere.cdn.test/', `http://127.0.0.1:${server.port}/x`, '/x', '::']) {
      poller.apply([at('tm-b', server)], pollOptions());
      results.length = 0;
      await more(1);
      assert.deepEqual(new Set(results.map(textOf)), new Set(['bad HTTP status: 302']));
      poller.stop();
    }
  });
});
