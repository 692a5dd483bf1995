import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { withoutMinimum } from '../../../sim/router/busy-cachegroups.ts';
import type { CacheState } from '../../../sim/simulated-cache.ts';
import { missingBrowser } from '../browser.ts';
import { axeFindings, faintTexts, rows, savedCsv, shows, sortBy } from '../testing/page-checks.ts';
import { onBothScreens, startTwoGroups } from '../testing/two-groups.ts';

if (missingBrowser !== null) console.log(`SKIPPED: capacity in the web UI: ${missingBrowser}`);

const GBPS = 1_000_000;
const ROW = '#cachegroups-rows tr';

async function assertOnFirstScreen(page: Page, selector: string): Promise<void> {
  const bottoms = await page
    .locator(selector)
    .evaluateAll((nodes) => nodes.map((node) => node.getBoundingClientRect().bottom / innerHeight));
  assert.ok(
    bottoms.length > 0 && bottoms.every((bottom) => bottom > 0 && bottom <= 1),
    `${selector}: ${bottoms}`,
  );
}

test('the web UI shows how full the CDN is', { skip: missingBrowser ?? false }, async (t) => {
  // The threshold leaves 100 Gbps of each link.
  const thresholds = { loadavg: '25.0', availableBandwidthInKbps: `>${300 * GBPS}` };
  const groups = await startTwoGroups(t, {
    cdn: {
      state: { speedMbps: 400_000, kbps: 5 * GBPS },
      world: { profile: { thresholds }, monitorParameters: withoutMinimum },
    },
    // Otherwise second opinions would measure the caches of the group that is killed.
    monitorCfg: { group_failover_ms: 0 },
  });
  const { cdn } = groups;
  const [full = '', other = ''] = groups.cachegroupsOf('emea');
  const url = groups.urlOf('amer');
  const update = async (cachegroup: string | null, state: Partial<CacheState>) => {
    for (const cache of cdn.world.caches)
      if (cachegroup === null || cache.cachegroup === cachegroup) await cdn.farm.update(cache.name, state);
  };

  await onBothScreens(t, 'the tile covers the caches of both groups', url, async (page) => {
    await shows(page, '#tile-bandwidth[data-level="good"]', /[45]\.\d % of 1\.20 Tbps/);
    await shows(page, '#tile-snapshot[data-level="good"]', /Snapshot age\s*\d.*\s*confirmed/);
    await assertOnFirstScreen(page, '#tile-snapshot');
  });

  await onBothScreens(t, 'any of 2,000 cachegroups can be found', url, async (page) => {
    const json = await (await fetch(`${url}api/caches`)).json();
    const [row] = json.rows;
    json.cachegroups = Array.from({ length: 2000 }, (_, at) => `a-cachegroup-with-a-very-long-name-${at}`);
    json.rows = Array.from({ length: 10_000 }, (_, at) => [`edge-${at}`, at % 2000, ...row.slice(2)]);
    await page.route('**/api/caches', (route) => route.fulfill({ json }));
    await page.keyboard.press('c');
    await shows(page, '#cachegroups-count', '2,000 cachegroups');
    await page.locator('#cachegroups-more').click();
    assert.equal(await page.locator(ROW).count(), 400);
    assert.equal((await savedCsv(page, 'cachegroups')).length, 2001);
    await page.locator('#cachegroups-filter').fill('name-1999');
    await shows(page, ROW, /name-19995 of 5/);
    const table = page.locator('#view-cachegroups .scrolls');
    assert.ok(await table.evaluate(({ scrollWidth, clientWidth }) => scrollWidth <= clientWidth));
  });

  await update(full, { kbps: 95 * GBPS });
  await onBothScreens(t, "another group's full cachegroup is on the first screen", url, async (page) => {
    await shows(page, '#tile-bandwidth[data-level="bad"]', new RegExp(`2\\d % of .* 9\\d % in ${full}`));
    await assertOnFirstScreen(page, '#notice-full');
    await page.locator('#notice-full').getByRole('link', { name: full }).click();
    // This is also the link of the capacity alerts.
    assert.equal(new URL(page.url()).hash, `#caches?cachegroup=${full}&sort=use&order=down`);
    await shows(page, '#scope', /9\d % of 300 Gbps used.*No: 1\d\d %/);
  });

  await onBothScreens(t, 'the view of cachegroups has the worst first', url, async (page) => {
    await page.locator('#tile-bandwidth').click();
    await shows(
      page,
      `${ROW}:first-child`,
      new RegExp(`Full${full}3 of 3.*300 Gbps9\\d %.*No: 1\\d\\d %.*emea`),
    );
    await shows(page, ROW, new RegExp(`Has room${other}3 of 3.*Yes: [78]\\.\\d %`));
    await shows(page, '#tiers', /Edges 12 of 12 up/);
    const fits = await page.locator('.tabs').evaluate((tabs) => tabs.scrollWidth <= tabs.clientWidth);
    assert.ok(fits, 'all tabs fit');
    assert.deepEqual(await faintTexts(page, 4.5), []);
    assert.deepEqual(await axeFindings(page), []);

    await sortBy(page, '#cachegroups-sort', 'name', 'Cachegroup');
    await page.keyboard.press('Escape');
    await page.keyboard.press('/');
    await page.keyboard.type('emea');
    await page.reload();
    await shows(page, '#cachegroups-count', '2 of 4');
    const names = [full, other].sort();
    assert.deepEqual(await page.locator(`${ROW} th`).allTextContents(), names);
    const [, first = '', ...rest] = await savedCsv(page, 'cachegroups');
    assert.match(first, new RegExp(`^${names[0]},3,3,0,0,\\d+,300000000,[\\d.]+,(yes|no),[\\d.]+,emea,0$`));
    assert.equal(rest.length, 1);

    await page.locator(ROW, { hasText: full }).locator('.c-kbps').click();
    await shows(page, '#caches-count', '3 of 12');
    await rows(page).first().click();
    await shows(page, '#drawer-body .limits li', /load/i);
    await shows(page, '#drawer-body .limits li', /[GM]bps/);
    await assertOnFirstScreen(page, '#drawer-body .limits li');
  });

  await update(full, { kbps: 5 * GBPS });
  await update(null, { loadAverage: 99 });
  await onBothScreens(t, 'with no cache up, the tile has no percentage', url, async (page) => {
    await shows(page, '#tile-bandwidth[data-level="bad"]', 'no cache available');
    assert.doesNotMatch(await page.locator('#tile-bandwidth').innerText(), /%/);
    await page.keyboard.press('c');
    await shows(page, ROW, new RegExp(`Down${full}0 of 3.*No: none up`));
    await page.locator('#tab-trends').click();
    await shows(page, '#trends-charts .chart', /^Available capacity0 kbps/);
  });

  await update(null, { loadAverage: 0.2 });
  await onBothScreens(t, 'the tile is green again', url, (page) =>
    shows(page, '#tile-bandwidth[data-level="good"]', '1.20 Tbps'),
  );
  await groups.fleet.kill(groups.monitorOf('emea'));
  await onBothScreens(t, 'without the other group, the tile says that it is partial', url, async (page) => {
    await shows(
      page,
      '#tile-bandwidth:not([data-level="good"])',
      /Sending \(partial\).*6 caches not measured/s,
    );
    await page.keyboard.press('c');
    await shows(page, ROW, new RegExp(`(Up|Unconfirmed)${full}.*Unknown`));
  });
});
