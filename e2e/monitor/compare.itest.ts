import assert from 'node:assert/strict';
import { type ChildProcess, spawn } from 'node:child_process';
import type { ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import { programFile } from '../../common/testing/programs.ts';
import { until } from '../../common/testing/waiting.ts';
import { ask } from '../../monitor/testing/asking.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { freePort, httpServer } from '../../monitor/testing/servers.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';

/** The comparison program, run as a user would. */
class Comparison {
  output = '';
  readonly ended: Promise<number | null>;
  readonly #child: ChildProcess;

  constructor(t: TestContext, ...args: readonly string[]) {
    const program = programFile('monitor/compare');
    this.#child = spawn(process.execPath, [program, ...args], { stdio: ['ignore', 'pipe', 'pipe'] });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (chunk: Buffer) => {
        this.output += chunk.toString();
      });
    }
    this.ended = new Promise((resolve) => this.#child.once('close', (code) => resolve(code)));
    t.after(async () => {
      this.#child.kill('SIGKILL');
      await this.ended;
    });
  }

  async interrupt(): Promise<number | null> {
    this.#child.kill('SIGINT');
    return this.ended;
  }
}

/** A monitor whose only cache has the verdict that the test sets. */
async function monitor(t: TestContext) {
  const monitor = { isAvailable: true, status: 200 };
  const { port } = await httpServer(t, (_request, response: ServerResponse) => {
    const { isAvailable, status } = monitor;
    const cache = { isAvailable, ipv4Available: isAvailable, ipv6Available: false, status: 'test' };
    response.writeHead(status);
    response.end(
      status === 200 ? JSON.stringify({ caches: { 'edge-1': cache }, deliveryServices: {} }) : 'not now',
    );
  });
  return { monitor, url: `http://127.0.0.1:${port}` };
}

describe('node monitor/compare.ts', { concurrency: 2 }, () => {
  it('finds that two monitors of one CDN agree', async (t) => {
    const cdn = await SimulatedCdn.start({
      world: { edges: 6, cachegroups: 2, intervals: { health: 300, trafficOps: 500 } },
    });
    t.after(() => cdn.close());
    const folders = await Promise.all([MonitorFolder.create(t, cdn), MonitorFolder.create(t, cdn)]);
    const [ours, theirs] = folders.map(({ port }) => `http://127.0.0.1:${port}`);
    for (const folder of folders) await folder.untilOpen(folder.start(t));
    const port = await freePort();
    const comparison = new Comparison(
      t,
      ...['--ours', `${ours}`, '--theirs', `${theirs}`, '--interval', '100', '--metrics-port', `${port}`],
      // One monitor may lag by seconds on a busy host.
      ...['--tolerance', '60000'],
    );
    const agreed = async (): Promise<number> => {
      const { text } = await ask({ port, path: '/metrics' });
      return Number(/^tm_compare_samples_total\{result="agreed"\} (\d+)/m.exec(text)?.[1]);
    };
    await until('samples are taken', () => comparison.output.includes('comparing every 100 ms'));
    await until('samples agree', async () => (await agreed()) > 0);
    // The cache fails for both monitors, but not at the same moment.
    const [cache] = cdn.world.caches;
    assert.ok(cache);
    await cdn.farm.update(cache.name, { behaviour: { kind: 'reset' } });
    for (const folder of folders)
      await until('it is down', async () => (await folder.states())[cache.name]?.isAvailable === false);
    const before = await agreed();
    // Two more: one sample may have begun before both monitors reported it.
    await until('samples agree again', async () => (await agreed()) > before + 1);
    assert.equal(await comparison.interrupt(), 0, comparison.output);
    assert.match(comparison.output, /^AGREED: tolerance 60\.0 s$/m);
  });

  it('reports where two monitors disagree, also in metrics', async (t) => {
    const ours = await monitor(t);
    const theirs = await monitor(t);
    const port = await freePort();
    const comparison = new Comparison(
      t,
      ...['--ours', ours.url, '--theirs', theirs.url, '--interval', '50', '--tolerance', '200'],
      ...['--metrics-port', `${port}`],
    );
    const metric = async (line: RegExp): Promise<boolean> =>
      line.test((await ask({ port, path: '/metrics' })).text);
    await until('metrics are served', () => comparison.output.includes('metrics at port'));
    await until('samples agree', () => metric(/^tm_compare_samples_total{result="agreed"} [1-9]/m));
    theirs.monitor.isAvailable = false;
    await until('the disagreement is printed', () =>
      comparison.output.includes('DISAGREE cache edge-1 isAvailable since '),
    );
    assert.ok(await metric(/^tm_compare_open_disagreements{kind="cache"} 1$/m));
    theirs.monitor.isAvailable = true;
    await until('its end is printed', () =>
      comparison.output.includes('OVER     cache edge-1 isAvailable, after'),
    );
    assert.ok(await metric(/^tm_compare_disagreements_total{kind="cache",length="long"} 1$/m));

    theirs.monitor.status = 503;
    await until('the failing monitor is reported', () =>
      comparison.output.includes('NOT COMPARED theirs does not answer: status 503: not now'),
    );
    assert.ok(await metric(/^tm_compare_side_up{side="theirs"} 0$/m));
    assert.equal(await comparison.interrupt(), 1, comparison.output);
    assert.match(comparison.output, /^cache isAvailable +0 +1 /m);
    assert.match(comparison.output, /^DISAGREED: tolerance 0\.2 s$/m);
  });

  it('exits with 2 when a monitor never answers', async (t) => {
    const ours = await monitor(t);
    const closedPort = await freePort();
    const comparison = new Comparison(
      t,
      ...[
        '--ours',
        ours.url,
        '--theirs',
        `http://127.0.0.1:${closedPort}`,
        '--interval',
        '50',
        '--seconds',
        '1',
      ],
    );
    assert.equal(await comparison.ended, 2);
    assert.match(comparison.output, /theirs does not answer: .*ECONNREFUSED/);
  });

  it('exits with 2 and prints its usage for wrong arguments', async (t) => {
    const comparison = new Comparison(t, '--ours', 'http://127.0.0.1:1');
    assert.equal(await comparison.ended, 2);
    assert.match(comparison.output, /^the argument --theirs is required[\s\S]*--tolerance MS/);
  });
});
