import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { closeServer, freePort, listenOn } from './listening.ts';
import { SimulatedTrafficOps } from './traffic-ops.ts';
import { buildWorld } from './world.ts';

/** Returns the lowest ephemeral port of Linux. */
const lowestEphemeralPort = (): number =>
  Number(readFileSync('/proc/sys/net/ipv4/ip_local_port_range', 'utf8').split(/\s+/)[0]);

test('a free port differs on each call, and is the next one if the preferred port is in use', async (t) => {
  const [one, other] = await Promise.all([freePort(), freePort()]);
  assert.notEqual(one, other);
  const server = await listenOn('127.0.0.1', one);
  t.after(() => closeServer(server));
  assert.equal(await freePort(one), one + 1);
});

test('a port that is used later or reopened is outside the ephemeral range', {
  skip: process.platform !== 'linux',
}, async (t) => {
  assert.ok((await freePort()) < lowestEphemeralPort());
  const trafficOps = await SimulatedTrafficOps.start(buildWorld({ cachePort: 1, edges: 1 }));
  t.after(() => trafficOps.close());
  assert.ok(trafficOps.port < lowestEphemeralPort());
});
