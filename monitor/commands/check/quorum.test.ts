import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { MonitorFolder } from '../../testing/monitor-child.ts';
import { runCheck } from './check.ts';
import { assertFindings } from './testing/checking.ts';

for (const [places, quorum, ...warnings] of [
  [
    ['london', 'london', 'paris'],
    1,
    /the loss of cachegroup london would end the quorum, so tm-2 would return 503/,
  ],
  [['london', 'london', 'paris'], 0],
  [['london', 'paris', 'rome'], 1],
] as const)
  it(`a quorum of ${quorum} with monitors in ${places} causes ${warnings.length} warnings`, async (t) => {
    const { path } = await MonitorFolder.create(t, null);
    const [cdn, config] = [join(path, 'cdn.yaml'), join(path, 'monitor.cfg')];
    const cachegroups: Record<string, { monitors: Record<string, object>; caches: object }> = {};
    for (const [index, place] of places.entries()) {
      cachegroups[place] ??= { monitors: {}, caches: { [place]: { ip: `127.0.1.${index + 1}` } } };
      cachegroups[place].monitors[`tm-${index}`] = { ip: `127.0.0.${index + 1}` };
    }
    const profiles = { default: { 'health.service.url': 'http://${hostname}/cache-health' } };
    writeFileSync(cdn, JSON.stringify({ name: 'shop', profiles, cachegroups }));
    writeFileSync(
      config,
      JSON.stringify({ short_hostname_override: 'tm-0', peer_optimistic_quorum_min: quorum }),
    );
    const lines: string[] = [];
    const options = { environment: {}, userAgent: 'test', print: (line: string) => void lines.push(line) };
    const code = await runCheck(
      ['--check', '--cdn', cdn, '--config', config, '--listen', '127.0.0.1:8080'],
      options,
    );
    assertFindings({ code, lines }, 0, warnings);
  });
