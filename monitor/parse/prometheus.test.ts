import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { MAX_STRING_BYTES, MAX_VALUES } from './limits.ts';
import { prometheus } from './prometheus.ts';
import { interfacesOf, reasonFor, sampleOf, statsOf } from './testing/payloads.ts';

const PAGE = `node_load1 0.3
node_network_receive_bytes_total{device="eth0"} 1000
node_network_transmit_bytes_total{device="eth0"} 1.2345e+10
`;

const read = (lines: string) => sampleOf(prometheus, lines + PAGE);
const payload = (body: string) => ({ cache: cacheName('edge-1'), body: Buffer.from(body), contentType: '' });
const repeated = (count: number, line: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => `${line(index)}\n`).join('');

describe('the format prometheus', () => {
  it('reads load and live interface counters', () => {
    const sample = read('node_load5 2\nnode_load15 3 1700000000000\n');
    assert.deepEqual(sample.loadAverages, [0.3, 2, 3]);
    assert.deepEqual(interfacesOf(sample), {
      eth0: { speedMbps: -1, bytesIn: 1000n, bytesOut: 12_345_000_000n },
    });
    assert.deepEqual([sample.isLive, sample.timestampMs, sample.notAvailable], [true, null, false]);
  });

  it('gives NaN for missing or invalid optional loads', () => {
    assert.deepEqual(read('node_load5 +Inf\n').loadAverages, [0.3, Number.NaN, Number.NaN]);
  });

  it('converts the speed to Mbit/s, and takes an invalid one as unknown', () => {
    const speeds = { '1.25e+09': 10_000, 0: 0, '-125000': -1, NaN: -1, '+Inf': -1, '1e300': -1 };
    for (const [text, speedMbps] of Object.entries(speeds)) {
      const { interfaces } = read(`node_network_speed_bytes{device="eth0"} ${text}\n`);
      assert.equal(interfaces.get('eth0')?.speedMbps, speedMbps, text);
    }
  });

  it('leaves out a device that lacks a valid counter', () => {
    for (const value of ['NaN', '-1', '1.8446744073709552e+19']) {
      const { interfaces } = read(`node_network_speed_bytes{device="lo"} 0
node_network_receive_bytes_total{device="eth1"} 1
node_network_transmit_bytes_total{device="eth1"} ${value}
node_scrape_collector_success{collector="netclass"} 0
`);
      assert.deepEqual([...interfaces.keys()], ['eth0']);
    }
  });

  it('names the collector if load or interfaces are missing', () => {
    for (const body of ['', PAGE.replace('0.3', 'NaN')])
      assert.match(reasonFor(prometheus, body), /^cache 'edge-1' reports no valid node_load1; .* loadavg/);
    assert.match(reasonFor(prometheus, 'node_load1 1\n'), /reports no device with .* netdev collector$/);
  });

  it('reads valid text with any Content-Type, a byte order mark, or CRLF', () => {
    const expected = statsOf(read(''));
    for (const type of ['text/plain; version=0.0.4', 'application/openmetrics-text', 'text/html'])
      assert.deepEqual(statsOf(sampleOf(prometheus, `${PAGE}# EOF\n`, type)), expected);
    assert.deepEqual(statsOf(sampleOf(prometheus, `\ufeff${PAGE.replaceAll('\n', '\r\n')}`)), expected);
  });

  it('gives a health poll the same result as a stat poll, without statistics', () => {
    for (const body of [
      PAGE,
      `${PAGE}a{b="1",b="2"} 1\n`,
      `${PAGE}a x\n`,
      `${PAGE}# TYPE node_load1 gauge\n`,
    ]) {
      const health = prometheus.parse({ ...payload(body), isHealthPoll: true });
      const stat = prometheus.parse(payload(body));
      assert.deepEqual(
        health,
        stat.kind === 'error' ? stat : { ...stat, sample: { ...stat.sample, stats: new Map() } },
      );
    }
  });
});

