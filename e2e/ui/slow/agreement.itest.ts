import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../../common/testing/waiting.ts';
import { httpServer } from '../../../monitor/testing/servers.ts';
import { views } from '../../../monitor/ui/page/page-state.ts';
import { browserOf, missingBrowser, openPage, screens } from '../browser.ts';
import { axeFindings, namesInOrder, savedCsv, shows } from '../testing/page-checks.ts';
import { watchCdn, withPeerAt } from '../testing/watched-cdn.ts';

if (missingBrowser !== null) console.log(`SKIPPED: peers in a browser: ${missingBrowser}`);

/** The CrStates of a peer that has these verdicts. */
const statesOf = (verdicts: Record<string, boolean>): string =>
  JSON.stringify({
    caches: Object.fromEntries(
      Object.entries(verdicts).map(([name, isAvailable]) => [
        name,
        { isAvailable, ipv4Available: isAvailable },
      ]),
    ),
    deliveryServices: {},
  });

test('the web UI shows whether the monitors agree', { skip: missingBrowser ?? false }, async (t) => {
  /** The peer's response, or null to close the connection. */
  let answer: string | null = null;
  const peer = await httpServer(t, (request, response) => {
    if (answer === null) request.socket.destroy();
    else response.writeHead(request.url?.startsWith('/publish/') ? 200 : 404).end(answer);
  });
  const monitors = withPeerAt(peer.port);
  const { cdn, url } = await watchCdn(t, {
    world: { edges: 6, mids: 0, cachegroups: 2, monitors, intervals: { health: 500, peers: 500 } },
  });
  const [downHere, downThere] = cdn.world.caches.map(({ name }) => name);
  assert.ok(downHere !== undefined && downThere !== undefined);
  const browser = await browserOf(t);

  await t.test('a peer that has never answered is lost', async () => {
    const { page } = await openPage(browser, `${url}#groups`, undefined, '.card');
    await shows(page, '.members li', /tm-02lost for > \d+ s/);
    await shows(page, '.card .badge', '1 of 2 members live');
    await page.close();
  });

  for (const [device, screen] of screens) {
    const { page, errors } = await openPage(browser, url, screen);

    await t.test(`${device}: disputed caches are counted on top, and a click lists them`, async () => {
      answer = statesOf({ [downHere]: true, [downThere]: true });
      await shows(page, '#tile-disputed[data-level="good"]', /0\s*among 2 monitors/);
      answer = statesOf({ [downHere]: true, [downThere]: false });
      await cdn.farm.update(downHere, { loadAverage: 40 });
      await shows(page, '#disputed', '2');
      await page.locator('#tile-disputed').click();
      await until(
        'both are listed',
        async () => (await namesInOrder(page)).join() === [downHere, downThere].sort().join(),
      );
      await shows(page, '.row .c-reason', /^loadavg too high .*; disputed: peers see it available$/);
      await shows(page, '.row .c-reason', 'disputed: a peer sees it down; available here');
      assert.match(await page.title(), /^2 disputed/);
    });

    await t.test(`${device}: disputes have their own list of events`, async () => {
      await page.goto(`${url}#events?of=${downThere}`);
      await shows(page, '#events-empty', 'No event matches');
      await page.getByRole('button', { name: 'Disputes' }).click();
      await shows(page, '#events-all .event', 'disputed: down for tm-02; available for this monitor');
      await page.goto(`${url}#events?only=log`);
      await shows(page, '#events-all .event', 'Health protocol override');
    });

    await t.test(`${device}: a peer that cannot be read, or is lost, shows as such`, async () => {
      answer = '<html>';
      await shows(page, '#notice-peers', 'tm-02 is unreadable');
      await page.locator('#notice-peers a').click();
      await shows(page, '.members li', /tm-02unreadable for \d+ sits answer cannot be read/);
      answer = null;
      await shows(page, '.members li', /tm-02lost for \d+ s/);
      await shows(page, '#tile-disputed[data-level="warn"]', '1 of 1 peer lost');
      await page.locator('#groups-sort').selectOption('condition');
      assert.equal(await page.locator('.members a').first().textContent(), 'tm-02');
      assert.match((await savedCsv(page, 'groups'))[1] ?? '', /^tm-02,lost,20\d\d-/);
    });

    await t.test(`${device}: axe finds nothing in any view`, async () => {
      for (const fragment of [...views, `caches?cache=${downHere}`, 'caches?ds=live', 'caches?help=keys']) {
        await page.goto(`${url}#${fragment}`);
        if (fragment.includes('cache=')) await page.locator('#drawer-body .chart').first().waitFor();
        assert.deepEqual(await axeFindings(page), [], fragment);
      }
      await page.goBack();
      await page.locator('#help').waitFor({ state: 'hidden' });
    });

    await cdn.farm.update(downHere, { loadAverage: 0.2 });
    assert.deepEqual(errors, []);
    await page.close();
  }
});
