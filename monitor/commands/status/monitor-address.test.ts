import assert from 'node:assert/strict';
import { mkdirSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:https';
import { join } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { testFolder } from '../../../common/testing/folders.ts';
import { makeCertificates } from '../../testing/certificates.ts';
import { freePort, httpServer, portOf } from '../../testing/servers.ts';
import { findMonitor } from './monitor-address.ts';
import { askStatus } from './status.ts';
import { fakeMonitor } from './testing/fake-monitor.ts';

function machine(t: TestContext, listen = '127.68.9.1:9') {
  const folder = testFolder(t);
  mkdirSync(join(folder, 'cwd'));
  const places = {
    firstProcess: folder,
    files: [join(folder, 'image.cfg'), join(folder, 'package.cfg')],
    listen,
  };
  return {
    write(name: string, content: object | string | Buffer): string {
      const isText = typeof content === 'string' || Buffer.isBuffer(content);
      writeFileSync(join(folder, name), isText ? content : JSON.stringify(content));
      return join(folder, name);
    },
    find: async (opsCfg: string | null = null) =>
      (await findMonitor({ url: null, caFile: null, opsCfg }, places)).url.href,
  };
}

describe('the local monitor', () => {
  for (const [httpListener, url] of [
    ['', 'http://127.0.0.1/'],
    ['0.0.0.0:81', 'http://127.0.0.1:81/'],
    ['[::]:81', 'http://[::1]:81/'],
    ['192.0.2.1:81', 'http://192.0.2.1:81/'],
  ])
    it(`with the listener "${httpListener}" is at ${url}`, async (t) => {
      const { write, find } = machine(t);
      assert.equal(await find(write('given.cfg', { httpListener })), url);
    });

  it('has the file of the first process, or else of the image, or else of the package', async (t) => {
    const { write, find } = machine(t);
    write('cmdline', '/sbin/init\0');
    for (const [port, name] of ['package.cfg', 'image.cfg'].entries()) {
      write(name, { httpListener: `:${port + 1}` });
      assert.equal(await find(), `http://127.0.0.1:${port + 1}/`);
    }
    const file = write('cwd/own.cfg', { httpListener: ':3' });
    for (const args of [`--opsCfg\0${file}`, '-opsCfg=own.cfg']) {
      write('cmdline', `node\0monitor/main.ts\0${args}\0--config\0other.cfg\0`);
      assert.equal(await find(), 'http://127.0.0.1:3/');
    }
  });

  it('with --cdn is at the default address, or at that of the first process', async (t) => {
    const { write, find } = machine(t);
    assert.equal(await find(), 'http://127.68.9.1:9/');
    write('cmdline', 'node\0monitor/main.ts\0--cdn\0cdn.yaml\0--listen=:81\0');
    assert.equal(await find(), 'http://127.0.0.1:81/');
  });

  it("is at the default address if the package's file is unused", async (t) => {
    const [byFlags, byFile] = [await httpServer(t, () => {}), await httpServer(t, () => {})];
    const { write, find } = machine(t, `127.0.0.1:${byFlags.port}`);
    for (const [content, { port }] of [
      [{ httpListener: `:${await freePort()}` }, byFlags],
      ['unreadable', byFlags],
      [{ httpListener: `:${byFile.port}` }, byFile],
    ] as const) {
      write('package.cfg', content);
      assert.equal(await find(), `http://127.0.0.1:${port}/`);
    }
  });

  it('is not guessed if its file does not give a port', async (t) => {
    const { write, find } = machine(t);
    for (const content of ['{', { httpListener: ':0' }])
      await assert.rejects(
        find(write('bad.cfg', content)),
        /cannot find the monitor's port in .*bad\.cfg: .*use --url/s,
      );
  });
});

it('HTTPS needs a trusted certificate, which for the local monitor is its own', async (t) => {
  const [named, addressed] = [makeCertificates(t, 'tm.test'), makeCertificates(t, 'tm.test,IP:127.0.0.1')];
  const server = createServer({ cert: named.cert, key: named.key }, fakeMonitor([]));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => void server.close().closeAllConnections());
  const port = portOf(server);
  const secure = `https://127.0.0.1:${port}`;
  const plain = await httpServer(t, ({ url }, response) =>
    response.writeHead(307, { Location: `${secure}${url}` }).end(),
  );
  const { write } = machine(t);
  const opsCfg = ({ certFile, keyFile }: typeof named): string =>
    write('ops.cfg', { httpsListener: `:${port}`, certFile, keyFile });
  const ask = async (...args: readonly string[]): Promise<string> => {
    const { exitCode, stderr } = await askStatus([...args, '--timeout', '600']);
    return `${exitCode} ${stderr}`;
  };
  assert.equal(await ask('--opsCfg', opsCfg(named)), '0 ');
  assert.match(await ask('--opsCfg', opsCfg(addressed)), /^3 .*certificate/);
  assert.match(await ask('--url', secure, '--ca', write('ca.pem', named.ca)), /^3 .*does not match/);
  assert.match(await ask('--url', secure, '--ca', named.keyFile), /^2 .*no PEM certificate/);
  server.setSecureContext({ cert: addressed.cert, key: addressed.key });
  assert.match(await ask('--url', secure), /^3 .*--ca FILE/);
  assert.equal(await ask('--url', `127.0.0.1:${plain.port}`, '--ca', write('ca.pem', addressed.ca)), '0 ');
});
