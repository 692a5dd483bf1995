/** Whole monitors with `--cdn`, and caches on loopback that are checked for life. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import fs from 'node:fs';
import { createServer } from 'node:http';
import os from 'node:os';
import path from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { withCaches } from '../../common/snapshot/cdn-file/testing/examples.ts';
import { until } from '../../common/testing/waiting.ts';
import { ask } from '../../monitor/testing/asking.ts';
import { MonitorChild } from '../../monitor/testing/monitor-child.ts';
import { projectRoot, readProjectFile } from '../../scripts/project-files.ts';
import { freePort, portOf } from '../../sim/listening.ts';
import { hasOpenssl, SiteAuthority, writeSiteCertificate } from '../../sim/sites/certificates.ts';
import { codeIn } from '../documents/markdown.ts';
import { commandsOf } from '../documents/runners.ts';
import { startCommand } from '../documents/shell.ts';

const LIMIT_MS = 180_000;

function folderFor(t: TestContext): (name: string, text: string) => string {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tm-cdn-file-'));
  t.after(() => fs.rmSync(folder, { recursive: true, force: true, maxRetries: 10 }));
  return (name, text) => {
    fs.writeFileSync(path.join(folder, name), text);
    return path.join(folder, name);
  };
}

/** Returns a CDN of three caches on one server. `edge-3` is broken, and `edge-1` also has a dead IPv6 address. */
async function cdnFor(t: TestContext): Promise<string> {
  const server = createServer(({ headers }, response) =>
    response.writeHead(headers.host?.startsWith('broken') ? 500 : 204).end(),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  t.after(() => server.close().closeAllConnections());
  const port = portOf(server);
  return `name: my-cdn
profiles:
  default: { health.service.url: "http://\${hostname}/", health.connection.timeout: 30000 }
parameters: { health.polling.interval: 300, peers.polling.interval: 300 }
cachegroups:
  london:
    latitude: 51.5
    longitude: -0.1
    caches:
      edge-1: { ip: 127.0.0.1, ip6: "::1", port: ${port} }
  paris:
    latitude: 48.9
    longitude: 2.4
    caches:
      edge-2: { ip: 127.0.0.1, port: ${port} }
      edge-3: { ip: 127.0.0.1, port: ${port}, fqdn: broken }
`;
}

const get = (port: number, route: string) =>
  ask({ port, path: route }).catch(() => ({ status: 0, text: '' }));

async function untilCodes(port: number, wanted: Readonly<Record<string, number>>): Promise<void> {
  for (const [name, code] of Object.entries(wanted))
    await until(
      `${name} to be ${code}`,
      async () => (await get(port, `/api/cache-health/${name}`)).status === code,
      LIMIT_MS,
    );
}

async function timeline(port: number): Promise<string[]> {
  const { changes } = JSON.parse((await get(port, '/api/changes?only=all')).text);
  return changes.flatMap((one: Record<string, string>) =>
    one['subject'] === 'snapshot' ? `${one['kind']}: ${one['reason']}` : [],
  );
}

async function run(t: TestContext, ...args: string[]): Promise<[code: number | null, output: string]> {
  const child = new MonitorChild(t, args);
  return [(await child.ended).code, child.stdout + child.stderr];
}

const drained = (cdn: string): string => cdn.replace('edge-2: {', '$& status: ADMIN_DOWN,');

const exampleIn = (page: string): string =>
  codeIn(page, readProjectFile(page)).fences.find(({ text }) => text.startsWith('name: '))?.text ?? '';

/** Serves a node_exporter's payload and a health location at an address. */
async function serveCache(t: TestContext, ip: string, port: number, load: () => number): Promise<void> {
  const counters = ['receive', 'transmit'].map((way) => `node_network_${way}_bytes_total{device="eth0"} 1\n`);
  const server = createServer((_, response) => response.end(`node_load1 ${load()}\n${counters.join('')}`));
  await once(server.listen(port, ip), 'listening');
  t.after(() => server.close().closeAllConnections());
}

describe('a monitor with a CDN file', () => {
  it("starts with the README's file and command, and prints its address", async (t) => {
    // A port that nothing uses keeps the polls away from this machine's own servers.
    const text = exampleIn('README.md')
      .replaceAll('192.0.2.', '127.68.3.')
      .replace(/(?<=\{hostname\})(:9100)?/g, `:${await freePort()}`);
    const file = folderFor(t)('cdn.yaml', text);
    const command = commandsOf('e2e/monitor/cdn-file.itest.ts')[0]
      ?.text.replace('cdn.yaml', file)
      .replace('~', path.dirname(file));
    const shell = { folder: path.dirname(file), environment: { npm_config_update_notifier: 'false' } };
    const npm = startCommand(
      'npm',
      `${command?.replace('npm', `npm --prefix "${projectRoot}"`)} --listen 127.0.0.1:0`,
      shell,
    );
    t.after(() => process.kill(-npm.pid, 'SIGKILL'));
    const address = () => /the web UI is at (\S+)/.exec(npm.logTail)?.[1];
    await until('the address of the web UI', () => address() !== undefined || !npm.running, LIMIT_MS);
    const port = Number(new URL(address() ?? assert.fail(npm.logTail)).port);
    assert.match((await get(port, '/')).text, /<title>/);
    await until('readiness', async () => (await get(port, '/readyz')).status === 200, LIMIT_MS);
    await untilCodes(port, { 'edge-9': 404, 'edge-1': 503 });
    assert.doesNotMatch(npm.logTail, /Traffic Ops|backup|loses the history/);
  });

  it("takes an overloaded cache down with the README's file, and keeps both up if both are", async (t) => {
    const [cachePort, port] = [await freePort(), await freePort()];
    const loads = [1, 1];
    for (const index of loads.keys())
      await serveCache(t, `127.68.3.1${index}`, cachePort, () => loads[index] ?? 0);
    const cdn = exampleIn('README.md')
      .replaceAll('192.0.2.', '127.68.3.')
      .replace(/(?<=\{hostname\})(:9100)?/g, `:${cachePort}`)
      .replace('health.threshold.loadavg', 'health.connection.timeout: 30s\n    $&');
    const file = folderFor(t)('cdn.yaml', `${cdn}\nparameters: { health.polling.interval: 300 }`);
    new MonitorChild(t, ['--cdn', file, '--listen', `127.0.0.1:${port}`]);
    await untilCodes(port, { 'edge-1': 200, 'edge-2': 200, 'edge-3': 503 });
    loads[0] = 30;
    await untilCodes(port, { 'edge-1': 503, 'edge-2': 200 });
    assert.match((await get(port, '/publish/CrStates')).text, /REPORTED - loadavg too high/);
    loads[1] = 30;
    await untilCodes(port, { 'edge-1': 200, 'edge-2': 200 });
  });

  it('serves verdicts and targets, and follows edits', async (t) => {
    const [write, cdn, port] = [folderFor(t), await cdnFor(t), await freePort()];
    const file = write('cdn.yaml', cdn);
    const monitor = new MonitorChild(t, ['--cdn', file, '--listen', `127.0.0.1:${port}`]);
    await untilCodes(port, {
      ...{ 'edge-1': 200, 'EDGE-2': 200, 'edge-3': 503, 'edge-4': 404, '127.0.0.2': 404, '%zz': 404 },
      ...{ 'edge-1?family=IPv4': 200, 'edge-1?family=ipv6': 503, 'edge-2?family=ipv6': 503 },
      ...{ '127.0.0.1': 200, '0:0::1': 503, '%5B::1%5D?family=ipv4': 200 },
      ...{ '': 400, 'edge-1?family=ipv5': 400, 'edge-1?famly=ipv6': 400 },
      ...{ 'edge-1?expect=down': 503, 'edge-3?expect=DOWN': 200, 'edge-4?expect=down': 200 },
      ...{ 'edge-1?expect=up': 200, 'edge-1?family=ipv6&expect=down': 200, 'edge-1?expect=no': 400 },
    });
    assert.match(
      monitor.stdout + monitor.stderr,
      /a restart loses the history; to keep it, add --data FOLDER/,
    );
    const targets = async (query: string): Promise<string[]> =>
      JSON.parse((await get(port, `/api/targets?${query}`)).text).map(
        (one: { targets: string[]; labels: Record<string, string> }) =>
          `${one.labels['cache']} ${one.targets}`,
      );
    assert.deepEqual(await targets('state=available&cachegroup=Paris&port=9100'), ['edge-2 127.0.0.1:9100']);
    assert.deepEqual(await targets('state=down'), [`edge-3 127.0.0.1:${/port: (\d+)/.exec(cdn)?.[1]}`]);
    assert.deepEqual(await targets('cachegroup=rome'), []);
    for (const query of ['state=up', 'port=0', 'cachegroups=paris'])
      assert.equal((await get(port, `/api/targets?${query}`)).status, 400);
    assert.equal(JSON.parse((await get(port, '/api/overview')).text).capacityKbps, 0);
    const { loadAverage, kbps } = JSON.parse((await get(port, '/api/cache?name=edge-2')).text);
    assert.deepEqual([loadAverage, kbps], [null, null]);
    const [, details] = await run(t, 'status', 'edge-2', '--url', `127.0.0.1:${port}`, '--timeout', '120');
    assert.match(details, /^Service URL: +answered in .*answered +up +[\d,]+ +- +-$/ms);
    const firstFailure = /^WARNING.*edge-3 down since the first poll: .*bad HTTP status: 500/m;
    await until('the warning', () => firstFailure.test(monitor.stdout), LIMIT_MS);
    assert.deepEqual((await get(port, '/metrics')).text.match(/^tm_down_cache.*/gm), [
      'tm_down_cache{cache="edge-3",cachegroup="paris"} 1',
    ]);

    fs.renameSync(file, `${file}.old`);
    write('cdn.yaml', drained(cdn));
    await untilCodes(port, { 'edge-2': 503 });
    write('cdn.yaml', cdn.slice(0, -10));
    await until(
      'the refusal',
      () => /cdn\.yaml: line 16: .*the last good version stays/.test(monitor.stdout),
      LIMIT_MS,
    );
    monitor.signal('SIGHUP');
    await until('the reload', () => monitor.stdout.includes('reloaded'), LIMIT_MS);
    await untilCodes(port, { 'edge-1': 200, 'edge-2': 503 });
    const [, status] = await run(t, 'status', '--url', `http://127.0.0.1:${port}`, '--timeout', '120');
    assert.match(status, /cdn\.yaml: line 16: /);
    fs.renameSync(`${file}.old`, file);
    await untilCodes(port, { 'edge-2': 200 });
    const entries = await timeline(port);
    assert.deepEqual(
      entries.filter((entry) => entry.startsWith('applied')),
      [
        'applied: status: ADMIN_DOWN → REPORTED for cache edge-2',
        'applied: status: REPORTED → ADMIN_DOWN for cache edge-2',
      ],
    );
    assert.match(entries.join('\n'), /^refused: .*line 16: /m);
    assert.doesNotMatch([monitor.stdout, monitor.stderr, status, ...entries].join(), /Traffic Ops/);
    assert.deepEqual(fs.readdirSync(path.dirname(file)), ['cdn.yaml']);
  });

  for (const kind of ['peers', 'groups', 'sites'] as const)
    it(`works with other monitors as ${kind}`, { skip: kind === 'sites' && !hasOpenssl() }, async (t) => {
      const write = folderFor(t);
      const authority = kind === 'sites' ? new SiteAuthority() : null;
      const london = { name: 'london', port: await freePort(), sitePort: await freePort() };
      const paris = { name: 'paris', port: await freePort(), sitePort: await freePort() };
      let cdn = (await cdnFor(t)).replace('ip6: "::1", ', '');
      for (const { name, port, sitePort } of [london, paris]) {
        cdn = cdn.replace(
          `  ${name}:\n`,
          `$&    monitors: { tm-${name}: { ip: 127.0.0.1, port: ${port} } }\n`,
        );
        if (authority)
          cdn = cdn.replace(
            'parameters: {',
            `$& distributed_polling.site.${name}: "https://127.0.0.1:${sitePort}",`,
          );
      }
      const monitors = [london, paris].map(({ name, port, sitePort }) => {
        const file = write(`${name}.yaml`, cdn);
        const settings = {
          ...{ short_hostname_override: `tm-${name}`, distributed_polling: kind !== 'peers' },
          ...(authority && { site: name, site_listener: `127.0.0.1:${sitePort}` }),
          ...(authority && writeSiteCertificate(`${file}.tls`, authority.issue(name))),
        };
        const config = write(`${name}.cfg`, JSON.stringify(settings));
        return new MonitorChild(t, ['--cdn', file, '--config', config, '--listen', `127.0.0.1:${port}`]);
      });
      for (const { port } of [london, paris])
        await untilCodes(port, { 'edge-1': 200, 'edge-2': 200, 'edge-3': 503 });
      const [route, sign] =
        kind === 'peers'
          ? ['/publish/PeerStates', '"tm-paris":{"edge']
          : ['/api/cache?name=edge-2', '"isPolledHere":false'];
      await until(
        'the other monitor',
        async () => (await get(london.port, route)).text.includes(sign),
        LIMIT_MS,
      );
      if (kind !== 'peers') {
        // An edit of one copy drains the cache everywhere.
        write('london.yaml', drained(cdn));
        await untilCodes(paris.port, { 'edge-2': 503 });
        assert.match(
          (await timeline(paris.port)).join(),
          /applied: status: REPORTED → ADMIN_DOWN for cache edge-2/,
        );
      }
      if (kind === 'groups') {
        // A later file neither ends that drain nor removes a cache.
        write('paris.yaml', cdn.replace('edge-1:', 'edge-9:'));
        await untilCodes(paris.port, { 'edge-1': 404 });
        const warning = /^WARNING.*the CDN file differs from the copy on tm-paris/m;
        await until('the warning', () => warning.test(monitors[0]?.stdout ?? ''), LIMIT_MS);
        await untilCodes(london.port, { 'edge-1': 200, 'edge-2': 503 });
        const untilShown = (route: string, text: string) =>
          until(text, async () => (await get(london.port, route)).text.includes(text), LIMIT_MS);
        await untilShown('/api/overview', '"differingFiles":["tm-paris"]');
        await untilShown('/metrics', 'tm_snapshot_differing_files 1');
        monitors[0]?.signal('SIGKILL');
        await untilCodes(paris.port, { 'edge-2': 200 });
      }
      assert.doesNotMatch(monitors.map(({ stdout, stderr }) => stdout + stderr).join(), /Traffic Ops/);
    });

  it('keeps its history and the last good file in --data', async (t) => {
    const [write, cdn, port] = [folderFor(t), await cdnFor(t), await freePort()];
    const file = write('cdn.yaml', cdn);
    const args = ['--cdn', file, '--listen', `127.0.0.1:${port}`, '--data', `${file}.d/new`];
    assert.equal((await run(t, ...args, '--check'))[0], 0);
    assert.equal(fs.existsSync(`${file}.d`), false);
    const first = new MonitorChild(t, args);
    await untilCodes(port, { 'edge-2': 200 });
    write('cdn.yaml', drained(cdn));
    await untilCodes(port, { 'edge-2': 503 });
    first.signal('SIGINT');
    await first.ended;
    assert.doesNotMatch(first.stdout + first.stderr, /loses the history/);
    write('cdn.yaml', 'broken');
    new MonitorChild(t, args);
    await untilCodes(port, { 'edge-1': 200, 'edge-2': 503 });
    await until('the history', async () => (await timeline(port)).join().includes('→ ADMIN_DOWN'), LIMIT_MS);
    for (const more of [[], ['--check']])
      assert.match(
        (await run(t, ...args, `--data=${file}/below`, ...more))[1],
        /--data \S+ cannot be used: /,
      );
  });

  it('applies an edit of 20,000 caches', async (t) => {
    const [write, port] = [folderFor(t), await freePort()];
    const cdn = withCaches(20_000).replaceAll(' }', ', status: ONLINE }');
    new MonitorChild(t, [
      '--cdn',
      write('cdn.yaml', cdn),
      '--listen',
      `127.0.0.1:${port}`,
      '--config',
      write('quiet.cfg', '{"log_location_event":""}'),
    ]);
    await untilCodes(port, { 'edge-19999': 200 });
    write('cdn.yaml', cdn.replace(/ONLINE \}\n$/, 'OFFLINE }\n'));
    await untilCodes(port, { 'edge-19999': 503, '127.1.78.30': 200 });
    assert.equal(JSON.parse((await get(port, '/api/targets')).text).length, 20_000);
  });

  it('checks the file with --check, and does not start with a bad one', async (t) => {
    const [write, cdn] = [folderFor(t), await cdnFor(t)];
    const [good, bad] = [
      write('good.yaml', cdn.replace('edge-2: {', 'edge-2: { fqdn: second,')),
      write('bad.yaml', cdn.replace('fqdn', 'fdqn').replace('48.9', 'north')),
    ];
    const [code, output] = await run(t, '--cdn', good, '--check');
    assert.deepEqual(
      [code, /^check passed$/m.test(output), /Traffic Ops|rascal/.test(output)],
      [0, true, false],
      output,
    );
    const [polled, findings] = await run(t, '--cdn', good, '--check', '--poll');
    assert.deepEqual([polled, findings.match(/^error: \S+/gm)], [6, ['error: edge-3']], findings);
    const [refused, errors] = await run(t, '--cdn', bad, '--check', '--files-only');
    assert.deepEqual(
      [refused, errors.match(/(?<=^error: \S+bad\.yaml: )line \d+/gm)],
      [2, ['line 12', 'line 16']],
      errors,
    );
    const [failed, reason] = await run(t, '--cdn', bad, '--listen', '127.0.0.1:0');
    assert.deepEqual(
      [failed, /^Error starting service: \S+bad\.yaml: line 12: /.test(reason)],
      [1, true],
      reason,
    );
  });
});
