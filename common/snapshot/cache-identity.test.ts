import assert from 'node:assert/strict';
import { it } from 'node:test';
import { hasSameCaches, movedFamilies, newNames, type Servers } from './cache-identity.ts';
import type { CacheServer } from './monitoring.ts';

/** Reads `NAME PORT ADDRESS…`. */
function server(line: string): CacheServer {
  const [name, port, ...all] = line.split(' ');
  const addresses = all.map((address) => ({ address, serviceAddress: true }));
  return { name, port: Number(port), httpsPort: 0, interfaces: [{ addresses }] } as unknown as CacheServer;
}

const servers = (...lines: string[]): Servers => new Map(lines.map(server).map((one) => [one.name, one]));

it('a cache has moved only in the IP families with a new address or port', () => {
  const moved = (line: string) => movedFamilies(server('a 80 192.0.2.1/24 2001:db8::1'), server(line));
  assert.deepEqual(moved('a 0 2001:db8::1/64 192.0.2.1'), []);
  assert.deepEqual(moved('a 80 192.0.2.1/24'), []);
  assert.deepEqual(moved('a 80 192.0.2.1/24 2001:db8::2'), ['ipv6']);
  assert.deepEqual(moved('a 81 192.0.2.1/24 2001:db8::1'), ['ipv4', 'ipv6']);
});

it('a cache is renamed only if it is clear which new name has taken its place', () => {
  const before = servers(
    'a 80 192.0.2.1',
    'b 80 192.0.2.2',
    'c 81 192.0.2.2',
    'd 80 192.0.2.4',
    'e 80 192.0.2.4',
  );
  const renamed = (...lines: string[]) => Object.fromEntries(newNames(before, servers(...lines)));
  assert.deepEqual(renamed('x 82 192.0.2.1', 'y 81 192.0.2.2', 'z 82 192.0.2.2'), { a: 'x', c: 'y' });
  assert.deepEqual(renamed('b 80 192.0.2.1', 'x 80 192.0.2.4', 'y 80 192.0.2.9'), {});
});

it('two snapshots have the same caches unless one is added, removed, renamed or moved', () => {
  const same = (...lines: string[]) => hasSameCaches(servers('a 80 192.0.2.1'), servers(...lines));
  assert.ok(same('a 80 192.0.2.1/24'));
  for (const lines of [[], ['b 80 192.0.2.1'], ['a 81 192.0.2.1'], ['a 80 192.0.2.1', 'b 80 192.0.2.2']])
    assert.ok(!same(...lines));
});
