import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../../common/testing/waiting.ts';
import { browserOf, missingBrowser, openPage } from '../browser.ts';
import { axeFindings, namesInOrder, shows } from '../testing/page-checks.ts';
import { watchCdn } from '../testing/watched-cdn.ts';

const parameters = {
  'health.min.available.percent': 75,
  'health.hold.max.ms': 8000,
  'health.errors.max.percent': 30,
};

test('the web UI explains protected caches', { skip: missingBrowser ?? false }, async (t) => {
  const { cdn, url } = await watchCdn(t, {
    world: {
      edges: 12,
      mids: 0,
      cachegroups: 2,
      formats: ['stats_over_http'],
      intervals: { health: 400 },
      profile: { parameters },
    },
  });
  const [[first, second] = [], [broken, worse] = []] = Map.groupBy(
    cdn.world.caches,
    ({ cachegroup }) => cachegroup,
  ).values();
  assert.ok(first && second && broken && worse);
  await cdn.farm.update(broken.name, { errorShare: 0.6 });
  await cdn.farm.update(worse.name, { errorShare: 0.2 });
  const browser = await browserOf(t);
  const { page, errors } = await openPage(browser, `${url}#caches?cache=${first.name}`);
  const lists = (...names: string[]) =>
    until(`only ${names} are listed`, async () => String(await namesInOrder(page)) === String(names));

  await t.test('a held cache says when it returns', async () => {
    await cdn.farm.update(first.name, { loadAverage: 30 });
    await shows(page, '#drawer-body .badge', '✕ Held');
    await shows(page, '#drawer-body .reason', /held until [\d:]+ UTC, first overload/);
    await shows(page, '#drawer-body .note', /^It returns at [\d:]+ UTC/);
    await shows(
      page,
      '#drawer-body .facts',
      'minimum of 75 % in the cachegroup, minimum of 50 % in the CDN, holds of up to 8 s',
    );
  });

  await t.test('kept caches are one click away, and are not disputed', async () => {
    await cdn.farm.update(second.name, { loadAverage: 30 });
    await shows(page, '#drawer-body .reason', 'kept available: only 4 of 6 caches pass their thresholds');
    await page.locator('#notice-kept a').click();
    await lists(first.name, second.name);
    assert.equal(await page.locator('#count-disputed').textContent(), '0');
    const read = async (route: string) => (await fetch(url + route)).json();
    const { since } = await read(`api/cache?name=${second.name}`);
    const { changes } = await read(`api/changes?cache=${second.name}&q=kept`);
    assert.deepEqual(since, { timeMs: changes[0].timeMs, isLonger: false });
  });

  await t.test('outliers show their share and that of their cachegroup', async () => {
    await shows(page, '#notice-errors', new RegExp(`${broken.name} \\(\\d+ %, ejected\\), ${worse.name}`));
    await page.locator('#notice-errors a').click();
    await lists(broken.name, worse.name);
    await shows(page, '#caches-grid .c-state', 'Ejected');
    await shows(page, '#caches-grid .c-reason', /^5xx far above its cachegroup \(\d+ %, cachegroup/);
    assert.deepEqual(await axeFindings(page), []);
  });

  await t.test('the events have the start and the end of being kept', async () => {
    for (const { name } of [first, second]) await cdn.farm.update(name, { loadAverage: 1 });
    await page.goto(`${url}#events?event=kept`);
    await shows(page, '#events-all .event-what', /^kept available: .*only 4 of 6/);
    await shows(page, '#events-all .event-what', /it passes its thresholds; no longer kept available/);
    assert.deepEqual(errors, []);
  });
});
