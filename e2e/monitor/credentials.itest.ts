import assert from 'node:assert/strict';
import { writeFileSync } from 'node:fs';
import { connect } from 'node:net';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { createServer } from 'node:tls';
import { until } from '../../common/testing/waiting.ts';
import { type Certificates, makeCertificates } from '../../monitor/testing/certificates.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { buildMonitoring } from '../../sim/monitoring-document.ts';
import { SimulatedCdn } from '../../sim/simulated-cdn.ts';

/** Starts a TLS proxy for `port` until the test ends, and returns the proxy's port. */
async function overTls(
  t: TestContext,
  { cert, key }: Certificates,
  port: number,
  host = '127.0.0.1',
): Promise<number> {
  const server = createServer({ cert, key }, (socket) => {
    const behind = connect(port, host);
    for (const one of [socket, behind]) one.on('error', () => {});
    socket.pipe(behind).pipe(socket);
  });
  server.on('tlsClientError', () => {});
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  const address = server.address();
  return typeof address === 'object' && address !== null ? address.port : 0;
}

test('a running monitor uses a new CA and password when their files are replaced', async (t) => {
  const [right, wrong] = [makeCertificates(t, 'localhost'), makeCertificates(t, 'localhost')];
  const cdn = await SimulatedCdn.start({ world: { edges: 2, cachegroups: 1, intervals: { health: 300 } } });
  t.after(() => cdn.close());
  const port = await overTls(t, right, Number(new URL(cdn.trafficOps.url).port));
  const folder = await MonitorFolder.create(t, cdn);
  const replace = (file: string, content: string | Buffer): void =>
    writeFileSync(join(folder.path, file), content);
  replace('ca.crt', wrong.ca);
  replace('password', 'a wrong one');
  folder.write({ ops: { url: `https://localhost:${port}`, credentialsDir: folder.path } });
  const child = folder.start(t);
  await until('the certificate is refused', () => /certificate/.test(child.stderr));
  assert.match(child.stderr, /add it as ca\.crt/);
  assert.doesNotMatch(child.stderr, /Node\.js/);
  assert.equal(cdn.trafficOps.counts.login, 0);
  replace('ca.crt', right.ca);
  const isRefused = (): boolean => /Invalid username or password/.test(child.stderr);
  await until('the password is refused', isRefused);
  replace('password', `${cdn.trafficOps.password}\n`);
  await folder.untilOpen(child);
  assert.doesNotMatch(child.stdout + child.stderr, /a wrong one/);
});

test('a monitor with a mistyped password keeps using its old session', async (t) => {
  const intervals = { health: 300, trafficOps: 500 };
  const cdn = await SimulatedCdn.start({ world: { edges: 2, cachegroups: 1, intervals } });
  t.after(() => cdn.close());
  const { trafficOps } = cdn;
  const folder = await MonitorFolder.create(t, cdn);
  const password = join(folder.path, 'password');
  writeFileSync(password, trafficOps.password);
  folder.write({ ops: { credentialsDir: folder.path } });
  const child = folder.start(t);
  await folder.untilOpen(child);
  writeFileSync(password, 'mistyped');
  await until('the login is refused', () => /the old session stays in use/.test(child.stderr));
  const before = { ...trafficOps.counts };
  await until('more polls', () => trafficOps.counts.snapshot >= before.snapshot + 3);
  assert.equal(trafficOps.counts.unauthorized, before.unauthorized);
  writeFileSync(password, trafficOps.password);
  const accepted = ({ login, loginDenied }: typeof before): number => login - loginDenied;
  await until('another login', () => accepted(trafficOps.counts) > accepted(before));
});

test('caches over HTTPS are up as soon as cache_polling_ca_file has their CA', async (t) => {
  const cdn = await SimulatedCdn.start({ world: { edges: 2, cachegroups: 1, intervals: { health: 300 } } });
  t.after(() => cdn.close());
  const [cache] = cdn.world.caches;
  assert.ok(cache);
  const [right, wrong] = [makeCertificates(t, cache.fqdn), makeCertificates(t, cache.fqdn)];
  const port = await overTls(t, right, cache.port, cache.address);
  const pollingUrl = `https://127.0.0.1:${port}/_astats?application=&inf.name=\${interface_name}`;
  const monitoring = buildMonitoring(cdn.world, { pollingUrl }, { health: 300, trafficOps: 500 });
  cdn.trafficOps.serveVerbatim({ monitoring });
  const folder = await MonitorFolder.create(t, cdn);
  const file = join(folder.path, 'caches.pem');
  folder.write({ monitor: { cache_polling_ca_file: file } });
  assert.equal((await folder.start(t).ended).code, 1, 'it does not start without the file');

  writeFileSync(file, wrong.ca);
  await folder.untilOpen(folder.start(t));
  const state = async () => (await folder.states())[cache.name];
  assert.match((await state())?.status ?? '', /certificate/);
  writeFileSync(file, right.ca);
  await until('the cache is up', async () => (await state())?.isAvailable === true);
});
