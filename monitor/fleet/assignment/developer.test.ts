import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, cdnName, monitorName, profileName } from '../../../common/ids.ts';
import type { MonitorServer } from '../../../common/snapshot/monitoring.ts';
import type { HostPort } from '../../config/addresses.ts';
import { cacheServer, monitoringConfig } from '../../testing/configs.ts';
import { developerAssignment } from './developer.ts';

const monitor = (name: string, status: string): MonitorServer => ({
  name: monitorName(name),
  fqdn: `${name}.cdn.test`,
  port: 80,
  ip: '192.0.2.9',
  ip6: '',
  profile: profileName('RASCAL'),
  cachegroup: cachegroupName('paris'),
  status,
});

const MONITORS = [monitor('tm-1', 'ONLINE'), monitor('tm-2', 'OFFLINE'), monitor('tm-3', 'online')];

/** Returns the assignment of `laptop` in a CDN with edge-1 and edge-2 in paris and edge-3 in lyon. */
function assign(
  developerCaches: readonly string[],
  { monitors = MONITORS, developerMonitor = null as HostPort | null } = {},
) {
  const caches = [
    cacheServer('edge-1', { cachegroup: cachegroupName('paris') }),
    cacheServer('edge-2', { cachegroup: cachegroupName('paris') }),
    cacheServer('edge-3', { cachegroup: cachegroupName('lyon') }),
  ];
  const monitoring = {
    ...monitoringConfig({ caches }),
    monitors: new Map(monitors.map((each) => [each.name, each])),
  };
  const { document, onlyCaches, warnings } = developerAssignment(
    { cdn: cdnName('cdn-1'), monitoring },
    monitorName('laptop'),
    { developerCaches, developerMonitor },
  );
  const running = document.groups.find(({ name }) => name !== document.group);
  assert.deepEqual(running?.cachegroups, ['paris', 'lyon']);
  return {
    polled: [...onlyCaches].sort(),
    asked: running.members.map(({ host, port }) => `${host}:${port}`),
    warnings,
  };
}

const ALL_ONLINE = ['tm-1.cdn.test:80', 'tm-3.cdn.test:80'];

describe("a developer's monitor", () => {
  it('polls the chosen caches, and asks the ONLINE monitors', () => {
    assert.deepEqual(assign(['edge-1', 'EDGE-3']), {
      polled: ['edge-1', 'edge-3'],
      asked: ALL_ONLINE,
      warnings: [],
    });
  });

  it('polls all caches of a chosen cachegroup', () => {
    assert.deepEqual(assign(['Paris']).polled, ['edge-1', 'edge-2']);
  });

  it('asks only the monitor that the developer names', () => {
    const developerMonitor = { host: 'localhost', port: 8080 };
    assert.deepEqual(assign(['edge-1'], { developerMonitor }).asked, ['localhost:8080']);
    assert.deepEqual(assign(['edge-1'], { developerMonitor, monitors: [] }).warnings, []);
  });

  it('never asks itself, even if it has the name of a monitor in Traffic Ops', () => {
    const monitors = [monitor('laptop', 'ONLINE'), monitor('tm-1', 'ONLINE')];
    assert.deepEqual(assign(['edge-1'], { monitors }).asked, ['tm-1.cdn.test:80']);
  });

  it('warns about names that do not exist, and polls nothing instead', () => {
    const { polled, asked, warnings } = assign(['edge-9', 'berlin']);
    assert.deepEqual(polled, []);
    assert.deepEqual(asked, ALL_ONLINE);
    assert.match(
      String(warnings),
      /^developer_caches names caches that CDN "cdn-1" does not have: "edge-9", "berlin"; they are ignored, 0 others are polled;/,
    );
  });

  it('warns if there is no monitor to ask', () => {
    const { asked, warnings } = assign(['edge-1'], { monitors: [monitor('tm-2', 'OFFLINE')] });
    assert.deepEqual(asked, []);
    assert.match(
      String(warnings),
      /^CDN "cdn-1" has no other ONLINE Traffic Monitor .*set developer_monitor/,
    );
  });
});
