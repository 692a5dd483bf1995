import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Locator } from 'playwright-core';
import { until } from '../../common/testing/waiting.ts';
import { HOUR_MS } from '../../monitor/history/availability.ts';
import { momentText } from '../../monitor/ui/page/time-filter.ts';
import { browserOf, missingBrowser, openPage } from './browser.ts';
import {
  axeFindings,
  faintTexts,
  greenParts,
  namesInOrder,
  pickMoment,
  rows,
  shows,
} from './testing/page-checks.ts';
import { CACHES, EDITS, startWithStoredDay } from './testing/stored-day.ts';
import { onBothScreens } from './testing/two-groups.ts';

if (missingBrowser !== null) console.log(`SKIPPED: a stored day in a browser: ${missingBrowser}`);

/** Returns the top and the height of each state's blocks. */
const shapesOf = (bar: Locator) =>
  bar.locator('path').evaluateAll((paths) =>
    paths.map((path) => {
      const { y, height } = (path as SVGGraphicsElement).getBBox();
      return `${y} ${height} ${path.getAttribute('d')?.match(/v\d+/)}`;
    }),
  );

test(`a stored day of ${CACHES} caches`, { skip: missingBrowser ?? false }, async (t) => {
  const { url, fromMs } = await startWithStoredDay(t);
  const TROUBLE = /down for 1 s, unknown for 1 min 30 s, out of service for 2 h 0 min, up for .*not recorded/;

  await onBothScreens(
    t,
    'each cache has a bar of its last day',
    `${url}#caches?sort=name`,
    async (page, device) => {
      await page.emulateMedia({ colorScheme: device === 'phone' ? 'dark' : 'light' });
      const barOf = (name: string, label: RegExp) =>
        rows(page).filter({ hasText: name }).getByRole('img', { name: label });
      const bar = barOf('edge-0000', TROUBLE);
      await bar.waitFor();
      assert.equal(new Set(await shapesOf(bar)).size, 5, 'each state has its own shape');
      const blip = await bar.locator('[data-kind="down"]').boundingBox();
      assert.ok(blip !== null && blip.width >= 2 && blip.height >= 10, 'an outage of a second is visible');

      const requested = new Set<string>();
      page.on('request', (request) => {
        const { pathname, searchParams } = new URL(request.url());
        if (pathname === '/api/availability')
          for (const name of searchParams.getAll('cache')) requested.add(name);
      });
      await page.keyboard.press('End');
      await barOf('edge-9999', /down for 1 h 0 min/).waitFor();
      await barOf('edge-9998', /UTC: up for/).waitFor();
      assert.ok(requested.size < 200, `${requested.size} caches were requested`);

      await page.keyboard.press('Home');
      await page.keyboard.press('Enter');
      await shows(
        page,
        '.day-runs',
        /not recorded.*unknown for 1 min 30 s.*out of service for 2 h.*down for 1 s/,
      );
      await shows(page, '.facts div', /^Address127\.0\.0\.1:\d+$/);
      assert.deepEqual(
        await page.locator('#drawer :is(.chart, .figure)', { hasText: /^(Load|Sending)/ }).count(),
        0,
      );
      assert.deepEqual(await faintTexts(page, 4.5), []);

      await page.goto(`${url}#outages`);
      await page.locator('#outages-rows').getByRole('img', { name: TROUBLE }).waitFor();
      await shows(page, '#outages-unknown', /1 cache was unknown for 1 min 30 s.*edge-0000/);
      await shows(page, '#outages-unknown', /unknown from .*:00:00 to .*:00:00 UTC/);
      assert.deepEqual(await axeFindings(page), []);
    },
  );

  const trends = `${url}#trends?range=7d`;
  await onBothScreens(
    t,
    'the trends have marks for edits and failovers',
    trends,
    async (page) => {
      await shows(page, '.mark-lane', `Edits: ${EDITS}`);
      await shows(page, '.mark-lane', 'Failovers: 1→');
      await shows(
        page,
        '#mark-events',
        /failover: from apac to amer.*\(tokyo, sydney\).*to emea.*\(singapore\)/,
      );
      assert.deepEqual(await page.locator('#trends-charts .figure-name').allTextContents(), [
        'Caches available',
        'Caches down',
      ]);
      const edits = page.getByRole('toolbar', { name: 'Edits' }).getByRole('button');
      const boxes = await edits.evaluateAll((marks) =>
        marks.map((mark) => mark.getBoundingClientRect().toJSON()),
      );
      assert.ok(
        boxes.length > 3 && boxes.every(({ left }, at) => left >= (boxes[at - 1]?.right ?? 0)),
        'marks overlap',
      );
      assert.deepEqual(await axeFindings(page), []);

      await page.locator('#view-trends .scrolls').focus();
      for (const key of ['Tab', 'Home', 'ArrowRight', 'ArrowLeft']) await page.keyboard.press(key);
      assert.equal(await edits.first().getAttribute('aria-pressed'), 'true');
      await page.keyboard.press('End');
      await shows(page, '#mark-events li:first-child', `<${EDITS} →`);
      await page.locator('#trends-charts .mark-line').first().waitFor({ state: 'attached' });
      for (const key of ['Tab', 'Tab', 'Enter']) await page.keyboard.press(key);
      await shows(page, '#events-all .incident-members:not([hidden])', `<${EDITS} →`);

      await page.goto(`${url}#events?only=causes&event=apac`);
      await shows(page, '#events-all .event', /3 cachegroups.*failover: from apac/);
      await page.mouse.move(0, 0);
      const background = () =>
        page
          .locator('#events-all .event')
          .first()
          .evaluate((line) => getComputedStyle(line).backgroundColor);
      await until('a cause does not look selected', async () => (await background()) === 'rgba(0, 0, 0, 0)');
    },
    { ready: '.trend-mark' },
  );

  const inHour = (hour: number) => fromMs + (hour + 0.5) * HOUR_MS;
  const browser = await browserOf(t);
  const { page, errors } = await openPage(browser, `${url}#caches?at=${momentText(inHour(20))}`);

  await t.test('a past moment has the one cache that was down, and steps to the hour before', async () => {
    await shows(page, '#past-caches', /9,999 of 10,000.*1 down/s);
    assert.equal((await namesInOrder(page))[0], 'edge-9999');
    assert.ok((await page.locator('#caches-grid .row').count()) < 120);
    await page.getByRole('button', { name: '−1 h' }).click();
    await shows(page, '#past-caches', /10,000 of 10,000.*none down/s);
  });

  const unknowns: [what: string, atMs: number, notice: string][] = [
    ['a gap', inHour(15), 'This monitor has no record from'],
    ['a time before the history', inHour(-24), 'The history starts later'],
    ['the future', inHour(72), 'This time is in the future'],
  ];
  for (const [what, atMs, notice] of unknowns)
    await t.test(`shows ${what} as unknown`, async () => {
      await pickMoment(page, atMs);
      await shows(page, '#past-notices', notice);
      await shows(page, '[data-show="waiting"]', `Unknown ${CACHES}`);
      assert.equal(await greenParts(page), 0);
    });
  assert.deepEqual(errors, []);

  await t.test('shows no states of another time while the monitor fails to answer', async () => {
    await pickMoment(page, inHour(19));
    await shows(page, '#count-available', `${CACHES}`);
    await page.route('**/api/moment?*', (route) => route.fulfill({ status: 503 }));
    await pickMoment(page, inHour(20));
    await shows(page, '#notice-failing', 'the past moment');
    assert.equal(await greenParts(page), 0);
    await page.unroute('**/api/moment?*');
    await shows(page, '#count-down', /^1$/);
  });
});
