import assert from 'node:assert/strict';
import { once } from 'node:events';
import { rmSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { type TestContext, test } from 'node:test';
import { recordingLog } from '../../common/kube/testing/harness.ts';
import { TrafficOpsFeed } from '../../common/snapshot/feed/feed.ts';
import { type ClientPair, makeChain } from '../../common/testing/certificate-chain.ts';
import { testFolder } from '../../common/testing/folders.ts';
import { until } from '../../common/testing/waiting.ts';
import { systemClock } from '../../common/time.ts';
import { TrafficOpsClient } from '../../common/traffic-ops/client.ts';
import { portOf } from '../../sim/listening.ts';
import { SimulatedTrafficOps, type TrafficOpsTls } from '../../sim/traffic-ops.ts';
import { buildWorld } from '../../sim/world.ts';
import { CredentialFiles, readClientCertificate } from './credential-files.ts';
import { buildFeedOptions } from './feed-settings.ts';
import { parseMonitorSettings } from './monitor-settings.ts';
import { readOpsSettings } from './read-settings.ts';
import type { OpsSettings } from './settings.ts';

const world = buildWorld({ edges: 2, cachegroups: 1, cachePort: 80 });

test('the login with a client certificate', async (t) => {
  const chain = makeChain(t, 'IP:127.0.0.1');
  const folder = testFolder(t);
  const write = (name: string, content: string | Buffer): string => {
    writeFileSync(join(folder, name), content);
    return join(folder, name);
  };
  const save = ({ cert, key }: Omit<ClientPair, 'serialNumber'>) => ({
    clientCertFile: write('tls.crt', cert),
    clientKeyFile: write('tls.key', key),
  });
  write('ca.crt', chain.root);
  const read = (keys: object) =>
    readOpsSettings(write('traffic_ops.cfg', JSON.stringify({ credentialsDir: folder, ...keys })));
  const asking = { ...chain.server, clientCa: chain.root };
  const serve = async (tls: TrafficOpsTls): Promise<SimulatedTrafficOps> => {
    const trafficOps = await SimulatedTrafficOps.start(world, { tls });
    t.after(() => trafficOps.close());
    return trafficOps;
  };
  const logIn = async (keys: object, times = 1): Promise<void> => {
    const client = new TrafficOpsClient({
      connection: await read(keys),
      userAgent: 'test',
      timeoutMs: 120_000,
    });
    try {
      // Each failure closes the connection, so later attempts could resume the TLS session.
      for (let left = times; left > 1; left--) await client.login(t.signal).catch(() => {});
      await client.login(t.signal);
    } finally {
      client.close();
    }
  };
  const [good, renewed, expired] = [chain.client(), chain.client(), chain.client({ days: -1 })];
  const trafficOps = await serve(asking);
  const { url, username, password } = trafficOps;

  await t.test('needs no password, however the files are saved', async () => {
    const windows = `\uFEFF${good.key}${good.cert}`.replaceAll('\n', '\r\n');
    await logIn({ url, ...save(good) });
    await logIn({ url, ...save(good), insecure: true });
    await logIn({ url, clientCertFile: write('both.pem', windows) });
    await logIn({ url, clientCertFile: write('both.pem', Buffer.from(windows, 'utf16le')) });
    assert.deepEqual(trafficOps.certificateLogins.splice(0), Array(4).fill(good.serialNumber));
  });

  await t.test('falls back to the password', async () => {
    await logIn({ url, ...save(expired), username, password });
    assert.deepEqual(trafficOps.certificateLogins, []);
    await assert.rejects(
      logIn({ url, ...save(expired), username, password: 'wrong' }),
      /expired on.*Invalid/,
    );
  });

  await t.test('says why it is refused', async () => {
    const refused = /status 400 \(Traffic Ops refused the client certificate of user "\w+": check that/;
    await assert.rejects(logIn({ url, ...save(chain.client({ subject: '/UID=nobody' })) }, 2), refused);
    await assert.rejects(
      logIn({ url, ...save({ ...good, cert: good.cert.replace(chain.intermediate, '') }) }),
      refused,
    );
    await assert.rejects(logIn({ url, ...save(expired) }), /expired on \S+: renew it/);
    const notAsking = await serve(chain.server);
    await assert.rejects(logIn({ url: notAsking.url, ...save(good) }), /did not ask .*ClientAuth to 1/);
  });

  await t.test('gives way to the password with a released Traffic Ops, and warns once', async (t) => {
    const released = await serve({ ...asking, hasSessionBug: true });
    const { log } = follow(
      t,
      await read({ url: released.url, cdnName: world.cdn, ...save(good), username, password }),
    );
    await until('snapshots', () => released.counts.snapshot > 2);
    released.expireSessions();
    const { snapshot } = released.counts;
    await until('more snapshots', () => released.counts.snapshot > snapshot + 2);
    assert.deepEqual([released.certificateLogins.length, released.counts.login], [2, 4]);
    assert.equal(log.lines.filter((line) => /^warning: .*using the password instead$/.test(line)).length, 1);
  });

  await t.test('stays with the password while other requests fail', async (t) => {
    const released = await serve({ ...asking, hasSessionBug: true });
    released.replace({ ...world, servers: [] });
    released.failures.set('monitoring', 500);
    follow(t, await read({ url: released.url, cdnName: world.cdn, ...save(good), username, password }));
    await until('several polls', () => released.counts.monitoring > 6);
    assert.equal(released.certificateLogins.length, 2);
  });

  for (const keys of [{}, { username, password: 'wrong' }]) {
    await t.test(
      `names the bug of the releases and backs off, with ${keys.password ?? 'no'} password`,
      async (t) => {
        const released = await serve({ ...asking, hasSessionBug: true });
        const { log, sleepsMs } = follow(
          t,
          await read({ url: released.url, cdnName: world.cdn, ...save(good), ...keys }),
        );
        await until('five polls', () => sleepsMs.length >= 5);
        assert.deepEqual(
          sleepsMs.slice(0, 5).map((ms) => Math.round(ms / 1000)),
          [5, 15, 34, 60, 60],
        );
        assert.match(log.lines.join(), /broken in all releases, 8.0.0 to 8.0.2; use a password/);
        assert.equal(log.lines.join().includes('the password fails too'), 'password' in keys);
      },
    );
  }

  await t.test('is suggested if the server requires it', async () => {
    const server = createServer({ ...chain.server, requestCert: true }).listen(0, '127.0.0.1');
    t.after(() => server.close());
    await once(server, 'listening');
    await assert.rejects(
      logIn({ url: `https://127.0.0.1:${portOf(server)}` }),
      /TLS alert "certificate required"; the server requires a client certificate: set clientCertFile/,
    );
  });

  await t.test('refuses wrong settings without showing the key', async () => {
    const files = save(good);
    const base64 = Buffer.from(good.key).toString('base64');
    const cases = [
      [{ ...files, url: 'HTTP://127.0.0.1' }, /a client certificate needs https/],
      [{ clientKeyFile: files.clientKeyFile }, /without "clientCertFile"/],
      [{ clientCertFile: files.clientCertFile }, /has no private key: set "clientKeyFile"/],
      [{ ...files, clientKeyFile: join(folder, 'none') }, /none cannot be read \(ENOENT.*check the path/],
      [
        { ...files, clientKeyFile: good.key },
        /is not shown: must be the path of a file, not its content; correct/,
      ],
      [{ ...files, clientKeyFile: base64 }, /is not shown/],
    ] as const;
    for (const [keys, message] of cases) await assert.rejects(read(keys), { name: 'SettingsError', message });
    await assert.rejects(readClientCertificate(save(expired)), /expired on/);
  });

  await t.test('survives broken files, and uses the renewed pair', async (t) => {
    const { log, inUse } = follow(t, await read({ url, cdnName: world.cdn, ...save(good) }));
    const logins = trafficOps.certificateLogins;
    await until('the first login', () => logins.length > 0);
    const breakages = [
      [() => write('tls.crt', renewed.cert), /does not match/],
      [() => rmSync(join(folder, 'tls.key')), /cannot be read/],
      [() => save(expired), /expired on/],
    ] as const;
    for (const [breakFiles, reason] of breakages) {
      breakFiles();
      const isReport = (line: string) => reason.test(line) && line.endsWith('the last good one stays in use');
      await until(`the report ${reason}`, () => log.lines.some(isReport));
      const before = logins.length;
      trafficOps.expireSessions();
      await until('another login', () => logins.length > before);
      assert.equal(logins.at(-1), good.serialNumber);
    }
    write('username', 'other');
    await until('other credentials are still reloaded', () => inUse().username === 'other');
    save(renewed);
    await until('the login with the renewed pair', () => logins.at(-1) === renewed.serialNumber);
    assert.ok(
      log.lines.some((line) =>
        /^info: loaded the client certificate of user "monitor", valid until/.test(line),
      ),
    );
  });

  await t.test('warns if the certificate has expired while the session works', async (t) => {
    const keys = { url, cdnName: world.cdn, ...save(expired), password };
    write('username', username);
    const { log } = follow(t, await read(keys));
    await until('the warning', () =>
      log.lines.some((line) => /^warning: .*expired on.*still works/.test(line)),
    );
  });
});

/** Polls Traffic Ops and reloads the credentials like a monitor, but every few ms. */
function follow(t: TestContext, initial: OpsSettings) {
  const log = recordingLog();
  const monitor = parseMonitorSettings('{"short_hostname_override": "tm-01"}', 'traffic_monitor.cfg');
  let ops = initial;
  const sleepsMs: number[] = [];
  const sleep = (ms: number, signal: AbortSignal) => {
    sleepsMs.push(ms);
    return systemClock.sleep(20, signal);
  };
  const options = () => ({
    ...buildFeedOptions({ monitor, ops }, { userAgent: 'test', log, onSnapshot: () => {} }),
    backupFiles: undefined,
    requestTimeoutMs: 120_000,
    clock: { now: Date.now, sleep },
  });
  const feed = new TrafficOpsFeed(options());
  const onChange = (changed: OpsSettings): void => {
    ops = changed;
    feed.reconfigure(options());
  };
  const files = new CredentialFiles({ inUse: () => ops, onChange, log });
  feed.start();
  files.start(20);
  t.after(() => {
    files.stop();
    return feed.stop();
  });
  return { log, sleepsMs, inUse: () => ops };
}