describe('a malformed Prometheus line', () => {
  const causes: Readonly<Record<string, string>> = {
    '<html>': 'invalid metric name',
    'a{1="x"} 1': 'invalid label name',
    'a{b=é} 1': 'a label value must be in double quotes',
    'a{b="x} 1': 'a label value has no closing quote',
    'a{b="x" c="y"} 1': "expected ',' or '}' after a label",
    'a 1,5': 'the value is not a number',
    'a 1 1.5': 'only an integer timestamp may follow the value',
  };
  for (const [line, cause] of Object.entries(causes)) {
    it(`is skipped, and reported only if a needed series is missing: ${line}`, () => {
      assert.deepEqual(statsOf(read(`${line}\n`)), statsOf(read('')));
      const reason = reasonFor(prometheus, `node_load1 1\n${line}\n`, 'text/plain; version=0.0.4');
      assert.ok(reason.includes(`; invalid Prometheus text in line 2: ${cause}: '${line}'; check`), reason);
    });
  }

  for (const lines of [
    '# TYPE a gauge\n# TYPE a counter\na 1',
    '# HELP a x\na 1\n# HELP a C:\\temp\n# TYPE a gauge',
    '# TYPE a summary\na{quantile="high"} 1',
    '{"a.b", "c.d"="e"} 2\na 1',
    'a 1 ',
    'a 1 1700000000000\t',
    'a{path="D:\\media"} 1',
  ]) {
    it(`loses no value if a Prometheus server accepts it: ${JSON.stringify(lines)}`, () =>
      assert.equal(read(`${lines}\n`).stats.get('a'), 1));
  }

  it('gives no value without its line break', () => {
    assert.deepEqual(statsOf(sampleOf(prometheus, `${PAGE}a 1`)), statsOf(read('')));
  });

  it('is quoted briefly, without control characters', () => {
    assert.match(reasonFor(prometheus, `\x00\x1b${'x'.repeat(9999)}\n`), /: '\?\?x{198}…'; check/);
  });

  it('is the last one if the body is truncated', () => {
    assert.match(reasonFor(prometheus, PAGE.slice(0, -2)), /line 3: no line break at the end/);
  });

  it('is reported with the Content-Type, if that is not text/plain', () => {
    for (const type of ['text/html', 'application/vnd.google.protobuf'])
      assert.ok(reasonFor(prometheus, '<\n', type).includes(`; the Content-Type is ${type}, not text/plain`));
  });
});

describe('the statistics of the format prometheus', () => {
  it('are all series, with sorted labels and without empty ones', () => {
    const stats = statsOf(
      read(`# TYPE t histogram
t_bucket{le="+Inf", code = "2xx",} 7
t_sum{} 0.5
job:up{path="C:\\\\ \\"é\\"",error=""} 1
twice{a="1",b="2"} 1
twice{b="2",a="1"} 2
__proto__ -4
`),
    );
    assert.deepEqual(Object.entries(stats).slice(0, 6), [
      ['t_bucket{code="2xx",le="+Inf"}', 7],
      ['t_sum', 0.5],
      ['job:up{path="C:\\\\ \\"é\\""}', 1],
      ['twice{a="1",b="2"}', 1],
      ['__proto__', -4],
      ['node_load1', 0.3],
    ]);
  });

  it('are strings if they are not finite', () => {
    const { stats } = read('a nan\nb inf\nc -Inf\n');
    assert.deepEqual([stats.get('a'), stats.get('b'), stats.get('c')], ['NaN', '+Inf', '-Inf']);
  });

  const disks = 'free{dev="a",mount="/"} 1\nfree{dev="a",mount="/é.x"} 2\none{a="b"} 3\nup 4\nup{a="b"} 5\n';
  const selected: readonly (readonly [name: string, value: number | undefined])[] = [
    ['free{dev="a",mount="/"}', 1],
    [' free { mount = "/é.x", dev="a", } ', 2],
    ['free{mount="/"}', 1],
    ['free{mount="/",error=""}', 1],
    ['one', 3],
    ['one{ a="b"}', 3],
    ['up{}', 4],
    ['free{dev="a"}', undefined],
    ['free{mount="/",other="x"}', undefined],
    ['free{ount="/"}', undefined],
    ['free{mount=~"/"}', undefined],
    ['up.x', undefined],
  ];
  for (const [name, value] of selected)
    it(`give ${value} for ${name}`, () => assert.equal(read(disks).stats.get(name), value));
});

describe('a large Prometheus page', () => {
  it('is read in steps, and has all its series', () => {
    const body = repeated(12_000, (index) => `series{number="é${index}"} ${index}`) + PAGE;
    assert.ok([...prometheus.read(payload(body))].length > 3);
    const stats = statsOf(sampleOf(prometheus, body));
    assert.equal(Object.keys(stats).length, 12_003);
    assert.equal(stats['series{number="é11999"}'], 11_999);
  });

  it('has its label values truncated', () => {
    assert.equal(
      Object.keys(statsOf(read(`a{b="${'x'.repeat(5000)}"} 1\n`)))[0],
      `a{b="${'x'.repeat(1024)}"}`,
    );
  });

  it('is refused if it exceeds a limit', () => {
    const devices = (count: number) =>
      repeated(count, (index) => `node_network_speed_bytes{device="v${index}"} 1`);
    assert.equal(read(devices(2047)).interfaces.size, 1);
    assert.match(reasonFor(prometheus, devices(2049)), /too large: more than 2048 interfaces$/);
    assert.match(reasonFor(prometheus, '\n'.repeat(MAX_VALUES + 1)), /too large: more than 200000 lines$/);
    for (const length of [MAX_STRING_BYTES + 1, 3 * MAX_STRING_BYTES])
      assert.match(
        reasonFor(prometheus, `${PAGE}${'#'.repeat(length)}\n`),
        /too large: line 4 is longer than/,
      );
  });
});
