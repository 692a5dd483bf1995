import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import type { Moment } from '../../monitor/api/moment-route.ts';
import { momentText } from '../../monitor/ui/page/time-filter.ts';
import { healthy } from '../../sim/simulated-cache.ts';
import { missingBrowser } from './browser.ts';
import {
  axeFindings,
  faintTexts,
  greenParts,
  namesInOrder,
  pickMoment,
  rows,
  savedCsv,
  shows,
  sortBy,
} from './testing/page-checks.ts';
import { onBothScreens, startTwoGroups } from './testing/two-groups.ts';

if (missingBrowser !== null) console.log(`SKIPPED: a past moment in a browser: ${missingBrowser}`);

const options = { skip: missingBrowser ?? false };

test('two groups, before, during and after a total outage', options, async (t) => {
  const { cdn, fleet, monitorOf, urlOf, cachegroupsOf, cachesOf } = await startTwoGroups(t, {
    cdn: { world: { mids: 0 } },
  });
  const read = async (route: string) => JSON.parse((await monitorOf('emea').folder.get(route)).text);
  const url = urlOf('emea');
  /** Returns a moment of which the history says what `holds` expects. It is old enough to stay that way. */
  const momentWhen = async (what: string, holds: (moment: Moment) => boolean) => {
    let atMs = 0;
    await until(what, async () => {
      atMs = Math.floor(Date.now() / 1000 - 1) * 1000;
      return holds(await read(`/api/moment?at=${atMs}`));
    });
    return atMs;
  };
  const [dead = ''] = cachegroupsOf('emea');
  const failed = cdn.world.caches.filter(({ cachegroup }) => cachegroup === dead).map(({ name }) => name);
  const slow = cachesOf('amer').at(-1);
  assert.ok(slow !== undefined);

  const calmMs = await momentWhen('the history has begun', ({ caches }) => caches.available === 12);
  await cdn.farm.update(slow, { latencyMs: 1400 });
  for (const name of failed) await cdn.farm.update(name, { notAvailable: true });
  const downMs = await momentWhen('a cachegroup is down', ({ caches }) => caches.down === 3);
  await onBothScreens(
    t,
    'which cache is slow, even if another group polls it?',
    url,
    async (page, device) => {
      await sortBy(page, '#sort', 'healthMs', 'Response');
      if (device === 'phone') await page.locator('#view-caches [data-key="descending"]').click();
      await until('it is first', async () => (await namesInOrder(page))[0] === slow);
      const cell = rows(page).filter({ hasText: slow }).locator('.c-poll[data-slow="true"]');
      await cell.filter({ hasText: /^[\d.]+ s$/ }).waitFor();
      const [head = '', ...lines] = await savedCsv(page, 'caches');
      assert.match(head, /,response time \(ms\)$/);
      assert.match(lines.find((line) => line.startsWith(slow)) ?? '', /,\d{4,}$/);
    },
  );
  await cdn.farm.update(slow, { latencyMs: 0 });
  for (const name of failed) await cdn.farm.update(name, { notAvailable: false });
  await until('they are back', async () => (await read('/api/overview')).caches.up === 12);

  for (const { name } of cdn.world.caches) await cdn.farm.update(name, { behaviour: { kind: 'close' } });
  const refusedMs = await momentWhen('routers get no answer', ({ refusal }) => refusal !== null);
  await onBothScreens(
    t,
    'nothing looks well in a total outage',
    url,
    async (page) => {
      await shows(page, '#notice-polls.bad', /^Total outage: no cache works for .*amer/);
      await shows(page, '#notice-starting.bad', 'Routers get no answer');
      assert.doesNotMatch(await page.locator('.notices').innerText(), /another host|own network/);
      await shows(page, '#tile-caches[data-level="bad"]', /\? of 12.*no verdicts/s);
      await shows(page, '#tile-routers[data-level="bad"]', 'refused');
      await shows(page, '#tile-groups[data-level="bad"]', '2 monitors refusing routers');
      await shows(page, '#count-available', /^0$/);
      await page.locator('#show-unconfirmed').click();
      await shows(page, '.row[data-condition="unconfirmed"] .c-state', /^\?Unconfirmed$/);
      // The time counts from the outage, so it has a known start.
      await shows(page, '.row[data-condition="unconfirmed"] .c-since', /^\d+ (s|min)$/);
      await page.getByRole('button', { name: 'Clear' }).click();
      assert.equal(await greenParts(page), 0);
      assert.match(await page.title(), /^total outage/);
      assert.deepEqual(await axeFindings(page), []);
      await rows(page).filter({ hasText: 'Unconfirmed' }).first().click();
      await shows(page, '#drawer-body .verdict', 'Unconfirmed');
    },
    { expectedErrors: /503 .*PeerStates/ },
  );
  for (const { name } of cdn.world.caches) await cdn.farm.update(name, { behaviour: healthy });
  await fleet.untilOpen();

  await onBothScreens(t, 'what did routers get then?', url, async (page, device) => {
    await page.emulateMedia({ colorScheme: device === 'phone' ? 'dark' : 'light' });
    await shows(page, '#count-available', /^12$/);
    await page.locator('#past-open').click();
    await pickMoment(page, downMs);
    await shows(page, '#past-caches[data-level="bad"]', /9 of 12.*3 down/s);
    assert.deepEqual((await namesInOrder(page)).slice(0, 3), failed.toSorted());
    assert.equal(page.url(), `${url}#caches?at=${momentText(downMs)}`);

    // It cannot be mistaken for the present, and the link shows the same.
    await page.reload();
    await shows(page, '#count-down', /^3$/);
    await shows(page, '#past-banner', `Past: ${momentText(downMs).replace('T', ' ')} UTC`);
    await shows(page, '#live', 'not live');
    assert.match(await page.title(), /^Past: /);
    assert.equal(await page.locator('#tile-caches').isVisible(), false);
    assert.deepEqual([await axeFindings(page), await faintTexts(page, 4.5)], [[], []]);
    assert.match((await savedCsv(page, 'caches'))[1] ?? '', /^[\w-]+,down,/);

    // Tabs, links and details stay at that time.
    await page.locator('#tab-map').click();
    await page.locator(`#map [data-cachegroup="${dead}"] [data-mark="down"]`).waitFor();
    await page.locator('#map-news a', { hasText: dead }).click();
    await shows(page, '#scope', '0 of 3 caches available');
    await rows(page).first().click();
    await shows(page, '#drawer-body', /Past: .*Down/s);
    await page.locator('#drawer-close').click();
    await page.waitForURL(({ hash }) => !hash.includes('&cache='));
    await page.getByRole('button', { name: 'Clear' }).click();
    await page.locator('#tab-groups').click();
    await shows(page, '#past-note', 'The history does not have the state of each monitor.');
    assert.equal(await page.locator('#view-groups').isVisible(), false);
    await page.locator('#tab-caches').click();

    await pickMoment(page, calmMs);
    await shows(page, '#past-caches[data-level="good"]', '12 of 12');
    await pickMoment(page, refusedMs);
    await shows(page, '#past-notices .bad', 'Routers got no answer from emea-0');
    await shows(page, '#past-routers[data-level="bad"]', 'refused');
    assert.equal(await greenParts(page), 0);

    await page.getByRole('button', { name: 'Back to now' }).click();
    await shows(page, '#count-available', /^12$/);
    await page.locator('#tile-caches').waitFor();
    assert.deepEqual([page.url(), await page.locator('#past-banner').isVisible()], [`${url}#caches`, false]);
    await page.goBack();
    await shows(page, '#past-routers', 'refused');
  });
});
