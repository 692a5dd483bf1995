import assert from 'node:assert/strict';
import { it } from 'node:test';
import { recordedDocument } from '../common/traffic-ops/testing/recorded.ts';
import { buildWorld } from './world.ts';

/** The keys of these objects are names. */
const DICTIONARY = /\.(contentServers|contentRouters|deliveryServices|\w+Locations|topologies)$/;

/** Returns the path of each field. Parameters are left out, because each CDN has its own. */
function fieldsOf(value: unknown, path = ''): string[] {
  if (typeof value !== 'object' || value === null || /\.(config|parameters)$/.test(path)) return [path];
  const isList = Array.isArray(value) || DICTIONARY.test(path);
  const paths = Object.entries(value).flatMap(([key, one]) => fieldsOf(one, `${path}.${isList ? '*' : key}`));
  return [...new Set(paths)].sort();
}

for (const name of ['monitoring', 'snapshot'] as const) {
  it(`the simulated ${name} document has the fields of Traffic Ops 8.0.2`, () => {
    const world = buildWorld({ cachePort: 80, ...(name === 'snapshot' && { monitors: [] }) });
    assert.deepEqual(fieldsOf(world[name]), fieldsOf(JSON.parse(String(recordedDocument(name)))));
  });
}
