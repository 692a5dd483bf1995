import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { withCaches } from '../../common/snapshot/cdn-file/testing/examples.ts';
import { loadCdnFile } from '../../common/snapshot/feed/load-cdn-file.ts';
import { findServiceAddresses } from '../../common/snapshot/service-addresses.ts';
import { ManualTimers, settle } from '../../common/testing/manual-time.ts';
import { CacheAddresses, PATIENCE_MS, TICK_MS } from './cache-addresses.ts';

/** The caches have the names `e0.test`, `e1.test` and so on. A name in `zone` without addresses never resolves. */
async function cdnOf(count: number, zone: Record<string, readonly string[]>) {
  const text = withCaches(count).replace(/edge-(\d+): \{.*/g, 'edge-$1: { fqdn: e$1.test }');
  const { value: config } = (await loadCdnFile(text, { date: 1, configuredCdn: '', monitorName: '' }))
    .monitoring;
  const [timers, lines, lookups] = [new ManualTimers(), [] as string[], [] as string[]];
  let changes = 0;
  const addresses = new CacheAddresses({
    timers,
    log: { warning: (line) => lines.push(line), info: (line) => lines.push(line) },
    onChange: () => changes++,
    resolve: async (name) => {
      lookups.push(name);
      if (zone[name]?.length === 0) await new Promise(() => {});
      return zone[name]?.map((address) => ({ address })) ?? assert.fail(`ENOTFOUND ${name}`);
    },
  });
  return {
    ...{ config, lines, lookups, addresses },
    get changes() {
      return changes;
    },
    polled: (): string[] =>
      Array.from(addresses.fill(config).caches.values(), findServiceAddresses).map(
        ({ ipv4, ipv6 }) => `${ipv4} ${ipv6}`,
      ),
    async pass(ms: number): Promise<void> {
      for (let passed = 0; passed < ms; passed += TICK_MS) {
        await settle();
        timers.pass(TICK_MS);
      }
      await settle();
    },
  };
}

describe('caches that are listed by name', () => {
  it('follow DNS, and keep their addresses while it fails', async () => {
    const zone: Record<string, string[]> = { 'e0.test': ['::1', '192.0.2.1'] };
    const cdn = await cdnOf(2, zone);
    await cdn.addresses.follow(cdn.config);
    await cdn.pass(30_000);
    assert.deepEqual([cdn.polled(), cdn.changes], [['192.0.2.1 ::1', 'e1.test null'], 0]);
    assert.match(
      cdn.lines.splice(0).join('\n'),
      /^cannot look up 1 host name \(e1\.test\).*their polls fail[^\n]*$/,
    );

    zone['e0.test'] = ['192.0.2.2'];
    await cdn.pass(12_000);
    assert.deepEqual([cdn.polled()[0], cdn.changes], ['192.0.2.2 null', 1]);

    delete zone['e0.test'];
    zone['e1.test'] = ['::2'];
    await cdn.pass(30_000);
    assert.deepEqual(cdn.polled(), ['192.0.2.2 null', 'null ::2']);
    assert.match(
      cdn.lines.sort().join('\n'),
      /^can look up .*e1.*\ncannot look up .*e0.*last addresses stay[^\n]*$/,
    );
  });

  it('do not move when DNS rotates their addresses', async () => {
    const addresses = ['192.0.2.2', '192.0.2.1'];
    const cdn = await cdnOf(1, { 'e0.test': addresses });
    await cdn.addresses.follow(cdn.config);
    addresses.reverse();
    await cdn.pass(30_000);
    assert.deepEqual([cdn.polled(), cdn.changes], [['192.0.2.1 null'], 0]);
    assert.match(cdn.lines.join(), /several addresses of one IP family/);
  });

  it('are not held up by a name that hangs', async () => {
    const zone = { 'e0.test': [], 'e1.test': ['192.0.2.1'] };
    const cdn = await cdnOf(2, zone);
    await Promise.all([cdn.addresses.follow(cdn.config), cdn.pass(PATIENCE_MS)]);
    zone['e1.test'] = ['192.0.2.2'];
    await cdn.pass(30_000);
    assert.deepEqual(cdn.polled(), ['e0.test null', '192.0.2.2 null']);
    assert.equal(cdn.lookups.filter((name) => name === 'e0.test').length, 1);
  });

  it('cost at most 100 lookups a second, in turn even while the file is edited', async () => {
    const cdn = await cdnOf(2000, {});
    await cdn.addresses.follow(cdn.config);
    cdn.lookups.length = 0;
    for (let second = 0; second < 20; second++) {
      await cdn.pass(1000);
      await cdn.addresses.follow(cdn.config);
    }
    assert.deepEqual([cdn.lookups.length, new Set(cdn.lookups).size, cdn.lines.length], [2000, 2000, 1]);
  });
});
