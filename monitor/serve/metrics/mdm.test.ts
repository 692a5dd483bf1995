import assert from 'node:assert/strict';
import { createServer } from 'node:net';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { testFolder } from '../../../common/testing/folders.ts';
import { until } from '../../../common/testing/waiting.ts';
import { MdmSender, mdmLines } from './mdm.ts';
import type { CollectedMetric, MetricValue } from './text.ts';

const metric = (name: string, type: string, ...values: MetricValue[]): CollectedMetric => ({
  name,
  type,
  help: '',
  values,
});

const origin = { account: 'cdn', namespace: 'TM', monitor: 'tm-01', nowMs: 0 };

const linesOf = (metrics: CollectedMetric[], sent = new Map<string, number>()): string[] => [
  ...mdmLines(metrics, origin, sent, new Map()),
];

describe('the lines for mdm', () => {
  it('have the format that ARO-RP sends', () => {
    const gauge = metric('tm_cachegroup_caches', 'gauge', { labels: { cachegroup: 'a "b"' }, value: 42 });
    assert.deepEqual(linesOf([gauge]), [
      String.raw`{"Metric":"tm_cachegroup_caches","Account":"cdn","Namespace":"TM","Dims":{"monitor":"tm-01","cachegroup":"a \"b\""},"TS":"1970-01-01T00:00:00.000"}:42|g` +
        '\n',
    ]);
  });

  const cases: [name: string, value: number, sent: string | undefined][] = [
    ['tm_peer_age_seconds', 1, '1.000000|f'],
    ['tm_peer_age_seconds', 0.25, '0.250000|f'],
    ['tm_cachegroup_measured_ratio', 0.5, '0.500000|f'],
    ['tm_cache_load_average', 3, '3.000000|f'],
    ['tm_cache_bandwidth_kbps', 1000.6, '1001|g'],
    ['tm_ready', 0, '0|g'],
    ['tm_ready', -1, '-1|g'],
    ['tm_ready', Number.NaN, undefined],
    ['tm_ready', Number.POSITIVE_INFINITY, undefined],
  ];
  for (const [name, value, sent] of cases) {
    it(`contain ${sent ?? 'nothing'} for ${name} ${value}`, () => {
      const [line] = linesOf([metric(name, 'gauge', { labels: {}, value })]);
      assert.equal(line?.trimEnd().split('}:')[1], sent);
    });
  }

  it('have the increase of counters, and no buckets', () => {
    const at = (total: number): CollectedMetric[] => [
      metric('tm_errors_total', 'counter', { labels: {}, value: total }),
      metric(
        'tm_poll_duration_seconds',
        'histogram',
        { labels: { le: 1 }, value: total, suffix: '_bucket' },
        { labels: {}, value: total / 4, suffix: '_sum' },
        { labels: {}, value: total, suffix: '_count' },
      ),
    ];
    let sent = new Map<string, number>();
    const next = (total: number): string[] => {
      const now = new Map<string, number>();
      const lines = [...mdmLines(at(total), origin, sent, now)];
      sent = now;
      return lines.map((line) => line.replace(/^{"Metric":"(\w+)".*}:/, '$1 ').trimEnd());
    };
    const named = (errors: string, sum: string): string[] => [
      `tm_errors_total ${errors}`,
      `tm_poll_duration_seconds_sum ${sum}`,
      `tm_poll_duration_seconds_count ${errors}`,
    ];
    assert.deepEqual(next(5), named('5|g', '1.250000|f'));
    assert.deepEqual(next(7), named('2|g', '0.500000|f'));
    assert.deepEqual(next(7), []);
    assert.deepEqual(next(8), named('1|g', '0.250000|f'));
  });
});

interface Mdm {
  readonly path: string;
  /** Complete lines, by connection. */
  readonly received: string[][];
  listen(): Promise<void>;
}

