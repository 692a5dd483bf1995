import assert from 'node:assert/strict';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import * as fc from 'fast-check';
import { listedSites } from '../common/sites/listed-sites.ts';
import { translateCdnFile } from '../common/snapshot/cdn-file/translate.ts';
import { decodeMonitoring, MonitoringError } from '../common/snapshot/decode-monitoring.ts';
import { warningText } from '../common/snapshot/warning.ts';
import { randomRuns } from '../common/testing/full-run.ts';
import { PlantedSecrets } from '../common/testing/planted-secrets.ts';
import { until } from '../common/testing/waiting.ts';
import { monitoringDocument } from '../common/traffic-ops/testing/fixtures.ts';
import { check, smallCdn } from './commands/check/testing/checking.ts';
import { webAddress } from './config/addresses.ts';
import { readSettings } from './config/read-settings.ts';
import { createLogs } from './log/logs.ts';
import { parameterWarnings } from './planning/parameter-warnings.ts';
import { planTargets } from './poll/poll-targets.ts';
import { monitorConfigParts } from './serve/config-documents.ts';
import { everyAnswer } from './testing/every-answer.ts';
import { MonitorFolder } from './testing/monitor-child.ts';
import { httpServer } from './testing/servers.ts';
import { TrafficMonitor } from './traffic-monitor.ts';

const secrets = new PlantedSecrets();
/** The letter keeps a `%` before it from becoming an escape. */
const CORE = `x${secrets.plantPlain('password')}`;
const assertHidden = (text: string): void => assert.deepEqual(secrets.in(text), [], text);

const piece = fc.constantFrom(...'/?#\\@: ,*!&"\'[{ü', '%x', '123/', '${hostname}');
const symbols = fc.string({ unit: piece, maxLength: 3 });
const passwords = fc.tuple(symbols, symbols, symbols).map((parts) => parts.join(CORE));
const basic = (password: string): string => `Basic ${Buffer.from(`mon:${password}`).toString('base64')}`;

const schemes = fc.constantFrom('http://', 'HTTPS://', ' http://', 'http:/', 'http//', 'htp://', '//', '');
const hosts = fc.constantFrom('${hostname}', '${HOSTNAME}:81', '${hostname}:x');
const urls = fc
  .tuple(schemes, passwords, hosts)
  .map(([scheme, password, host]) => `${scheme}mon:${password}@${host}/x`);

/** Runs the check and then a monitor, and searches the output, every route and every log. */
async function assertNeverShown(folder: MonitorFolder, keys: object = {}): Promise<void> {
  const log = join(folder.path, 'log');
  const names = ['error', 'warning', 'info', 'debug', 'event', 'access'];
  const locations = Object.fromEntries(names.map((name) => [`log_location_${name}`, log]));
  folder.write({ monitor: { ...locations, ...keys, stat_polling: true } });
  const output = (await check(folder, ['--poll', '--all'])).lines.join('\n');
  assert.match(output, /would be down: .* url http:\/\/127\./);
  assertHidden(output);

  const settings = await readSettings(folder);
  const logs = createLogs(settings.monitor.logs, { onDropped: () => assert.fail('log lines were lost') });
  const identity = { version: '1', gitRevision: '', buildTimestamp: '', program: 'test', directory: '/' };
  const monitor = new TrafficMonitor(settings, { ...identity, startedMs: Date.now() }, logs);
  try {
    await monitor.start();
    await until('CrStates is served', async () => (await folder.statusOf('/publish/CrStates')) === 200);
    for (const answer of await everyAnswer(folder)) assertHidden(JSON.stringify(answer));
    for (const cache of Object.keys(await folder.states()))
      assertHidden((await folder.get(`/api/cache-health/${cache}`)).text);
  } finally {
    await monitor.stop(0);
    await logs.close();
  }
  assertHidden(readFileSync(log, 'utf8'));
}

