import assert from 'node:assert/strict';
import { test } from 'node:test';
import { httpServer } from '../../../monitor/testing/servers.ts';
import { browserOf, missingBrowser, openPage, phone, screens } from '../browser.ts';
import { rows, savedCsv, shows } from '../testing/page-checks.ts';
import { watchCdn, withPeerAt } from '../testing/watched-cdn.ts';

if (missingBrowser !== null) console.log(`SKIPPED: odd names in a browser: ${missingBrowser}`);

const names = ['constructor', '__proto__', '=1+1'];
const LONG_CACHEGROUP = 'a-cachegroup-with-a-very-long-name-in-the-north-east-of-the-united-states';

test('the web UI works with any name', { skip: missingBrowser ?? false }, async (t) => {
  // The peer reports none of the caches, so a lookup only finds the members that every object inherits.
  const peer = await httpServer(t, (_, response) => response.end('{"caches":{},"deliveryServices":{}}'));
  const monitors = withPeerAt(peer.port);
  const { cdn, url } = await watchCdn(t, {
    ownPorts: true,
    world: { edges: 3, mids: 0, cachegroups: 1, monitors, intervals: { health: 500, trafficOps: 500 } },
  });
  let text = JSON.stringify(cdn.world);
  for (const [index, { name }] of cdn.world.caches.entries())
    text = text.replaceAll(`"${name}"`, `"${names[index]}"`);
  cdn.trafficOps.replace(
    JSON.parse(text.replaceAll(`"${cdn.world.caches[0]?.cachegroup}"`, `"${LONG_CACHEGROUP}"`)),
  );
  const browser = await browserOf(t);

  for (const [device, screen] of screens) {
    await t.test(`${device}: details open, and the CSV file has no formula`, async () => {
      const { page, errors } = await openPage(browser, url, screen, '.row:has-text("constructor")');
      for (const name of names) {
        await rows(page).filter({ hasText: name }).click();
        await shows(page, '#drawer-title', name);
        await shows(page, '#drawer-body .opinions tr', /peer tm-02no verdict/);
        await page.goBack();
      }
      const saved = (await savedCsv(page, 'caches')).map((line) => line.split(',')[0]);
      assert.deepEqual(saved.sort(), ["'=1+1", '__proto__', 'constructor', '\uFEFFcache']);
      assert.deepEqual(errors, []);
      await page.close();
    });
  }

  await t.test("phone: a long cachegroup name leaves room for the cache's name", async () => {
    const { page } = await openPage(browser, url, phone, `.row:has-text("${LONG_CACHEGROUP}")`);
    const box = await rows(page).first().locator('.c-name').boundingBox();
    assert.ok(box !== null && box.width > phone.width / 2, `${box?.width} px`);
    for (const fragment of [`#caches?cachegroup=${LONG_CACHEGROUP}`, '#groups', '#events']) {
      await page.goto(`${url}${fragment}`);
      assert.equal(await page.evaluate(() => document.documentElement.scrollWidth), phone.width, fragment);
    }
    await page.close();
  });

  await t.test('the link can be copied from a page without TLS', async () => {
    const { page } = await openPage(browser, `${url}#caches?q=proto`);
    await page.context().grantPermissions(['clipboard-read']);
    await page.evaluate(
      'globalThis.realClipboard = navigator.clipboard; delete Navigator.prototype.clipboard',
    );
    await page.locator('#copy-link').click();
    await shows(page, '#copy-link', 'Copied');
    assert.equal(await page.evaluate('realClipboard.readText()'), `${url}#caches?q=proto`);
    await page.close();
  });
});
