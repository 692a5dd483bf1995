import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Page } from 'playwright-core';
import { until } from '../../../common/testing/waiting.ts';
import { hasOpenssl } from '../../../sim/sites/certificates.ts';
import { browserOf, desktop, missingBrowser, openPage, phone } from '../browser.ts';
import { RunningDemo } from '../running-demo.ts';
import { axeFindings, shows } from '../testing/page-checks.ts';

const missing = missingBrowser ?? (hasOpenssl() ? null : 'there is no openssl');
if (missing !== null) console.log(`SKIPPED: the demo with sites: ${missing}`);

const cardOf = (page: Page, site: string) =>
  page.locator('.card').filter({ has: page.locator('h3', { hasText: site }) });

const cardShows = (page: Page, site: string, hasText: RegExp): Promise<void> =>
  cardOf(page, site).filter({ hasText }).waitFor();

test('the demo shows three sites, one of which is cut off and returns', {
  skip: missing ?? false,
}, async (t) => {
  const demo = await RunningDemo.start(['--sites', '--port', '23600']);
  t.after(async () => {
    demo.kill();
    await demo.ended;
  });
  const browser = await browserOf(t);
  const [url = ''] = demo.pages.get('london') ?? [];
  const { page, errors, foreignRequests } = await openPage(browser, `${url}#groups`, desktop, '.card');
  const narrates = (line: RegExp, from: number): Promise<void> =>
    until(`the demo prints ${line}`, () => line.test(demo.output.slice(from)));
  // A request may time out on a busy machine.
  const metrics = (): Promise<string> =>
    fetch(`${url}metrics`)
      .then((response) => response.text())
      .catch(() => '');
  const hasMetric = (line: string): Promise<void> =>
    until(line, async () => (await metrics()).includes(`\n${line}\n`));

  await t.test('the other sites are reachable, and are not linked', async () => {
    await shows(page, '#site-head', /london · listed in the snapshot · certificate expires/);
    for (const site of ['new-york', 'tokyo']) await cardShows(page, site, /^[\w-]+sitereachable/);
    await shows(page, '#tile-groups', /3 of 3/);
    assert.deepEqual(await page.locator('.members a').allTextContents(), ['lon-0', 'lon-1']);
    await hasMetric('tm_site_reachable{site="london",other_site="tokyo"} 1');
    await hasMetric('tm_cachegroups_unassigned 0');
    await page.goto(`${url}#groups?cache=edge-tokyo-01`);
    await shows(page, '#drawer', /Polled bysite tokyo/);
    await page.keyboard.press('Escape');
  });

  await t.test('both sides of a cut take over', async () => {
    const from = demo.output.length;
    await demo.ask('cut');
    await narrates(/(london|new-york) takes over .*tokyo/, from);
    await narrates(/tokyo takes over .*london/, from);
    await narrates(/tokyo takes over .*new-york/, from);
    await cardShows(page, 'tokyo', /unreachable.*london has taken over/);
    await shows(page, '#site-head', /has taken over/);
    await shows(page, '#tile-groups', /1 site lost/);
    await page.keyboard.press('r');
    await shows(page, '#reach-groups tr:nth-child(2)', /^tokyo✕✕no group is known to reach it$/);
    await page.keyboard.press('m');
    await shows(page, '#map-news', /Site tokyo is lost: .*site london takes /);
    await page.keyboard.press('3');
    await hasMetric('tm_site_silent{site="london",other_site="tokyo"} 1');
    await hasMetric('tm_site_certificate_rejected{site="london",other_site="tokyo"} 0');
    await hasMetric('tm_cachegroups_unassigned 0');
  });

  await t.test('they give the cachegroups back', async () => {
    const from = demo.output.length;
    await demo.ask('back');
    await narrates(/(london|new-york) gives back .*tokyo/, from);
    await narrates(/tokyo gives back .*london/, from);
    await cardShows(page, 'tokyo', /^tokyositereachable/);
    await hasMetric('tm_site_cachegroups_taken_over{site="london"} 0');
  });

  await t.test('a rejected certificate and another split are named, also on a phone', async () => {
    await page.route('**/api/monitor-groups*', async (route) => {
      const json = await (await route.fetch()).json();
      const [newYork, tokyo] = json.site.others;
      newYork.split = 'another';
      const error = 'its certificate has expired';
      Object.assign(tokyo, { state: 'certificate', split: null, error, shortError: error });
      await route.fulfill({ json });
    });
    await page.setViewportSize(phone);
    await shows(page, '#notice-sites', /rejected between this site and tokyo.*disagrees with new-york/);
    await cardShows(page, 'tokyo', /certificate rejected.*its certificate has expired/);
    await cardShows(page, 'new-york', /splits the CDN differently/);
    assert.ok(await page.evaluate((width) => document.documentElement.scrollWidth <= width, phone.width));
    assert.deepEqual(await axeFindings(page), []);
    await page.unrouteAll({ behavior: 'wait' });
  });

  assert.deepEqual([errors, foreignRequests], [[], []]);
  assert.equal(await demo.stop(), 0, demo.output);
});
