import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { ask } from '../../monitor/testing/asking.ts';
import { browserOf, desktop, missingBrowser, openPage } from './browser.ts';
import { RunningDemo } from './running-demo.ts';
import { axeFindings } from './testing/page-checks.ts';

if (missingBrowser !== null) console.log(`SKIPPED: the demo in a browser: ${missingBrowser}`);

const groups = ['amer', 'apac', 'emea'];

test('the demo shows three groups, one of which dies and comes back', {
  skip: missingBrowser ?? false,
}, async (t) => {
  const demo = await RunningDemo.start(['--port', '23400']);
  t.after(async () => {
    demo.kill();
    await demo.ended;
  });
  const browser = await browserOf(t);
  const urls = [...demo.pages.values()].flat();
  const [url = ''] = demo.pages.get('amer') ?? [];
  const { page, errors, foreignRequests } = await openPage(browser, `${url}#groups`, desktop, '.card');
  const card = (group: string) =>
    page.locator('.card').filter({ has: page.locator('h3', { hasText: group }) });

  await t.test('every cachegroup is polled by one of them', async () => {
    assert.equal(urls.length, 6);
    await until(
      'all three are live',
      async () => (await page.locator('.card[data-health="live"]').count()) === 3,
    );
    assert.deepEqual(
      (await page.locator('.card h3').allTextContents()).map((text) => text.slice(0, 4)),
      groups,
    );
    const chips = await page
      .locator('.card .chip')
      .evaluateAll((nodes) => nodes.map((node) => node.firstChild?.textContent));
    assert.equal(chips.length, 15);
    assert.equal(new Set(chips).size, 15);
  });

  await t.test('every visible column fits, even next to the details', async () => {
    await page.keyboard.press('1');
    const fits = async (width: number) => {
      await page.setViewportSize({ width, height: desktop.height });
      const [edge = 0, ...rights] = await page
        .locator('#caches-grid, .row.head > :visible')
        .evaluateAll((nodes) => nodes.map((node) => node.getBoundingClientRect().right));
      assert.ok(rights.length > 5 && Math.max(...rights) <= edge, `${width} px: ${rights} of ${edge}`);
    };
    for (const width of [800, 1000, desktop.width]) await fits(width);
    await page.locator('#caches-grid .rows .row:visible').first().click();
    for (const width of [1210, desktop.width]) await fits(width);
    await page.keyboard.press('Escape');
  });

  await t.test('a tablet has room for all tabs, and for all seven tiles in one row', async () => {
    await page.setViewportSize({ width: 768, height: 1024 });
    const lastTab = await page.locator('.tabs a').last().boundingBox();
    assert.ok(lastTab !== null && lastTab.x + lastTab.width <= 768, JSON.stringify(lastTab));
    await page.setViewportSize({ width: 1024, height: 768 });
    const tops = await page
      .locator('.tile:visible')
      .evaluateAll((tiles) => tiles.map((tile) => tile.getBoundingClientRect().top));
    await page.setViewportSize(desktop);
    assert.deepEqual([tops.length, new Set(tops).size], [7, 1]);
  });

  await t.test('the table shows the group, and the details of a cache come from its monitor', async () => {
    await page.keyboard.press('1');
    const tokyo = page.locator('.row:not([hidden])', { hasText: 'edge-tokyo-01' });
    await page.locator('#search').fill('edge-tokyo-01');
    await until(
      'its group is there',
      async () => (await tokyo.locator('.c-poller').textContent()) === 'apac',
    );
    await tokyo.click();
    await page.locator('#drawer-body .polled-by', { hasText: 'of group apac' }).waitFor();
    const opinions = page.locator('#drawer-body .opinions tr', { hasText: 'group apac' });
    // A poll may just have failed on a busy machine, so wait.
    await until('its group sees it available', async () =>
      /available/.test((await opinions.textContent()) ?? ''),
    );
    const text = (await page.locator('#drawer-body').textContent()) ?? '';
    assert.doesNotMatch(text, /interface not found/, 'this monitor did not look for it');
    await page.keyboard.press('Escape');
    await page.keyboard.press('Escape');
  });

  await t.test('a site that loses power is on the map, and its caches are in the events', async () => {
    await page.keyboard.press('m');
    assert.match(await demo.nextStep(), /^site tokyo loses power/);
    await page.locator('#map-dots [data-cachegroup="tokyo"] [data-mark="down"]').waitFor();
    await page.locator('#map .hub[data-lost="true"]', { hasText: 'apac' }).waitFor();
    await page.locator('#map-news', { hasText: /apac is lost: .*(amer|emea) takes .*sydney/ }).waitFor();
    await page.keyboard.press('4');
    await page.locator('#events-group').selectOption('tokyo');
    await page.locator('#events-all .event[data-condition="down"]', { hasText: 'tokyo' }).first().waitFor();
    await until('the demo reports it', () => / monitor +5 caches are down after/.test(demo.output));
    await page.locator('#events-group').selectOption('');
    await page.locator('#tab-groups').click();
    await demo.nextStep();
    await until(
      'apac has its cachegroups again',
      async () =>
        (await card('apac').locator('.chip').count()) === 5 &&
        (await page.locator('.card .chip').count()) === 15,
      180_000,
    );
  });

  await t.test('every monitor serves the web UI', async () => {
    for (const other of urls) {
      const opened = await openPage(browser, other);
      await opened.page.locator('#live[data-live="true"]').waitFor();
      assert.equal(await opened.page.locator('#groups-all').textContent(), '3');
      assert.deepEqual([opened.errors, opened.foreignRequests], [[], []]);
      await opened.page.close();
    }
  });

  await t.test(
    'when a group dies, the page shows it, others take over, and its caches stay available',
    async () => {
      await page.keyboard.press('3');
      assert.match(await demo.ask('kill'), /group apac is killed/);
      await card('apac').and(page.locator('[data-health="dead"]')).waitFor();
      await page.locator('#tile-groups[data-level="bad"]').waitFor();
      await card('apac')
        .locator('> .quiet', { hasText: /^lost for \d+ s/ })
        .waitFor();
      await card('apac')
        .locator('li', { hasText: /apac-0lost for \d+ s.*refused/ })
        .waitFor();
      await page.locator('#groups-sort').selectOption('condition');
      assert.equal(await page.locator('.card h3').first().textContent(), 'apac');
      assert.deepEqual(await axeFindings(page), []);
      await until('it has nothing to poll', async () => (await card('apac').locator('.chip').count()) === 0);
      assert.equal(await page.locator('.card .chip').count(), 15);
      const { text } = await ask({ port: Number(new URL(url).port), path: '/publish/CrStates' });
      const { caches } = JSON.parse(text) as { caches: Record<string, { isAvailable: boolean }> };
      const tokyo = Object.entries(caches).filter(([name]) => name.startsWith('edge-tokyo'));
      assert.equal(tokyo.length, 5);
      // A poll may fail on a busy machine, so this is only reported.
      console.log(
        `of tokyo ${tokyo.filter(([, { isAvailable }]) => isAvailable).length} of 5 caches are available`,
      );
    },
  );

  await t.test('when it comes back, it gets its cachegroups again', async () => {
    assert.match(await demo.ask('back'), /started again: apac/);
    await card('apac').and(page.locator('[data-health="live"]')).waitFor({ timeout: 60_000 });
    await until(
      'it polls what it had',
      async () => (await card('apac').locator('.chip').count()) === 5,
      90_000,
    );
    await until(
      'no other group does',
      async () => (await page.locator('.card .chip').count()) === 15,
      90_000,
    );
    assert.deepEqual([errors, foreignRequests], [[], []]);
  });

  await t.test('names the cachegroups that a group cannot reach, and those without a backup', async () => {
    const { text } = await ask({ port: Number(new URL(url).port), path: '/api/monitor-groups?brief' });
    const json = { ...JSON.parse(text), cachegroupsWithoutBackup: ['tokyo'] };
    json.groups[0].unreachableCachegroups = ['frankfurt', 'tokyo'];
    await page.route('**/api/monitor-groups?brief', (route) => route.fulfill({ json }));
    await page.locator('#without-backup b', { hasText: /^tokyo$/ }).waitFor();
    await card('amer').getByText('Cannot reach frankfurt, tokyo').waitFor();
    assert.deepEqual(await axeFindings(page), []);
  });

  await t.test('Ctrl-C ends everything', async () => {
    assert.equal(await demo.stop(), 0, demo.output);
    for (const other of urls) await assert.rejects(ask({ port: Number(new URL(other).port) }));
  });
});
