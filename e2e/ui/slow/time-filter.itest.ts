import assert from 'node:assert/strict';
import { test } from 'node:test';
import { missingBrowser } from '../browser.ts';
import { axeFindings, savedCsv, shows } from '../testing/page-checks.ts';
import { onBothScreens, startTwoGroups } from '../testing/two-groups.ts';

if (missingBrowser !== null) console.log(`SKIPPED: time ranges in the web UI: ${missingBrowser}`);

test('time ranges in the web UI', { skip: missingBrowser ?? false }, async (t) => {
  const groups = await startTwoGroups(t);
  const [cache = assert.fail()] = groups.cachesOf('amer');
  const url = groups.urlOf('amer');
  await groups.cdn.farm.update(cache, { loadAverage: 99 });

  await onBothScreens(t, 'an empty night before the history does not look calm', url, async (page) => {
    await page.locator('#tab-events').click();
    await page.locator('#events-period').selectOption('12h');
    await shows(page, '#events-history[data-short="true"]', 'Anything earlier is unknown');
    await shows(page, '#events-all', cache);
    assert.match((await savedCsv(page, 'events')).join('\n'), new RegExp(cache));

    await page.locator('#events-period').selectOption('custom');
    await page.locator('#events-to').fill('2020-01-02T06:00');
    await shows(page, '#events-empty', '"From" is later than "To"');
    await page.locator('#events-from').fill('2020-01-01T22:00');
    await page.reload();
    for (const choice of ['Changes', 'Own log']) {
      await page.getByRole('button', { name: choice, exact: true }).click();
      await shows(page, '#events-history', 'Nothing is known about the chosen time');
      await shows(page, '#events-empty', 'No event matches');
      assert.equal((await savedCsv(page, 'events')).length, 1, choice);
    }
    assert.deepEqual(await axeFindings(page), []);
    await page.locator('#events-period').selectOption('1h');
    await shows(page, '#events-all', cache);
    assert.equal(new URL(page.url()).hash, '#events?only=log&period=1h');
  });

  await onBothScreens(t, 'the trend of the week is fetched only when it is shown', url, async (page) => {
    const ranges: (string | null)[] = [];
    page.on('request', (request) => ranges.push(new URL(request.url()).searchParams.get('range')));
    await page.locator('#tab-trends').click();
    await shows(page, '#trends-charts', 'Available capacity');
    assert.ok(!ranges.includes('7d'));
    await page.getByRole('button', { name: '7 d' }).click();
    await shows(page, '#trends-charts', 'Available capacity');
    await shows(page, '#trends-start', 'Anything earlier is unknown');
    assert.ok(ranges.includes('7d'));
  });
});
