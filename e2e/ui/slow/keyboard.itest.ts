import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../../common/testing/waiting.ts';
import { viewKeys, views } from '../../../monitor/ui/page/page-state.ts';
import { browserOf, desktop, missingBrowser, openPage } from '../browser.ts';
import { watchCdn } from '../testing/watched-cdn.ts';

if (missingBrowser !== null) console.log(`SKIPPED: the web UI by keyboard: ${missingBrowser}`);

test('the web UI with the keyboard', { skip: missingBrowser ?? false }, async (t) => {
  const { cdn, url } = await watchCdn(t, {
    world: { edges: 24, mids: 3, cachegroups: 6, intervals: { health: 2000 } },
  });
  const browser = await browserOf(t);
  const open = (hash = '', screen = desktop) => openPage(browser, `${url}${hash}`, screen);

  await t.test('moves from cache to cache, and to every view', async () => {
    const { page } = await open('#caches?sort=name');
    const selected = () => page.locator('.row[aria-selected="true"]:not([hidden]) .c-name').textContent();
    const names = cdn.world.caches.map(({ name }) => String(name)).sort();
    for (const [key, index] of [
      ['j', 0],
      ['j', 1],
      ['j', 2],
      ['k', 1],
      ['g', 0],
      ['G', names.length - 1],
    ] as const) {
      await page.keyboard.press(key);
      await until(`${key} selects ${names[index]}`, async () => (await selected()) === names[index]);
    }
    await page.keyboard.press('Enter');
    await until(
      'its details are open',
      async () => (await page.locator('#drawer-title').textContent()) === names.at(-1),
    );
    await page.keyboard.press('k');
    await until(
      'the details follow the selection',
      async () => (await page.locator('#drawer-title').textContent()) === names.at(-2),
    );
    await page.keyboard.press('Escape');
    await page.locator('#drawer').waitFor({ state: 'hidden' });
    await page.keyboard.press('?');
    await page.locator('#help').waitFor();
    await page.keyboard.press('Escape');
    await page.locator('#help').waitFor({ state: 'hidden' });
    for (const view of views) {
      await page.keyboard.press(viewKeys[view]);
      await page.locator(`#view-${view}`).waitFor();
    }
    await page.close();
  });

  await t.test('announces the selected cache to screen readers', async () => {
    const { page } = await open('#caches?sort=name');
    const active = () =>
      page.evaluate(() => {
        const id = document.activeElement?.getAttribute('aria-activedescendant') ?? '';
        return document.getElementById(id)?.querySelector('.c-name')?.textContent;
      });
    const [name] = cdn.world.caches.map(({ name }) => String(name)).sort();
    await page.keyboard.press('j');
    await until('it is the first', async () => (await active()) === name);
    await page.keyboard.press('S');
    await until('it is last, and still the same', async () => {
      const isMoved =
        (await page.locator('.row[aria-selected="true"]').getAttribute('aria-rowindex')) !== '2';
      return isMoved && (await active()) === name;
    });
    await page.keyboard.press('Enter');
    await page.locator('#drawer-close').focus();
    await page.keyboard.press('Escape');
    await until('the focus is back in the table', async () => (await active()) === name);
    await page.close();
  });

  await t.test('keys scroll the other views and the details', async () => {
    const { page } = await open('', { width: 800, height: 500 });
    const scrolls = async (place: string): Promise<void> => {
      // Chromium ends a smooth scroll early if the content changes, so a key may be needed twice.
      const press = (key: string, isThere: (top: number) => boolean) =>
        until(`${key} scrolls ${place}`, async () => {
          await page.keyboard.press(key);
          return isThere(await page.locator(place).evaluate(({ scrollTop }) => scrollTop));
        });
      for (const key of ['PageDown', 'ArrowDown', 'End']) {
        await press(key, (top) => top > 0);
        await press('Home', (top) => top === 0);
      }
    };
    await page.goto(`${url}#events?only=log`);
    await page.keyboard.press('4');
    await scrolls('#events-scroller');
    await page.locator('#tab-routes').click();
    await scrolls('#view-routes .scrolls');
    await page.keyboard.press('1');
    await page.keyboard.press('j');
    await page.keyboard.press('Enter');
    await page.locator('#drawer-body .opinions').waitFor();
    await page.keyboard.press('Tab');
    await scrolls('#drawer');
    await page.close();
  });

  await t.test('Enter opens the selected cache, even after a button was pressed', async () => {
    const { page } = await open();
    await page.locator('[data-show="available"]').press('Enter');
    await page.keyboard.press('j');
    await page.keyboard.press('Enter');
    await page.locator('#drawer-body .opinions').waitFor();
    await page.close();
  });

  await t.test('searches in the open view, and the URL contains the search', async () => {
    const { page } = await open();
    await page.keyboard.press('2');
    await page.keyboard.press('/');
    await page.keyboard.type('movi');
    const names = () => page.locator('#services-rows th').allTextContents();
    await until('one is left', async () => (await names()).join() === 'movies');
    await page.keyboard.press('Escape');
    await page.keyboard.press('4');
    await page.keyboard.press('/');
    await page.keyboard.type('nothing');
    assert.match(page.url(), /#events\?service=movi&event=nothing$/);
    await page.reload();
    assert.equal(await page.locator('#events-filter').inputValue(), 'nothing');
    await page.keyboard.press('Escape');
    await page.keyboard.press('2');
    assert.deepEqual(await names(), ['movies']);
    await page.keyboard.press('Escape');
    await page.waitForURL('**/#services');
    await until('all are there', async () => (await names()).length > 1);
    await page.close();
  });

  await t.test('sorts by the next column, and in reverse order', async () => {
    const { page } = await open();
    for (const [key, address] of [
      ['s', '#caches?sort=since'],
      ['s', '#caches?sort=name'],
      ['S', '#caches?sort=name&order=down'],
      ['s', '#caches?sort=cachegroup'],
    ] as const) {
      await page.keyboard.press(key);
      await page.waitForURL(`**/${address}`);
    }
    await page.close();
  });
});
