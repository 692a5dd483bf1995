import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { test } from 'node:test';
import { type ClientPair, makeChain } from '../../common/testing/certificate-chain.ts';
import { issueCertificate } from '../../common/testing/issue-certificate.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { freePort } from '../../sim/listening.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';

test('a monitor logs in with a client certificate, never shows its key, and logs JSON lines until SIGHUP', async (t) => {
  const chain = makeChain(t, 'IP:127.0.0.1');
  const cdn = await SimulatedCdn.start({
    world: { edges: 2, cachegroups: 1, intervals: { health: 300 } },
    trafficOps: { tls: { ...chain.server, clientCa: chain.root } },
  });
  t.after(() => cdn.close());
  const folder = await MonitorFolder.create(t, cdn);
  const clientCertFile = join(folder.path, 'client.pem');
  const save = ({ cert, key }: ClientPair): void => writeFileSync(clientCertFile, key + cert);
  const [first, expired, renewed] = [chain.client(), chain.client({ days: -1 }), chain.client()];
  save(first);
  writeFileSync(join(folder.path, 'ca.crt'), chain.root);
  const logs = ['error', 'warning', 'info', 'debug', 'event', 'access'];
  folder.write({
    ops: { username: '', password: '', credentialsDir: folder.path, clientCertFile },
    monitor: {
      log_format: 'json',
      ...Object.fromEntries(logs.map((log) => [`log_location_${log}`, 'stdout'])),
    },
  });
  const child = folder.start(t);
  await folder.untilOpen(child);

  save(expired);
  child.signal('SIGHUP');
  await until('the refusal', () => /new config is refused.*expired on/.test(child.stdout));
  const answers = await Promise.all(
    ['/publish/ConfigDoc', '/api/crconfig-history', '/metrics'].map((path) => folder.get(path)),
  );
  const written = child.stdout.split('\n').slice(0, -1);
  const components = new Set(written.map((line) => JSON.parse(line).component));
  for (const component of ['main', 'traffic-ops', 'event', 'access'])
    assert.ok(components.has(component), component);

  save(renewed);
  folder.write({ monitor: { log_format: 'text' } });
  child.signal('SIGHUP');
  await until('a text line', () => /^INFO: main: .*reloaded both config files/m.test(child.stdout));
  const logins = cdn.trafficOps.certificateLogins;
  await until('the login with the renewed pair', () => logins.includes(renewed.serialNumber));
  assert.equal(logins[0], first.serialNumber);
  const shown = [child.stdout, child.stderr, ...answers.map(({ text }) => text)].join();
  for (const { key } of [first, expired, renewed]) assert.ok(!shown.includes(key.split('\n')[1] ?? ''));
});

test("the metrics have the expiry of each of the monitor's certificates, and follow renewals without a signal", async (t) => {
  const folder = await MonitorFolder.create(t, null);
  const files = {
    https: join(folder.path, 'https.pem'),
    cache_polling: join(folder.path, 'polls.pem'),
    cache_polling_ca: join(folder.path, 'polls-ca.pem'),
    traffic_ops: join(folder.path, 'client.pem'),
    traffic_ops_ca: join(folder.path, 'ca.crt'),
  };
  /** Returns the lines that the metrics must have. */
  const issueAll = (days: number): string[] =>
    Object.entries(files).map(([name, file], index) => {
      const { cert, key } = issueCertificate({ subject: '/CN=tm/UID=monitor', days: days + index });
      writeFileSync(file, cert + key);
      const seconds = new X509Certificate(cert).validToDate.getTime() / 1000;
      return `tm_certificate_expiry_timestamp_seconds{certificate="${name}"} ${seconds}\n`;
    });
  const untilShown = (lines: readonly string[]) =>
    until(lines.join(''), async () => {
      const text = (await folder.get('/metrics').catch(() => null))?.text ?? '';
      return lines.every((line) => text.includes(line));
    });
  folder.write({
    ops: {
      ...{ url: `https://127.0.0.1:${await freePort()}`, credentialsDir: folder.path },
      ...{ username: '', password: '', clientCertFile: files.traffic_ops },
      ...{ httpsListener: `127.0.0.1:${await freePort()}`, httpsRedirect: false },
      ...{ certFile: files.https, keyFile: files.https },
    },
    monitor: { cache_polling_cert_file: files.cache_polling, cache_polling_ca_file: files.cache_polling_ca },
  });
  const first = issueAll(10);
  folder.start(t);
  await untilShown(first);
  await untilShown(issueAll(60));
});
