import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { until } from '../../common/testing/waiting.ts';
import { browserOf, desktop, missingBrowser, openPage } from './browser.ts';
import { type FileCachegroup, watchFile } from './testing/file-cdn.ts';
import { axeFindings, faintTexts, rows, shows } from './testing/page-checks.ts';
import { onBothScreens } from './testing/two-groups.ts';

if (missingBrowser !== null) console.log(`SKIPPED: the map in a browser: ${missingBrowser}`);

const skip = missingBrowser ?? false;
const onMap = { ready: '#map-dots a' };

/** Returns the middle of each dot as a share of the map's width and height, and the number that others hide. */
const dotsIn = (page: Page) =>
  page.evaluate(() => {
    const frame = document.querySelector('#map')?.getBoundingClientRect() ?? new DOMRect();
    const dots = [...document.querySelectorAll<HTMLElement>('#map-dots a')].map((link) => {
      const { x, y, width, height } = link.getBoundingClientRect();
      return {
        name: link.dataset['cachegroup'] ?? '',
        x: x + width / 2 - frame.x,
        y: y + height / 2 - frame.y,
      };
    });
    return {
      at: Object.fromEntries(
        dots.map(({ name, x, y }) => [name, { x: x / frame.width, y: y / frame.height }]),
      ),
      outside: dots.filter(({ x, y }) => x < 0 || y < 0 || x > frame.width || y > frame.height).length,
      hidden: dots.filter((one) =>
        dots.some((other) => other !== one && Math.hypot(one.x - other.x, one.y - other.y) < 6),
      ).length,
    };
  });

const focused = (page: Page) => page.evaluate(() => document.activeElement?.getAttribute('aria-label'));

test('the map of a small CDN', { skip }, async (t) => {
  const url = await watchFile(t, [
    { name: 'london', at: [51.5, -0.1] },
    { name: 'nairobi', at: [-1.3, 36.8], isDead: true },
    { name: 'denver', at: [39.7, -105] },
    { name: 'lab' },
  ]);

  await onBothScreens(
    t,
    'shows each cachegroup in its place, and what is down first',
    `${url}#map`,
    async (page) => {
      await shows(page, '#map-news', /^✕nairobi Down$/);
      const { at, outside, hidden } = await dotsIn(page);
      const order = (key: 'x' | 'y') =>
        Object.entries(at)
          .sort(([, a], [, b]) => a[key] - b[key])
          .map(([name]) => name);
      assert.deepEqual(
        [order('x'), order('y'), outside, hidden],
        [['denver', 'london', 'nairobi'], ['london', 'denver', 'nairobi'], 0, 0],
      );
      const isOnLand = await page.evaluate(() => {
        const land = document.querySelector<SVGPathElement>('#map-land');
        const {
          x = 0,
          y = 0,
          width = 0,
          height = 0,
        } = document.querySelector('#map-dots a')?.getBoundingClientRect() ?? {};
        const middle = new DOMPoint(x + width / 2, y + height / 2).matrixTransform(
          land?.getScreenCTM()?.inverse(),
        );
        return [middle, new DOMPoint(middle.x + 40, middle.y)].map((point) => land?.isPointInFill(point));
      });
      assert.deepEqual(isOnLand, [true, false], 'Nairobi is on land, with the Indian Ocean to its east');
      await shows(page, '#map-unplaced', /no coordinates.*lab$/);
      for (const colorScheme of ['light', 'dark'] as const) {
        await page.emulateMedia({ colorScheme });
        assert.deepEqual([await axeFindings(page), await faintTexts(page, 4.5)], [[], []], colorScheme);
      }
      const [news, map] = await Promise.all(
        ['#map-news', '#map'].map((one) => page.locator(one).boundingBox()),
      );
      assert.ok(news !== null && news !== undefined && news.y < (map?.y ?? 0) && news.y < 300);
    },
    onMap,
  );

  const browser = await browserOf(t);

  await t.test('works by keyboard', async () => {
    const { page } = await openPage(browser, url, desktop);
    await page.keyboard.press('m');
    await shows(page, '#map-news', 'nairobi Down');
    const labels = [];
    for (const key of ['ArrowDown', 'ArrowDown', 'ArrowDown', 'End']) {
      await page.keyboard.press(key);
      labels.push(await focused(page));
    }
    assert.deepEqual(labels, [
      'nairobi: Down, 0 of 1 up',
      'denver: Up, 1 of 1 up',
      'lab: Up, 1 of 1 up',
      'london: Up, 1 of 1 up',
    ]);
    await shows(page, '#map-caption', 'london: Up');
    for (const key of '++++') await page.keyboard.press(key);
    const inView = async (name: string) =>
      Object.values((await dotsIn(page)).at[name] ?? {}).every((share) => share > 0 && share < 1);
    await until(
      'the zoom stays on the focus',
      async () => (await inView('london')) && !(await inView('nairobi')),
    );
    await page.keyboard.press('Home');
    await until('the map follows the focus', () => inView('nairobi'));
    await page.keyboard.press('0');
    await until('all are in view again', async () => (await dotsIn(page)).outside === 0);
    await page.keyboard.press('Enter');
    await shows(page, '#caches-count', /^1 of 4$/);
    await shows(page, '#caches-grid .rows .c-name', 'nairobi-0');
    await page.close();
  });

  await t.test(
    'hides the tiles and tabs that this CDN has no use for, unless a link leads there',
    async () => {
      const { page } = await openPage(browser, url, desktop);
      await page.locator('#live[data-live="true"]').waitFor();
      const tabs = () =>
        page.locator('.tabs a:visible').evaluateAll((all) => all.map(({ id }) => id.slice(4)).join(' '));
      assert.equal(await tabs(), 'caches map events outages trends cachegroups routes');
      assert.equal(
        await page
          .locator(
            ':is(#tile-bandwidth, #tile-services, #tile-disputed, #tile-routers, #filter-type, #show-disputed):visible',
          )
          .count(),
        0,
      );
      await page.goto(`${url}#reach`);
      await shows(page, '#reach-empty', 'has no groups');
      assert.match(await tabs(), /^caches map reach events/);
      await page.close();
    },
  );

  await t.test('lists the cachegroups until the map loads', async () => {
    const { page } = await openPage(browser, url, desktop);
    // The page must try again although the coordinates stay the same.
    await page.route('**/api/places', async (route) =>
      route.fulfill({ json: await (await route.fetch()).json(), headers: { etag: '"unchanged"' } }),
    );
    await page.route('**/map/d3-geo.js', (route) => route.abort());
    await page.keyboard.press('m');
    await shows(page, '#map-unplaced', /did not load.*nairobi.*denver/);
    await page.unroute('**/map/d3-geo.js');
    await page.locator(onMap.ready).first().waitFor();
    await page.close();
  });
});

