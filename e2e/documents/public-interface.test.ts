import assert from 'node:assert/strict';
import { test } from 'node:test';
import * as formatApi from '../../monitor/parse/format-api.ts';
import { cacheTableFields } from '../../monitor/serve/web-ui/caches.ts';
import { readProjectFile } from '../../scripts/project-files.ts';
import * as simulator from '../../sim/index.ts';
import { codeIn } from './markdown.ts';

const words = (text: string): readonly string[] => text.trim().split(/\s+/);

test('columns of /api/caches are only appended', () => {
  const released = words(`name cachegroup type status state own sinceMs isLonger ipv4 ipv6 loadAverage kbps
    capacityKbps connections healthMs lastPollMs reason upFrom`);
  assert.deepEqual(cacheTableFields.slice(0, released.length), released);
});

test('the entry modules keep their exports', () => {
  const missing = (module: object, names: string) => words(names).filter((name) => !(name in module));
  const forFormats = `floatFromText interfaceOf ObjectStats PayloadFields payloadFormat readCacheBody readCsvLines
    readLoadavgLine readNetDevLine speedOf timestampOf uint64FromText Unreadable`;
  const forSimulations = `buildWorld CacheFarm cachegroupName cacheName cdnName groupName healthy LocalOperator
    monitorName planScenario playScenario SimulatedCdn SimulatedTrafficOps TrafficCounter writeMonitorFiles`;
  assert.deepEqual([...missing(formatApi, forFormats), ...missing(simulator, forSimulations)], []);
});

test('examples import only the entry modules, their own files and test helpers', () => {
  const imports = ['monitor/parse/README.md', 'sim/README.md']
    .flatMap((document) => codeIn(document, readProjectFile(document)).fences)
    .flatMap(({ text }) => text.match(/(?<=from ')\.[^']+/g) ?? []);
  assert.deepEqual(imports, ['./format-api.ts', './testing/payloads.ts', './tinycache.ts', './sim/index.ts']);
});
