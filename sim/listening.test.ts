import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { closeServer, freePort, listenOn, portOf } from './listening.ts';
import { SimulatedTrafficOps } from './traffic-ops.ts';
import { buildWorld } from './world.ts';

/** Returns the lowest ephemeral port of Linux. */
const lowestEphemeralPort = (): number =>
  Number(readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'utf8').split(/\s+/)[0]);

test('a free port differs on each call', async () => {
  const first = await freePort();
  const others = await Promise.all([freePort(first), freePort(first), freePort()]);
  assert.equal(new Set([first, ...others]).size, 4);
});

test('a preferred port that is in use gives a later one', async (t) => {
  const server = await listenOn('127.0.0.1', 0);
  t.after(() => closeServer(server));
  assert.ok((await freePort(portOf(server))) > portOf(server));
});

test('another process does not get a port that is still unused', {
  skip: process.platform !== 'linux',
}, async () => {
  const port = await freePort();
  const program = `import { freePort } from '${import.meta.resolve('./listening.ts')}';
    process.stdout.write(String(await freePort(${port})));`;
  const other = execFileSync(process.execPath, ['--input-type=module', '--eval', program], {
    encoding: 'utf8',
  });
  assert.ok(Number(other) > port, other);
});

test('a port that is used later or reopened is outside the ephemeral range', {
  skip: process.platform !== 'linux',
}, async (t) => {
  assert.ok((await freePort()) < lowestEphemeralPort());
  const trafficOps = await SimulatedTrafficOps.start(buildWorld({ cachePort: 1, edges: 1 }));
  t.after(() => trafficOps.close());
  assert.ok(trafficOps.port < lowestEphemeralPort());
});