/** Fails every request, so that statuses and logs name the URL. */
async function refusingServer(t: TestContext) {
  const received = new Set<string>();
  const { port } = await httpServer(t, ({ url, headers }, response) => {
    received.add(`${url} ${Buffer.from(String(headers.authorization), 'latin1')}`);
    response.writeHead(401).end();
  });
  return { port, received };
}

describe('a password in a URL', () => {
  it('is in no status or document, however the URL is mistyped in Traffic Ops', async () => {
    const keys = fc.constantFrom('health.polling.url', 'health.service.url');
    const property = fc.property(keys, urls, (key, url) => {
      const parameters = { 'health.polling.url': 'http://${hostname}/', [key]: url };
      const config = decodeMonitoring(monitoringDocument({ profiles: [{ name: 'EDGE1', parameters }] }));
      assertHidden([...monitorConfigParts(config), ...planTargets(config, 'both').unpollable].join());
    });
    await fc.assert(property, randomRuns(300, 20_000));
  });

  it('is in no error of a CDN file, with or without quotes', async () => {
    const property = fc.property(urls, passwords, (url, password) => {
      for (const profile of [
        `health.polling.url: ${url}`,
        `health.polling.url:${url}`,
        `health.polling.url: "${url}"`,
        `{ health.service.url: http://mon:${password}@192.0.2.1/ }`,
        `health.service.host: ${JSON.stringify(`http://mon:${password}@\${hostname}/`)}`,
      ]) {
        const options = { date: 1, configuredCdn: '', monitorName: '' };
        assertHidden(JSON.stringify(translateCdnFile(`profiles:\n  default:\n    ${profile}`, options)));
      }
    });
    const examples: [string, string][] = [[`http://mon: !${CORE} x@\${hostname}/x`, CORE]];
    await fc.assert(property, { ...randomRuns(300, 20_000), examples });
  });

  it('is not shown for a site or Alertmanager, which take none', () => {
    const url = `https://mon:/${CORE},${CORE}@a.test`;
    const parameters = new Map([['distributed_polling.site.a', `https://b.test, ${url}`]]);
    const config = { ...decodeMonitoring(monitoringDocument()), parameters };
    assertHidden([...listedSites(config).warnings, ...monitorConfigParts(config)].join());
    assert.equal(webAddress(url), 'https://a.test');
  });

  it('is sent to the caches of a CDN file, as is a header, and is in no route, log or check', async (t) => {
    const { port, received } = await refusingServer(t);
    const drawn = [`/${CORE}`, `?${CORE}`, ...(await fc.sample(passwords, randomRuns(20, 200)))];
    const tokens = drawn.slice(0, 8).map((one) => `Bearer ${one.replaceAll('$', '')}.`);
    const profiles = [
      ...drawn.map((password) => ({
        'health.polling.url': `http://mon:${password}@\${hostname}/load`,
        'health.service.url': `http://mon:${password}@\${hostname}/life`,
      })),
      ...[...tokens, 'Bearer ${TM_SECRET_TOKEN}'].map((token) => ({
        'health.polling.url': 'http://${hostname}/load',
        'health.polling.header.Authorization': token,
        'health.service.url': 'http://${hostname}/life',
        'health.service.header.Authorization': token,
      })),
    ].map((keys, index) => [`p${index}`, { ...keys, 'health.connection.timeout': 60_000 }]);
    const caches = profiles.map(([profile]) => [
      profile,
      { ip: '127.0.0.1', port, interface: 'eth0', profile },
    ]);
    const folder = await MonitorFolder.create(t, null);
    const cdnFile = join(folder.path, 'cdn.yaml');
    const cdn = {
      name: 'shop',
      profiles: Object.fromEntries(profiles),
      parameters: { 'health.polling.interval': 200 },
      cachegroups: { west: { caches: Object.fromEntries(caches) } },
    };
    writeFileSync(cdnFile, JSON.stringify(cdn));
    writeFileSync(join(folder.path, 'TM_SECRET_TOKEN'), `file-${CORE}\n`);
    folder.write({ ops: { url: '', cdnFile } });
    await assertNeverShown(folder, { cache_polling_secrets_dir: folder.path });
    const sent = [...drawn.map(basic), ...tokens, `Bearer file-${CORE}`];
    assert.deepEqual(received, new Set(sent.flatMap((one) => [`/load ${one}`, `/life ${one}`])));
  });

  it('is in no route, log or check of a monitor with Traffic Ops', async (t) => {
    const [password] = await fc.sample(passwords, { numRuns: 1 });
    const { port, received } = await refusingServer(t);
    const parameters = {
      'health.service.url': `http://mon:/${password}@\${hostname}:${port}/`,
      'health.service.header.X-Token': CORE,
      'health.polling.header.X-Token': CORE,
    };
    const { cdn, folder } = await smallCdn(t, {
      address: '127.0.0.1',
      world: { profile: { parameters } },
    });
    folder.write({ ops: { url: cdn.trafficOps.url.replace('//', `//mon:%2F${CORE}@@`) } });
    await assertNeverShown(folder);
    assert.deepEqual([...received], [`/ ${basic(`/${password}`)}`]);
  });

  it('stops the login to Traffic Ops if parsers would disagree on the host', async (t) => {
    const { port, received } = await refusingServer(t);
    const folder = await MonitorFolder.create(t, null);
    for (const start of [...'/?#\\', `${port}/`]) {
      // To a standard parser, this user name is 127.0.0.1.
      folder.write({ ops: { url: `http://2130706433:${start}${CORE}@127.0.0.1:${port}` } });
      const output = (await check(folder)).lines.join('\n');
      assertHidden(output);
      assert.match(output, /^error: .*the url of Traffic Ops is ambiguous/m);
    }
    assert.deepEqual([...received], []);
  });
});

