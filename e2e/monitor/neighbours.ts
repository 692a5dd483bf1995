/** Caches and clients that cost a monitor far more than others. */
import { connect } from 'node:net';
import type { TestContext } from 'node:test';
import { onRequest, tcpServer } from '../../monitor/testing/servers.ts';
import type { PayloadFormatName } from '../../sim/payloads.ts';

export interface CostlyKind {
  readonly name: string;
  readonly caches: number;
  readonly format: PayloadFormatName;
  /** Builds the whole HTTP response. Values differ between versions. */
  readonly answer: (version: number) => Buffer;
  /** Matches the monitor's warning or cache status for this kind. */
  readonly notice: RegExp;
}

const SYSTEM = JSON.stringify({
  'inf.name': 'bond0',
  'inf.speed': 20_000,
  'proc.net.dev': 'bond0:1000 1 0 0 0 0 0 0 2000 1 0 0 0 0 0 0',
  'proc.loadavg': '0.22 0.22 0.22 2/863 14211',
});

const members = (count: number, member: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => member(index)).join(',');

const answerWith = (body: string, headers = ''): Buffer =>
  Buffer.from(
    `HTTP/1.1 200 OK\r\nContent-Type: text/json\r\n${headers}Content-Length: ${body.length}\r\n\r\n${body}`,
  );

const astats = (statistics: string, headers = ''): Buffer =>
  answerWith(`{"ats":{${statistics}},"system":${SYSTEM}}`, headers);

const counters = (count: number) => (version: number) =>
  astats(members(count, (index) => `"counter.${index}":${index + version}`));

export const COSTLY_KINDS: readonly CostlyKind[] = [
  {
    name: 'one cache with a changing text of 14 MB',
    caches: 1,
    format: 'astats',
    answer: (version) => astats(`"text":"${String(version).repeat(14_000_000)}"`),
    notice: /strings of more than 1024 characters; they are truncated/,
  },
  {
    name: '5 caches with 99,000 changing texts',
    caches: 5,
    format: 'astats',
    answer: (version) =>
      astats(members(99_000, (index) => `"text.${index}":"${`v${version}-${index}`.padEnd(120, 'x')}"`)),
    notice: /too many (strings|statistics)/,
  },
  {
    name: '50 caches with a million headers',
    caches: 50,
    format: 'astats',
    answer: () => astats('', 'A: b\r\n'.repeat(1_000_000)),
    notice: /headers exceeded 16384 bytes/,
  },
  {
    name: 'one cache with 100,000 interfaces',
    caches: 1,
    format: 'stats_over_http',
    answer: (version) =>
      answerWith(
        `{"global":{"plugin.system_stats.loadavg.one":"14418",${members(100_000, (index) => `"plugin.system_stats.net.eth${index}.tx_bytes":"${version}"`)}}}`,
      ),
    notice: /too large: more than 2048 interfaces/,
  },
  {
    name: '20 caches with 300,000 statistics',
    caches: 20,
    format: 'astats',
    answer: counters(300_000),
    notice: /too large: more than 200000 values/,
  },
  {
    // Just below the limit, so that their answers are read to the end.
    name: '20 caches with 190,000 statistics',
    caches: 20,
    format: 'astats',
    answer: counters(190_000),
    notice: /too many statistics; only the first/,
  },
];

const VERSIONS = 3;

/** Serves one cache that cycles through the responses. Returns its port on 127.0.0.1. */
async function costlyCache(t: TestContext, answers: readonly Buffer[]): Promise<number> {
  let sent = 0;
  const { port } = await tcpServer(t, (socket) =>
    onRequest(socket, () => socket.write(answers[sent++ % VERSIONS] ?? '')),
  );
  return port;
}

/** Serves all caches of a kind. Returns their ports on 127.0.0.1. */
export function costlyCaches(t: TestContext, kind: CostlyKind): Promise<number[]> {
  const answers = Array.from({ length: VERSIONS }, (_, version) => kind.answer(version + 1));
  return Promise.all(Array.from({ length: kind.caches }, () => costlyCache(t, answers)));
}

/**
 * Opens connections that request the full statistics and read only the first chunk.
 * @returns the response headers, appended as they arrive
 */
export function clientsThatDoNotRead(t: TestContext, port: number, count: number): readonly string[] {
  const heads: string[] = [];
  const paths = ['/publish/CacheStats?hc=0', '/publish/CacheStatsNew?hc=0', '/publish/CacheStats?hc=29'];
  for (let number = 0; number < count; number++) {
    const socket = connect({ host: '127.0.0.1', port }).on('error', () => {});
    socket.write(`GET ${paths[number % paths.length]} HTTP/1.1\r\nHost: monitor\r\n\r\n`);
    socket.once('data', (piece) => {
      socket.pause();
      heads.push(piece.toString('latin1').split('\r\n\r\n')[0] ?? '');
    });
    t.after(() => void socket.destroy());
  }
  return heads;
}
