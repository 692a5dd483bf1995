import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { groupName } from '../../../common/ids.ts';
import { until } from '../../../common/testing/waiting.ts';
import type { Change } from '../../../monitor/api/web-ui-routes.ts';
import { withoutMinimum } from '../../../sim/router/busy-cachegroups.ts';
import { withoutHalf } from '../../../sim/traffic-ops.ts';
import { missingBrowser } from '../browser.ts';
import { shows } from '../testing/page-checks.ts';
import { type Group, onBothScreens, startTwoGroups } from '../testing/two-groups.ts';

if (missingBrowser !== null) console.log(`SKIPPED: the timeline in the web UI: ${missingBrowser}`);

const LINE = '#events-all > li > .event';

const lineWith = (page: Page, text: RegExp) => page.locator(LINE).filter({ hasText: text }).first();

test('the timeline has the causes', { skip: missingBrowser ?? false }, async (t) => {
  const groups = await startTwoGroups(t, {
    // The default thresholds include the duration of a poll, which depends on the machine.
    cdn: {
      world: { edges: 24, profile: { thresholds: { loadavg: '25' } }, monitorParameters: withoutMinimum },
    },
    monitorCfg: { group_failover_ms: 3000, snapshot_shrink_hold_ms: 3_600_000 },
  });
  const { cdn, fleet, owners } = groups;
  const [emea, amer] = [groupName('emea'), groupName('amer')];
  const inEvents = (title: string, check: (page: Page) => Promise<void>): Promise<void> =>
    onBothScreens(t, title, `${groups.urlOf('amer')}#events`, check, { ready: LINE });
  /** Oldest first. */
  const changesOf = async (group: Group, query: string): Promise<Change[]> =>
    JSON.parse((await groups.monitorOf(group).folder.get(`/api/changes?${query}`)).text).changes.reverse();
  const causesOf = async (group: Group, subject: string): Promise<Change[]> =>
    (await changesOf(group, 'only=causes')).filter((change) => change.subject === subject);
  const untilLogged = (subject: string, kind: string, count = 1): Promise<void> =>
    until(`${count} times "${subject} ${kind}"`, async () => {
      const causes = await causesOf('amer', subject);
      return causes.filter((change) => change.kind === kind).length >= count;
    });
  const untilAvailable = (count: number): Promise<void> =>
    until(`${count} available caches`, async () => {
      const states = await Promise.all(fleet.monitors.map(({ folder }) => folder.states()));
      return states.every(
        (one) => Object.values(one).filter(({ isAvailable }) => isAvailable).length === count,
      );
    });

  await untilAvailable(24);
  assert.deepEqual(await causesOf('amer', 'snapshot'), [], 'the first snapshot is no change');

  const withLoad = (loadavg: string) =>
    cdn.relay({ profile: { connectionTimeoutMs: 4000, thresholds: { loadavg } } });
  await withLoad('0.1');
  await untilAvailable(0);
  for (const group of ['emea', 'amer'] as const) {
    const cause = (await causesOf(group, 'snapshot')).find(({ reason }) => reason.includes('<0.1'));
    const effects = await changesOf(group, 'only=down&q=loadavg');
    const isFirst = effects.length > 0 && effects.every(({ timeMs }) => timeMs >= Number(cause?.timeMs));
    assert.ok(isFirst, `${group}: ${JSON.stringify([cause, effects[0]])}`);
  }
  await inEvents('a snapshot is right below the outage that it caused', async (page) => {
    const snapshot = lineWith(page, /Snapshot.*threshold loadavg: <25 → <0\.1 in profile \S+ \(24 caches\)/);
    await snapshot.waitFor();
    await lineWith(page, /▼.*load/).waitFor();
    const lines = await page.locator(LINE).allTextContents();
    const later = lines.slice(
      0,
      lines.findLastIndex((line) => line.includes('<25 → <0.1')),
    );
    // On a slow machine, the groups may lose each other in between.
    assert.match(later.findLast((line) => /edge-/.test(line)) ?? '', /▼.*load/);
    await snapshot.click();
    await shows(page, '#events-all .incident-members:not([hidden])', /<25 → <0\.1.*taken by/s);
  });
  await withLoad('25');
  await untilAvailable(24);

  cdn.trafficOps.replace(withoutHalf(cdn.world));
  await untilLogged('snapshot', 'held');
  await onBothScreens(t, 'a held snapshot', groups.urlOf('amer'), async (page) => {
    await shows(page, '#tile-snapshot:not([data-level="good"])', /held back/);
    await page.locator('#tile-snapshot').click();
    await lineWith(page, /Snapshot.*held back: the snapshot lacks 12 of the 24 caches/).waitFor();
  });
  cdn.trafficOps.replace(cdn.world);
  await untilLogged('snapshot', 'withdrawn');

  await cdn.trafficOps.setMode('refuse');
  await untilLogged('traffic-ops', 'down');
  await cdn.trafficOps.setMode('up');
  await untilLogged('traffic-ops', 'up');

  const [moved, ...staying] = groups.cachegroupsOf('emea');
  assert.ok(moved !== undefined);
  const taken = [...groups.cachegroupsOf('amer'), moved];
  fleet.assign(new Map([...owners, [amer, taken]]), [{ cachegroup: moved, from: emea, to: amer }]);
  await fleet.untilAssigned();
  fleet.assign(
    new Map([
      [emea, staying],
      [amer, taken],
    ]),
  );
  await fleet.untilAssigned();

  const failbacks = (await causesOf('amer', 'cachegroup')).filter(({ kind }) => kind === 'failback').length;
  const killed = groups.monitorOf('emea');
  await fleet.kill(killed);
  const killedMs = Date.now();
  await untilLogged('cachegroup', 'failover', failbacks + 1);
  fleet.restart(killed);
  await fleet.untilOpen();
  await untilLogged('cachegroup', 'failback', failbacks + 1);
  const restarts = async (group: Group): Promise<Change[]> =>
    (await causesOf(group, 'monitor')).filter(
      ({ name, timeMs }) => name === killed.name && timeMs >= killedMs,
    );
  await until('the restart is known', async () => (await restarts('amer')).length > 0);
  assert.deepEqual([(await restarts('emea')).length, (await restarts('amer')).length], [1, 1]);

  await inEvents('outages, handovers, failovers and restarts', async (page) => {
    await page.getByRole('button', { name: 'Causes' }).click();
    for (const text of [
      /Snapshot.*withdrawn/,
      /Traffic Ops.*failing: .*refused/i,
      /Traffic Ops.*down for \d/,
      new RegExp(`${moved}.*handover: from emea to amer: started`),
      new RegExp(`${moved}.*handover: from emea to amer: finished`),
      new RegExp(`${staying[0]}.*failover: from emea to amer: no report from emea`),
      new RegExp(`${staying[0]}.*failback: from amer back to emea`),
      /emea-0.*started: version \S+/,
    ])
      await lineWith(page, text).waitFor();
  });
  const outages = await causesOf('amer', 'traffic-ops');
  assert.deepEqual(
    outages.map(({ kind }) => kind),
    ['down', 'up'],
    'a hold is no outage, and retries are one',
  );

  await inEvents('the time filter', async (page) => {
    const minute = (ms: number): string => new Date(ms).toISOString().slice(0, 16);
    await page.locator('#events-period').selectOption('custom');
    await page.locator('#events-to').fill(minute(Date.now() - 7_200_000));
    await shows(page, '#events-empty', /No event matches/);
    await page.locator('#events-period').selectOption('1h');
    await lineWith(page, /<25 → <0\.1/).waitFor();
  });
});
