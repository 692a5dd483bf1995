import assert from 'node:assert/strict';
import { test } from 'node:test';
import { desktop, launchBrowser, missingBrowser, openPage } from './browser.ts';
import { watchCdn } from './testing/watched-cdn.ts';

test('the web UI names the monitors that have another CDN file', {
  skip: missingBrowser ?? false,
}, async (t) => {
  const { folder, url } = await watchCdn(
    t,
    { world: { edges: 3, intervals: { health: 400 } } },
    { stat_polling: false },
  );
  const browser = await launchBrowser();
  t.after(() => browser.close());
  const { page } = await openPage(browser, url, desktop);
  assert.equal(await page.locator('#notice-files').isVisible(), false);
  const json = { ...JSON.parse((await folder.get('/api/overview')).text), differingFiles: ['tm-2', '<b>'] };
  await page.route('**/api/overview', (route) => route.fulfill({ json }));
  await page.locator('#notice-files', { hasText: 'differs from the copy on tm-2, <b>.' }).waitFor();
});
