import assert from 'node:assert/strict';
import { it } from 'node:test';
import { cacheName, monitorName } from '../../common/ids.ts';
import { warningText } from '../../common/snapshot/warning.ts';
import { cacheServer, profile, settings, snapshotOf } from '../testing/configs.ts';
import { planMonitoring } from './plan.ts';

const [MINIMUM, ERRORS] = ['health.min.available.percent', 'health.errors.max.percent'];

/** Returns the minimum of the CDN and the limit of 5xx for one cache, and whether a warning says that they wait. */
function planned({
  parameters = {},
  protection = {},
  pollingFormat = 'astats',
  statPolling = true,
  type = 'EDGE',
  olderPeers = [] as string[],
}) {
  const { caches, warnings } = planMonitoring({
    snapshot: snapshotOf({
      caches: [cacheServer(cacheName('cache-1'), { type })],
      profiles: [profile({ protection, pollingFormat })],
      parameters,
    }),
    settings: settings({}, { statPolling }).monitor,
    ...{ self: monitorName('tm-1'), crConfigServices: null, assignment: null, olderPeers },
    hostFamilies: new Set(['ipv4', 'ipv6']),
  });
  const { cdnMinPercent = 0, maxErrorPercent = 0 } = caches.health.monitoredCaches[0]?.protection ?? {};
  const waits = warnings.some((one) => /wait for the last Go monitor.*go-1/.test(warningText(one)));
  return [cdnMinPercent, maxErrorPercent, waits];
}

const olderPeers = ['go-1'];

for (const [title, options, expected] of [
  ['are 50 % each', {}, [50, 50, false]],
  [
    'give way to stated values',
    { parameters: { [MINIMUM]: 30 }, protection: { [ERRORS]: 10 } },
    [30, 10, false],
  ],
  ['are turned off by 0', { parameters: { [MINIMUM]: '0' }, protection: { [ERRORS]: 0 } }, [0, 0, false]],
  ['have no minimum for a profile that sets 0', { protection: { [MINIMUM]: 0 } }, [0, 50, false]],
  ['stay beside the minimum of a cachegroup', { protection: { [MINIMUM]: 75 } }, [50, 50, false]],
  [
    'replace invalid values',
    { parameters: { [MINIMUM]: 'half' }, protection: { [ERRORS]: 500 } },
    [50, 50, false],
  ],
  ['have no minimum for a mid cache', { type: 'MID' }, [0, 50, false]],
  ['eject nothing if astats has no stat polls', { statPolling: false }, [50, 0, false]],
  [
    'eject by the health polls of stats_over_http',
    { statPolling: false, pollingFormat: 'stats_over_http' },
    [50, 50, false],
  ],
  ['wait for an older peer', { olderPeers }, [0, 0, true]],
  [
    'do not make stated values wait',
    { olderPeers, parameters: { [MINIMUM]: 30 }, protection: { [ERRORS]: 0 } },
    [30, 0, false],
  ],
] as const)
  it(`the default protections ${title}`, () => assert.deepEqual(planned(options), expected));