test('the map of one city shows every cachegroup, and a coast', { skip }, async (t) => {
  const url = await watchFile(
    t,
    ['a', 'b', 'c', 'd', 'e'].map((name) => ({ name: `ams-${name}`, at: [52.37, 4.9] })),
  );
  await onBothScreens(
    t,
    'no dot hides another',
    `${url}#map`,
    async (page) => {
      const { at, outside, hidden } = await dotsIn(page);
      assert.deepEqual([Object.keys(at).length, outside, hidden], [5, 0, 0]);
    },
    onMap,
  );
});

test('without any coordinates, the map is a list', { skip }, async (t) => {
  const url = await watchFile(t, [{ name: 'rack-1' }, { name: 'rack-2', isDead: true }]);
  await onBothScreens(
    t,
    'the worst comes first',
    `${url}#map`,
    async (page) => {
      await shows(page, '#map-unplaced .marks', /^✕rack-2rack-1$/);
      assert.equal(await page.locator('#map').isVisible(), false);
      assert.deepEqual(await axeFindings(page), []);
    },
    { ready: '#map-unplaced a' },
  );
});

test('the map of 10,000 caches in 1,000 cachegroups', { skip }, async (t) => {
  const cities = [
    [40.7, -74],
    [51.5, 0],
    [35.7, 139.7],
    [-23.5, -46.6],
    [-33.9, 151.2],
  ] as const;
  const cachegroups = Array.from({ length: 1000 }, (_, index): FileCachegroup => {
    const [latitude, longitude] = cities[index % cities.length] ?? [1, 1];
    return {
      name: `cg-${index}`,
      at: [latitude + (index % 7), longitude + (index % 11)],
      caches: 10,
      isDead: index % 50 === 2,
    };
  });
  const url = await watchFile(t, cachegroups);
  await onBothScreens(
    t,
    'a regional fault stands out',
    `${url}#map`,
    async (page, device) => {
      await shows(page, '#map-news', /^✕cg-102 Down.*and 8 more$/);
      const { at, outside, hidden } = await dotsIn(page);
      assert.deepEqual([Object.keys(at).length, outside, hidden], [1000, 0, 0]);
      assert.equal(await page.locator('#map-dots [data-mark="down"]').count(), 20);
      await page.keyboard.press('1');
      const first = rows(page).filter({ hasText: 'cg-102-0' });
      await first.waitFor();
      const top = (await first.boundingBox())?.y ?? Number.NaN;
      assert.ok(top < 844 / 2, `${device}: the first cache that is down starts at ${top} px`);
    },
    onMap,
  );
});
