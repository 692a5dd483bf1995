import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { until } from '../../common/testing/waiting.ts';
import { missingBrowser } from './browser.ts';
import { axeFindings, faintTexts, shows } from './testing/page-checks.ts';
import { onBothScreens, startTwoGroups } from './testing/two-groups.ts';

if (missingBrowser !== null) console.log(`SKIPPED: who reaches whom, in a browser: ${missingBrowser}`);

const skip = missingBrowser ?? false;
const onReach = { ready: '#reach .cell' };

/** Waits until a row has these signs, for amer and emea. A sign in brackets polls the cachegroup. */
const hasRow = (page: Page, name: string, signs: string) =>
  until(
    `${name} has ${signs}`,
    async () => {
      const row = page.locator('#reach tbody tr', { has: page.getByRole('link', { name, exact: true }) });
      const cells = await row
        .locator('.cell')
        .evaluateAll((all) =>
          all.map((cell) => (cell.hasAttribute('data-polls') ? `[${cell.textContent}]` : cell.textContent)),
        );
      return cells.join(' ') === signs;
    },
    120_000,
  );

/** What `/api/reach` says of a large CDN with one cut path. */
function largeReach(): object {
  const cachegroups = Array.from({ length: 1000 }, (_, index) => `cg-${index}`);
  const names = Array.from({ length: 12 }, (_, index) => `group-${index}`);
  const groups = names.map((name, from) => ({
    ...{ name, isHeard: true, groups: names.map(() => 'yes') },
    cachegroups: cachegroups.map((_, to) => (from === 7 && to === 999 ? 'no' : 'yes')),
  }));
  return { cachegroups, groups };
}

test('the matrix and the map show a cut path and a dead group', { skip }, async (t) => {
  const groups = await startTwoGroups(t, { hasOwnNetwork: true, monitorCfg: { group_failover_ms: 2000 } });
  const [cut = '', other = ''] = groups.cachegroupsOf('emea');
  const url = groups.urlOf('amer');

  await onBothScreens(
    t,
    'all reach all',
    `${url}#reach`,
    async (page) => {
      await hasRow(page, cut, '✓ [✓]');
      for (const group of ['emea', 'amer']) await hasRow(page, group, '✓');
    },
    onReach,
  );

  await onBothScreens(
    t,
    'the one cut path of 12 groups and 1,000 cachegroups comes first',
    url,
    async (page) => {
      await page.route('**/api/reach', (route) => route.fulfill({ json: largeReach() }));
      await page.keyboard.press('r');
      await shows(page, '#reach-cachegroups tr:nth-child(2)', /^cg-999.*not from group-7$/);
      await page.locator('#reach-more', { hasText: '900 left' }).click();
      await shows(page, '#reach-more', '800 left');
    },
  );

  for (const cachegroup of groups.cachegroupsOf('emea').slice(0, 1)) groups.network?.set(cachegroup, 'reset');
  await onBothScreens(
    t,
    "another group's lost path comes first",
    `${url}#reach`,
    async (page) => {
      await hasRow(page, cut, '[✓] ✕');
      await shows(page, '#reach-cachegroups tr:nth-child(2)', new RegExp(`^${cut}.*not from emea$`));
      for (const colorScheme of ['light', 'dark'] as const) {
        await page.emulateMedia({ colorScheme });
        assert.deepEqual([await axeFindings(page), await faintTexts(page, 4.5)], [[], []], colorScheme);
      }
      await shows(
        page,
        '#notice-path-lost',
        new RegExp(`emea cannot reach \\d caches of ${cut}, but amer can`),
      );
      await page.keyboard.press('/');
      await page.keyboard.type(other);
      await until('one row is left', async () => (await page.locator('#reach tbody a').count()) === 1);
      await page.keyboard.press('Escape');
      await page.keyboard.press('m');
      await shows(page, '#map-news', new RegExp(`${cut} Path lost.*amer takes ${cut} from group emea`));
      await page.locator('#map-failovers[d^="M"]').waitFor({ state: 'attached' });
    },
    onReach,
  );

  await groups.fleet.kill(groups.monitorOf('emea'));
  await onBothScreens(
    t,
    'what a dead group reaches is unknown',
    `${url}#reach`,
    async (page) => {
      await hasRow(page, 'emea', '✕');
      await hasRow(page, 'amer', '?');
      await hasRow(page, other, '[✓] ?');
      await shows(page, '#reach-head', 'emea no news');
      await page.keyboard.press('m');
      await shows(page, '#map-news', new RegExp(`Group emea is lost: group amer takes .*${other}`));
      await shows(page, '#map .hub[data-lost="true"]', '✕ emea');
    },
    onReach,
  );
});