describe('the value of a header', () => {
  const keys = fc.constantFrom(
    'health.polling.header.Authorization',
    'health.service.header.X-Token',
    'health.service.header.Host',
    'health.service.headers.X-Token',
    'Health.Header.X-Token',
  );
  const values = fc.tuple(passwords, fc.constantFrom('', `\r\nX: ${CORE}`)).map((parts) => parts.join(''));

  it('is in no error, warning or document, wherever it is typed in Traffic Ops', async () => {
    const property = fc.property(keys, values, (key, value) => {
      for (const typed of [{ [key]: value }, { [key]: [value] }, { [`${key}: ${value}`]: '' }]) {
        const parameters = { 'health.service.url': 'http://${hostname}/', ...typed };
        const config = Object.assign({}, monitoringDocument()['config'], typed);
        for (const changes of [{ profiles: [{ name: 'EDGE1', parameters }] }, { config }])
          assertHidden(shownOf(monitoringDocument(changes)));
      }
    });
    await fc.assert(property, randomRuns(100, 20_000));
  });

  it('is in no error of a CDN file, with or without quotes', async () => {
    const property = fc.property(keys, passwords, values, (key, line, value) => {
      for (const profile of [
        `${key}: ${line}`,
        `${key}:${line}`,
        `${key}: ${JSON.stringify(value)}`,
        `${key}: [${line}]`,
        `{ ${key}: a${line} }`,
        `{ ${key}:${line} }`,
        `{ ${key} ${line} }`,
      ]) {
        const options = { date: 1, configuredCdn: '', monitorName: '' };
        assertHidden(JSON.stringify(translateCdnFile(`profiles:\n  default:\n    ${profile}`, options)));
      }
    });
    await fc.assert(property, randomRuns(300, 20_000));
  });
});

/** Returns what a monitor shows of a monitoring config, or why it refuses it. */
function shownOf(document: unknown): string {
  try {
    const config = decodeMonitoring(document);
    return [...monitorConfigParts(config), ...parameterWarnings(config).map(warningText)].join();
  } catch (error) {
    if (error instanceof MonitoringError) return error.message;
    throw error;
  }
}
