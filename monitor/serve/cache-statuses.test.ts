import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { NO_VALUES } from '../fleet/values/cache-values.ts';
import { parseStatusText } from '../health/parse-status-text.ts';
import { cacheServer, groupStatesOf } from '../testing/configs.ts';
import { cacheStatusParts } from './cache-statuses.ts';

const edge1 = cacheName('edge-1');

for (const isAvailable of [true, false]) {
  it(`interfaces that others poll are ${isAvailable ? 'up' : 'down'} with their cache`, () => {
    const states = groupStatesOf({ caches: [cacheServer('edge-1')] });
    states.setPolledElsewhere(new Set([edge1]));
    const verdict = {
      isAvailable,
      ipv4Available: isAvailable,
      ipv6Available: false,
      cause: parseStatusText(''),
    };
    states.receive(edge1, { verdict, lastPollMs: 1, from: 'apac', receivedMs: 2 });
    const values = { ...NO_VALUES, loadAverage: 2.5, kbps: 9000, connections: 70, fastestKbps: 10_000 };
    const status = JSON.parse([...cacheStatusParts(states.sorted, () => values)].join(''))['edge-1'];
    assert.deepEqual(
      [status.load_average, status.bandwidth_kbps, status.bandwidth_capacity_kbps, status.connection_count],
      [2.5, 9000, 10_000, 70],
    );
    assert.deepEqual(status.interfaces.bond0, {
      status: 'polled by apac',
      status_poller: 'unknown',
      bandwidth_kbps: 9000,
      available: isAvailable,
    });
  });
}
