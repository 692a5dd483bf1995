import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { reportTime } from '../../common/testing/timings.ts';
import { until } from '../../common/testing/waiting.ts';
import { seenBy } from '../../monitor/health/explanation.ts';
import { viewKeys, views } from '../../monitor/ui/page/page-state.ts';
import { type Behaviour, healthy } from '../../sim/simulated-cache.ts';
import { withoutHalf } from '../../sim/traffic-ops.ts';
import { browserOf, desktop, missingBrowser, openPage } from './browser.ts';
import { faintTexts, namelessControls, namesInOrder, replaceCells, rows } from './testing/page-checks.ts';
import { watchCdn } from './testing/watched-cdn.ts';

if (missingBrowser !== null) console.log(`SKIPPED: the web UI in a browser: ${missingBrowser}`);

const EDGES = 24;
const MIDS = 3;
const ALL = EDGES + MIDS;

/** The row of a cache, once it is in this condition. */
const rowOf = (page: Page, name: string, condition: string) =>
  rows(page)
    .and(page.locator(`[data-condition="${condition}"]`))
    .filter({ hasText: name });
const eventOf = (page: Page, name: string) =>
  page.locator('#events-beside .event[data-condition="down"]', { hasText: name });

test('the web UI', { skip: missingBrowser ?? false }, async (t) => {
  const { cdn, folder, monitor, url } = await watchCdn(
    t,
    {
      ownPorts: true,
      world: {
        edges: EDGES,
        mids: MIDS,
        cachegroups: 6,
        intervals: { health: 400, stat: 800, trafficOps: 500 },
      },
    },
    { stat_polling: true },
  );
  const browser = await browserOf(t);
  const [first, second] = cdn.world.caches;
  assert.ok(first !== undefined && second !== undefined);
  const open = (hash = '', screen = desktop) => openPage(browser, `${url}${hash}`, screen);

  await t.test(
    'shows every cache and the state of the CDN, and loads nothing from other servers',
    async () => {
      const { page, errors, foreignRequests } = await open();
      await until('all rows are there', async () => (await rows(page).count()) === ALL);
      assert.equal(await page.locator('#cdn').textContent(), 'demo-cdn');
      assert.equal(await page.locator('#monitor').textContent(), 'tm-01');
      await until('the values are there', async () =>
        /\d Gbps/.test((await page.locator('#bandwidth').textContent()) ?? ''),
      );
      await until(
        'all are available',
        async () => (await page.locator('#caches-available').textContent()) === String(ALL),
      );
      await page.locator('#live[data-live="true"]').waitFor();
      assert.equal(await page.locator('#notice-disk').isVisible(), false);
      assert.deepEqual([errors, foreignRequests], [[], []]);
      await page.close();
    },
  );

  await t.test('filters with keys and mouse, and the URL contains the filter', async () => {
    const { page } = await open();
    await page.keyboard.press('/');
    await page.keyboard.type('london');
    const london = cdn.world.caches
      .filter(({ cachegroup }) => cachegroup === 'london')
      .map(({ name }) => name);
    await until('only those rows are there', async () => (await rows(page).count()) === london.length);
    assert.deepEqual(await namesInOrder(page), london.toSorted());
    assert.match(page.url(), /#caches\?q=london$/);
    await page.reload();
    await until('they are there again', async () => (await rows(page).count()) === london.length);
    await page.locator('#clear-filters').click();
    await page.locator('#filter-type').selectOption('MID');
    await until('the mids are there', async () => (await rows(page).count()) === MIDS);
    await page.locator('#filter-type').selectOption('');
    await page.locator('#filter-group').selectOption('tokyo');
    await until('a cachegroup is there', async () => (await rows(page).count()) === EDGES / 6);
    await page.locator('[data-show="down"]').click();
    await page.locator('#caches-empty').waitFor();
    await page.close();
  });

  await t.test('sorts by a column, and back again', async () => {
    const { page } = await open('#caches?q=edge');
    await page.getByRole('button', { name: 'Cache', exact: true }).click();
    const sorted = cdn.world.caches
      .map(({ name }) => String(name))
      .filter((name) => name.startsWith('edge'))
      .sort();
    await until('they are in order', async () => (await namesInOrder(page)).join() === sorted.join());
    await page.getByRole('button', { name: 'Cache', exact: true }).click();
    await until(
      'the order is reversed',
      async () => (await namesInOrder(page)).join() === sorted.toReversed().join(),
    );
    const sort = await page.locator('.c-name[role="columnheader"]').getAttribute('aria-sort');
    assert.equal(sort, 'descending');
    await page.close();
  });

  await t.test('shows the measurements, the history and all verdicts of one cache', async () => {
    const { page, errors } = await open(`#caches?cache=${first.name}`);
    const body = page.locator('#drawer-body');
    await body.locator('.band i').nth(3).waitFor();
    assert.equal(await body.locator('.figure .spark').count(), 3);
    await until('history is drawn', async () => (await body.locator('.figure .spark-line').count()) === 3);
    const text = (await body.textContent()) ?? '';
    for (const part of [first.fqdn, first.cachegroup, first.interfaceName, first.address, 'limit 25'])
      assert.ok(text.includes(part), part);
    const opinions = await body.locator('.opinions tr').allTextContents();
    assert.match(opinions[0] ?? '', /Reported to routers.*available/);
    assert.match(opinions[1] ?? '', /This monitor.*available/);
    assert.deepEqual(errors, []);
    await page.close();
  });

  await t.test('shows changes without a reload', async () => {
    const { page, errors } = await open();
    await page.locator('#live[data-live="true"]').waitFor();
    const began = performance.now();
    await cdn.farm.update(first.name, { behaviour: { kind: 'refused' } });
    await eventOf(page, first.name).waitFor();
    reportTime('a cache fails, until the page shows the event', performance.now() - began);
    await rowOf(page, first.name, 'down').waitFor();
    reportTime('a cache fails, until the page shows it in the table', performance.now() - began);
    await until('it comes first', async () => (await namesInOrder(page))[0] === first.name);
    await until('it is counted', async () => (await page.locator('#caches-down').textContent()) === '1 down');
    const chip = page.locator('#troubled-groups .chip');
    assert.match((await chip.textContent()) ?? '', new RegExp(`^${first.cachegroup} 1 of`));
    await eventOf(page, first.name).click();
    await page.locator('#drawer-body .reason', { hasText: 'connection refused' }).waitFor();
    await page.locator('#drawer-body .band .silent').first().waitFor();
    await cdn.farm.update(first.name, { behaviour: healthy });
    await rowOf(page, first.name, 'available').waitFor();
    // The other caches have not changed since the start of the monitor.
    const since = rowOf(page, first.name, 'available').locator('.c-since');
    assert.match((await since.textContent()) ?? '', /^\d+ s$/);
    await page.keyboard.press('s');
    await until('what changed last comes first', async () => (await namesInOrder(page))[0] === first.name);
    assert.match((await page.locator('#drawer-body .verdict').textContent()) ?? '', /since .* UTC, for \d+ /);
    assert.deepEqual(errors, []);
    await page.close();
  });

  await t.test('does not move cachegroups with failed caches while the pointer is over them', async () => {
    const { page } = await open();
    const [one, neighbour, other] = [0, 6, 1].map((index) => cdn.world.caches[index]);
    assert.ok(one !== undefined && neighbour !== undefined && other !== undefined);
    assert.equal(one.cachegroup, neighbour.cachegroup);
    const chips = page.locator('#troubled-groups .chip');
    const chip = chips.filter({ hasText: one.cachegroup });
    const behave = async (behaviour: Behaviour, ...caches: readonly (typeof one)[]) => {
      for (const { name } of caches) await cdn.farm.update(name, { behaviour });
    };
    const stripShows = (text: string) => page.locator('#troubled-groups', { hasText: text }).waitFor();

    await behave({ kind: 'refused' }, one);
    await stripShows(`${one.cachegroup} 1 of`);
    await chip.hover();
    await page.mouse.down();
    await behave({ kind: 'refused' }, neighbour, other);
    await stripShows(`${one.cachegroup} 2 of`);
    await page.mouse.up();
    await page.waitForURL(`**/#caches?cachegroup=${one.cachegroup}`);

    await behave(healthy, one, neighbour);
    await stripShows(`${one.cachegroup} 0 of`);
    await page.mouse.move(0, 0);
    await until('it disappears when the pointer leaves', async () => (await chips.count()) === 1);

    await page.keyboard.press('Tab');
    await chips.focus();
    await behave({ kind: 'refused' }, one, neighbour);
    await stripShows(`${one.cachegroup} 2 of`);
    assert.match((await page.locator(':focus').textContent()) ?? '', new RegExp(`^${other.cachegroup} 1 of`));
    await page.keyboard.press('j');
    await until('the worst comes first when nobody is there', async () =>
      ((await chips.first().textContent()) ?? '').startsWith(one.cachegroup),
    );
    await behave(healthy, one, neighbour, other);
    await page.locator('#troubled-groups').waitFor({ state: 'hidden' });
    await page.close();
  });

  await t.test('shows everything that a cache sends as text', async () => {
    const { page, errors } = await open(`#caches?cache=${second.name}`);
    await cdn.farm.update(second.name, { behaviour: { kind: 'garbage-body' } });
    await rowOf(page, second.name, 'down').waitFor();
    assert.equal(await page.locator('.row :is(img, script, html)').count(), 0);
    await cdn.farm.update(second.name, { behaviour: healthy });
    assert.deepEqual(errors, []);
    await rowOf(page, second.name, 'available').waitFor();
    await page.close();
  });

  await t.test('counts and shows the caches that only peers see as available', async () => {
    const { page } = await open();
    await replaceCells(page, { own: false });
    await page.locator('[data-show="disputed"]', { hasText: '2' }).click();
    await until('only they are listed', async () => (await rows(page).count()) === 2);
    assert.match((await rows(page).first().textContent()) ?? '', /peers see it available/);
    await page.unrouteAll({ behavior: 'wait' });
    await page.close();
  });

  await t.test('warns of caches that only another group reaches, and shows them', async () => {
    const { page } = await open();
    const notice = page.locator('#notice-path-lost');
    const filter = page.locator('#show-path-lost');
    await until('all rows are there', async () => (await rows(page).count()) === ALL);
    assert.deepEqual([await notice.isVisible(), await filter.isVisible()], [false, false]);
    await replaceCells(page, {
      upFrom: 'amer',
      reason: 'REPORTED - down from emea, up from amer: connection refused',
      cause: seenBy(['emea'], 'connection refused', { by: 'amer', problem: null }),
    });
    await notice.waitFor();
    assert.match((await notice.textContent()) ?? '', /cannot reach 2 caches of .*, but amer can/);
    await notice.getByRole('link', { name: 'Show them' }).click();
    await until('only they are listed', async () => (await rows(page).count()) === 2);
    assert.match(
      (await rows(page).first().textContent()) ?? '',
      /^!Up.*connection refused, seen by emea.*amer reaches it/,
    );
    assert.deepEqual(await faintTexts(page, 4.5), []);
    await rows(page).first().click();
    await page.locator('#drawer-body .note', { hasText: 'while group amer reaches it' }).waitFor();
    await page.unrouteAll({ behavior: 'wait' });
    await notice.waitFor({ state: 'hidden' });
    await page.close();
  });

  await t.test('marks kept caches, and links to them from a notice', async () => {
    const { page } = await open();
    const reason = 'REPORTED - kept available: only 2 of 4 caches pass their thresholds';
    await replaceCells(page, { keptBy: 'cachegroup', own: false, reason });
    await page.reload();
    await page.locator('#notice-kept a').click();
    await until('only they are listed', async () => (await rows(page).count()) === 2);
    assert.match((await rows(page).first().textContent()) ?? '', /^!Kept.*kept available: only 2 of 4/);
    await page.unrouteAll({ behavior: 'wait' });
    await page.close();
  });

  await t.test('has the delivery services with their caches and traffic', async () => {
    const { page } = await openPage(browser, `${url}#services`, desktop, '#services-rows tr');
    const names = await page.locator('#services-rows th').allTextContents();
    assert.deepEqual(names.toSorted(), cdn.world.deliveryServices.map(({ xmlId }) => String(xmlId)).sort());
    const row = page.locator('#services-rows tr').first();
    const text = (await row.textContent()) ?? '';
    assert.match(text, /\d+ of \d+.*bps/);
    await row.locator('th').selectText();
    await until('its values change', async () => (await row.textContent()) !== text);
    assert.equal(
      await page.evaluate(() => String(getSelection())),
      names[0],
      'a selected name stays selected',
    );
    await page.close();
  });

  await t.test('links from a delivery service to its failed caches', async () => {
    const { page } = await openPage(browser, `${url}#services`, desktop, '#services-rows tr');
    await cdn.farm.update(first.name, { behaviour: { kind: 'refused' } });
    await page.locator('#services-rows .why a', { hasText: first.name }).first().click();
    await page.locator('#drawer-body .reason', { hasText: 'connection refused' }).waitFor();
    await page.goBack();
    await page.locator('#view-services').waitFor();
    await cdn.farm.update(first.name, { behaviour: healthy });
    await page.close();
  });

  await t.test('does not show a delivery service without caches as down, like a steering one', async () => {
    const { deliveryServices } = JSON.parse(String((await folder.get('/api/delivery-services')).body));
    const none = { isAvailable: false, caches: 0, cachesAvailable: 0, cachegroupsDown: [] };
    const steering = { ...deliveryServices[0], ...none, xmlId: 'a-steering', type: 'STEERING' };
    const json = { deliveryServices: [...deliveryServices, steering] };
    const { page } = await open();
    await page.route('**/api/delivery-services', (route) => route.fulfill({ json }));
    await page.goto(`${url}#services`);
    await page.reload();
    const row = page.locator('#services-rows tr', { hasText: 'a-steering' });
    await row.waitFor();
    assert.match((await row.textContent()) ?? '', /Out.*no caches are assigned/);
    assert.equal(await page.locator('#services-down').textContent(), 'none down · 1 without caches');
    assert.equal(await page.locator('#tile-services').getAttribute('data-level'), 'good');
    await page.close();
  });

  await t.test('links to every route, and each answers', async () => {
    const { page } = await openPage(browser, `${url}#routes`, desktop, '#view-routes a');
    const links = await page
      .locator('#view-routes a')
      .evaluateAll((nodes) => nodes.map((node) => new URL((node as HTMLAnchorElement).href)));
    assert.ok(links.length >= 25, `${links.length} links`);
    for (const { pathname, search } of links) {
      assert.equal((await folder.get(pathname + search)).status, 200, pathname);
    }
    await page.close();
  });

  for (const colorScheme of ['light', 'dark'] as const) {
    await t.test(`is readable in ${colorScheme} colours, and every control has a name`, async () => {
      await cdn.farm.update(first.name, { loadAverage: 40 });
      const { page } = await open(`#caches?cache=${first.name}`, { ...desktop, colorScheme });
      await rowOf(page, first.name, 'down').waitFor();
      await page.locator('#drawer-body .opinions').waitFor();
      const luminance = await page.evaluate(() => getComputedStyle(document.body).backgroundColor);
      const [red = 0] = luminance.match(/\d+/g)?.map(Number) ?? [];
      assert.equal(red < 100, colorScheme === 'dark', luminance);
      for (const view of views) {
        await page.keyboard.press(viewKeys[view]);
        assert.deepEqual(await faintTexts(page, 4.5), [], view);
        assert.deepEqual(await namelessControls(page), [], view);
      }
      await cdn.farm.update(first.name, { loadAverage: 0.2 });
      await page.close();
    });
  }

  await t.test('keeps the selected colours', async () => {
    const { page } = await open();
    const theme = () => page.evaluate(() => document.documentElement.dataset['theme']);
    const background = () => page.evaluate(() => getComputedStyle(document.body).backgroundColor);
    const light = await background();
    await page.keyboard.press('t');
    await page.locator('#theme').click();
    assert.equal(await theme(), 'dark');
    assert.notEqual(await background(), light);
    await page.reload();
    assert.equal(await theme(), 'dark');
    await page.evaluate(() => localStorage.clear());
    await page.close();
  });

  await t.test('shows that a snapshot is held back, and why', async () => {
    const { page } = await open();
    const notice = page.locator('#notice-snapshot');
    assert.equal(await notice.isVisible(), false);
    cdn.trafficOps.replace(withoutHalf(cdn.world));
    await notice.waitFor();
    assert.match(
      (await notice.textContent()) ?? '',
      /held back until [\d:]+ UTC .* then applied: the snapshot lacks 1\d of the 27 caches/,
    );
    assert.equal(await rows(page).count(), ALL);
    cdn.trafficOps.replace(cdn.world);
    await notice.waitFor({ state: 'hidden' });
    await page.close();
  });

  await t.test('shows Traffic Ops errors even if it is reachable', async () => {
    const { page } = await open();
    await cdn.trafficOps.setMode('error');
    const notice = page.locator('#notice-traffic-ops');
    await notice.waitFor();
    assert.match((await notice.textContent()) ?? '', /no new data .* stays in force: .*status 500.*\.$/);
    await cdn.trafficOps.setMode('up');
    await notice.waitFor({ state: 'hidden' });
    await page.close();
  });

  await t.test('shows when the monitor does not answer, and continues when it does', async () => {
    const { page } = await open();
    const json = JSON.parse((await folder.get('/api/monitor-groups')).text);
    const [self] = json.groups[0].members;
    json.groups[0].members.push({ ...self, self: false, name: 'tm-02', host: 'tm-02.example.net', port: 81 });
    await page.route('**/api/monitor-groups?brief', (route) => route.fulfill({ json }));
    await page.locator('#peers-text', { hasText: 'among 2 monitors' }).waitFor();
    monitor.signal('SIGKILL');
    await monitor.ended;
    await page.locator('#notice-silent').waitFor();
    await page.keyboard.press('2');
    await page.locator('#notice-silent a[href="http://tm-02.example.net:81/#services"]').waitFor();
    await page.keyboard.press('1');
    await page.locator('#live[data-live="false"]').waitFor();
    await until('the last rows are shown', async () => (await rows(page).count()) === ALL);
    await cdn.trafficOps.setMode('refuse');
    const next = folder.start(t);
    await folder.untilOpen(next);
    await page.locator('#notice-silent').waitFor({ state: 'hidden' });
    await page.locator('#live[data-live="true"]').waitFor();
    // It started without Traffic Ops, so it uses its backup files.
    await page.locator('#notice-disk', { hasText: /backup files: .*ECONNREFUSED/ }).waitFor();
    await page.locator('#tile-snapshot', { hasText: 'backup files' }).waitFor();
    await page.close();
  });
});
