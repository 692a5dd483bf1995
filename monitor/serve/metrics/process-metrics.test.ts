import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { it } from 'node:test';
import { Slicer } from '../../../common/slicer.ts';
import { processMetrics } from './process-metrics.ts';

for (const [name, type] of [
  ['nodejs_active_handles', 'Server'],
  ['nodejs_active_resources', 'TCPServerWrap'],
] as const) {
  it(`${name} counts each type, and its total is their sum`, async (t) => {
    const registry = processMetrics(new Slicer());
    const read = async (metric: string) => (await registry.getSingleMetric(metric)?.get())?.values ?? [];
    const servers = Array.from({ length: 300 }, () => createServer().listen(0, '127.0.0.1'));
    t.after(() => Promise.all(servers.map((server) => once(server.close(), 'close'))));
    await Promise.all(servers.map((server) => once(server, 'listening')));

    const byType = await read(name);
    const [total] = await read(`${name}_total`);
    // Other tests of this process may have servers, too.
    assert.ok((byType.find(({ labels }) => labels['type'] === type)?.value ?? 0) >= 300);
    assert.equal(
      total?.value,
      byType.reduce((sum, { value }) => sum + value, 0),
    );
  });
}