/** mdm listens on a stream socket. The first `broken` connections end after their first data. */
function mdmOf(t: TestContext, broken = 0): Mdm {
  const folder = testFolder(t);
  const path = join(folder, 'mdm_statsd.socket');
  const received: string[][] = [];
  let connections = 0;
  const server = createServer((socket) => {
    const isBroken = connections++ < broken;
    let text = '';
    socket.on('data', (chunk) => {
      text += chunk.toString();
      if (isBroken) socket.destroy();
    });
    socket.on('close', () => received.push(text.split('\n').slice(0, -1)));
  });
  t.after(() => server.close());
  return { path, received, listen: () => new Promise((resolve) => server.listen(path, resolve)) };
}

function senderOf(t: TestContext, collect: () => CollectedMetric[]) {
  const lines: string[] = [];
  const line =
    (level: string) =>
    (message: string): void => {
      lines.push(`${level}: ${message}`);
    };
  const log = { error: line('error'), warning: line('warning'), info: line('info'), debug: line('debug') };
  const sender = new MdmSender({ collect: async () => collect(), monitor: () => 'tm-01', log });
  t.after(() => sender.stop());
  const sendTo = (path: string | null): void =>
    sender.apply({
      statsdMdmSocket: path,
      statsdMdmAccount: '*',
      statsdMdmNamespace: '*',
      statsdIntervalMs: 10,
    });
  return { sendTo, lines };
}

describe('mdm', { concurrency: true }, () => {
  it('gets all metrics each time', async (t) => {
    const mdm = mdmOf(t);
    await mdm.listen();
    const labels = Array.from({ length: 5000 }, (_, i) => ({ cache: `edge-${i}` }));
    const values = labels.map((of) => ({ labels: of, value: 1 }));
    const { sendTo, lines } = senderOf(t, () => [metric('tm_cache_available', 'gauge', ...values)]);
    sendTo(mdm.path);
    await until('two rounds', () => mdm.received.length >= 2);
    for (const round of mdm.received) {
      assert.equal(round.length, 5000);
      assert.match(round.at(-1) ?? '', /^{"Metric":"tm_cache_available",.*"cache":"edge-4999"}.*}:1\|g$/);
    }
    assert.deepEqual(lines, []);
  });

  it('that stops reading in the middle does not get the same increase again', async (t) => {
    const mdm = mdmOf(t, 2);
    await mdm.listen();
    // More than a socket holds.
    const values = Array.from({ length: 50_000 }, (_, i) => ({ labels: { cache: `edge-${i}` }, value: 1 }));
    const { sendTo, lines } = senderOf(t, () => [
      metric('tm_errors_total', 'counter', { labels: {}, value: 5 }),
      metric('tm_cache_available', 'gauge', ...values),
    ]);
    sendTo(mdm.path);
    await until('it has read everything twice', () => mdm.received.length >= 4);
    assert.match(lines[0] ?? '', /^error: cannot send metrics to mdm/);
    const increases = mdm.received.flat().filter((line) => line.includes('tm_errors_total'));
    assert.equal(increases.length, 1);
    assert.match(increases[0] ?? '', /}:5\|g$/);
  });

  it('that is missing is logged once, and gets what was counted meanwhile when it listens', async (t) => {
    const mdm = mdmOf(t);
    let collected = 0;
    const { sendTo, lines } = senderOf(t, () => {
      collected++;
      return [metric('tm_errors_total', 'counter', { labels: {}, value: Math.min(collected, 5) })];
    });
    sendTo(mdm.path);
    await until('several attempts', () => collected > 5);
    assert.equal(lines.length, 1);
    assert.match(lines[0] ?? '', /^error: cannot send metrics to mdm at .*ENOENT.*statsd_mdm_socket$/);
    await mdm.listen();
    await until('it gets them', () => mdm.received.flat().length > 0);
    assert.match(mdm.received.flat()[0] ?? '', /}:5\|g$/);
    await until('that is logged', () => lines.length === 2);
    assert.match(lines[1] ?? '', /^info: metrics are sent to mdm at .* again$/);
  });
});
