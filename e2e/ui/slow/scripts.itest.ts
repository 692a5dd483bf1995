import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missingBrowser } from '../browser.ts';
import { onBothScreens, startTwoGroups } from '../testing/two-groups.ts';

if (missingBrowser !== null) console.log(`SKIPPED: the scripts in a browser: ${missingBrowser}`);

test('a clone serves its TypeScript as JavaScript', { skip: missingBrowser ?? false }, async (t) => {
  const { urlOf } = await startTwoGroups(t);
  for (const url of [urlOf('emea'), urlOf('amer')]) {
    const policy = (await fetch(url)).headers.get('content-security-policy');
    assert.match(policy ?? '', /^default-src 'none'; script-src 'self'; style-src 'self';/);
    await onBothScreens(t, 'runs under the strict CSP', url, async (page) => {
      const loaded = await page.evaluate(() =>
        performance.getEntriesByType('resource').map(({ name }) => name),
      );
      assert.ok(loaded.includes(`${url}script.js`) && loaded.includes(`${url}page/dom.js`), loaded.join());
      assert.deepEqual(
        loaded.filter((name) => name.endsWith('.ts')),
        [],
      );
    });
  }
});
