import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { dump } from 'js-yaml';
import type { Page } from 'playwright-core';
import { testFolder } from '../../common/testing/folders.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorChild } from '../../monitor/testing/monitor-child.ts';
import { httpServer } from '../../monitor/testing/servers.ts';
import { freePort } from '../../sim/listening.ts';
import { healthy } from '../../sim/simulated-cache.ts';
import { browserOf, missingBrowser, openPage, phone } from './browser.ts';
import { axeFindings, faintTexts, shows } from './testing/page-checks.ts';
import { onBothScreens, startTwoGroups } from './testing/two-groups.ts';

if (missingBrowser !== null) console.log(`SKIPPED: the state of monitors in a browser: ${missingBrowser}`);

const skip = missingBrowser ?? false;
const { version } = JSON.parse(fs.readFileSync(new URL('../../package.json', import.meta.url), 'utf8'));

async function openGroups(t: TestContext, url: string): Promise<Page> {
  return (await openPage(await browserOf(t), `${url}#groups`, undefined, '.card')).page;
}

/** Waits until a monitor's answer to routers, snapshot and version match, joined by ` | `. */
const hasFacts = (page: Page, monitor: string, facts: string) =>
  until(
    `${monitor} has ${facts}`,
    async () => {
      const values = page.locator('.members li', { hasText: new RegExp(`^.?${monitor}`) }).locator('dd');
      return new RegExp(`^${facts.replaceAll(' | ', ' \\| ')}$`).test(
        (await values.allTextContents()).join(' | '),
      );
    },
    120_000,
  );

const hasCards = (page: Page, ...cards: string[]) =>
  until(
    `the cards are ${cards}`,
    async () => {
      const shown = await page
        .locator('.card')
        .evaluateAll((all) =>
          all.map(
            (card) => `${card.getAttribute('data-level')}: ${card.querySelector('.badge')?.textContent}`,
          ),
        );
      return shown.join() === cards.join();
    },
    120_000,
  );

test('four monitors fall behind, refuse routers and die', { skip }, async (t) => {
  const { cdn, fleet, monitorOf, urlOf } = await startTwoGroups(t, { membersEach: 2, hasOwnNetwork: true });
  const page = await openGroups(t, urlOf('amer'));
  const outages = async () => JSON.parse((await monitorOf('emea').folder.get('/api/outages')).text);
  const setAll = (behaviour: typeof healthy) =>
    Promise.all(cdn.world.caches.map(({ name }) => cdn.farm.update(name, { behaviour })));

  await t.test('in a calm CDN', async () => {
    await shows(page, '#monitors-summary', /^All 4 monitors answer routers, with the same snapshot\.$/);
    for (const name of ['amer-0', 'amer-1', 'emea-0', 'emea-1'])
      await hasFacts(page, name, `answers them | 14 Nov .* UTC | ${version}`);
    await hasCards(page, 'good: all members live', 'good: all members live');
  });

  await t.test('when one group misses a snapshot', async () => {
    await cdn.relay({ date: 1_700_100_000 });
    await shows(page, '#monitors-summary[data-level="warn"]', /^emea-0, emea-1 have an older snapshot\.$/);
    await hasFacts(page, 'emea-1', 'answers them | 14 Nov .* UTC, behind | .*');
    await hasCards(page, 'good: all members live', 'warn: snapshot behind');
  });

  await until('the history has begun', async () => (await outages()).historyFromMs !== null);
  await setAll({ kind: 'refused' });
  await t.test('in a total outage, no card looks well', async () => {
    await hasCards(page, 'bad: refuses routers', 'bad: refuses routers');
    await shows(page, '#monitors-summary[data-level="bad"]', 'All 4 monitors refuse routers.');
    await hasFacts(page, 'emea-1', 'refuses them: no cache has answered .* | .* | .*');
    assert.equal(await monitorOf('emea', 1).folder.statusOf('/publish/CrStates'), 503);
    for (const card of [1, 2])
      await shows(page, `.card:nth-of-type(${card})`, /\b0 of 6 caches available · 6 unconfirmed/);
    for (const colorScheme of ['light', 'dark'] as const) {
      await page.emulateMedia({ colorScheme });
      assert.deepEqual([await axeFindings(page), await faintTexts(page, 4.5)], [[], []], colorScheme);
    }
    await page.setViewportSize(phone);
    await until('nothing scrolls sideways', () =>
      page.evaluate(() => document.documentElement.scrollWidth <= window.innerWidth),
    );
  });

  await onBothScreens(t, 'the tiles have no verdicts, and no peer is lost', urlOf('emea'), async (page) => {
    await shows(page, '#tile-caches[data-level="bad"]', /\? of \d+\s+no verdicts · \d+ unconfirmed/);
    await shows(page, '#tile-services:not([data-level="good"])', /\? of \d+\s+no verdicts/);
    await shows(page, '#peers-text', '1 of 1 peer not ready');
    assert.doesNotMatch(
      (await page.locator('.notices, .tiles').allInnerTexts()).join(),
      /\blost\b(?<!none lost)|none down/,
    );
    await page.keyboard.press('m');
    await page.locator('#map-dots:not(:has([data-mark="up"])) a').first().waitFor();
  });

  await until('it is ongoing', async () => {
    const { withoutVerdicts, unknown } = await outages();
    return withoutVerdicts.first[0]?.toMs === null && unknown.first.at(-1)?.unknownMs > 3000;
  });
  await setAll(healthy);
  await fleet.untilOpen();
  await onBothScreens(t, 'all is well again', urlOf('emea'), (page) =>
    shows(page, '#tile-caches[data-level="good"]', 'none down'),
  );
  const ready = '#outages-unknown li';
  await onBothScreens(
    t,
    'Outages has the total outage, with its time, its cause and its caches',
    `${urlOf('emea')}#outages`,
    async (page) => {
      await shows(page, ready, /emea-0 had no verdicts for routers from .* UTC, for \d.*either all are down/);
      await shows(page, ready, /The state of 12 caches was unknown for up to \d/);
      await page.locator('#outages-empty', { hasText: 'No outage' }).waitFor({ state: 'detached' });
      await page.getByRole('link', { name: 'Show events' }).first().click();
      await shows(page, '#events-all .event', /emea-0.*no verdicts/);
      await page.locator('#tab-caches').click();
      await page
        .locator('#caches-grid')
        .getByRole('img', { name: /unknown for/ })
        .first()
        .waitFor();
    },
    { ready },
  );

  await t.test('the last report of a dead monitor does not look current', async () => {
    await fleet.kill(monitorOf('emea', 1));
    await hasFacts(page, 'emea-1', `unknown since .* UTC | last known: 14 Nov .* | last known: ${version}`);
    await shows(page, '#monitors-summary', 'The state of emea-1 is unknown.');
    await shows(page, '.members li', /emea-1lost for/);
  });
});

const PARAMETERS = { 'health.polling.interval': '1s', 'peers.polling.interval': '1s' };
/** Monitors refuse routers only after two of these timeouts. */
const PROFILE = { 'health.service.url': 'http://${hostname}/', 'health.connection.timeout': '4s' };

/** Starts a monitor with these cachegroups in its own CDN file, and waits until it is ready. */
async function startMonitor(t: TestContext, name: string, port: number, cachegroups: object, config = {}) {
  const folder = testFolder(t);
  const [file, cfg] = [path.join(folder, 'cdn.yaml'), path.join(folder, 'monitor.cfg')];
  fs.writeFileSync(
    file,
    dump({ name: 'cdn', parameters: PARAMETERS, profiles: { default: PROFILE }, cachegroups }),
  );
  fs.writeFileSync(
    cfg,
    JSON.stringify({ short_hostname_override: name, http_timeout_ms: 60_000, ...config }),
  );
  const monitor = new MonitorChild(t, ['--cdn', file, '--config', cfg, '--listen', `127.0.0.1:${port}`]);
  await until(`${name} is ready`, () => monitor.stdout.includes('ready after'), 300_000);
}

const at = (port: number) => ({ ip: '127.0.0.1', port });

test('in legacy mode, Groups shows another CDN file, and a monitor that reports nothing', {
  skip,
}, async (t) => {
  const cache = await httpServer(t, (_, response) => void response.end());
  const states = JSON.stringify({ caches: { 'edge-1': { isAvailable: true } }, deliveryServices: {} });
  const go = await httpServer(t, ({ url }, response) => {
    response.writeHead(url?.startsWith('/publish/') ? 200 : 404).end(states);
  });
  const ports = [await freePort(), await freePort()] as const;
  const monitors = { 'tm-1': at(ports[0]), 'tm-2': at(ports[1]), 'tm-go': at(go.port) };
  const london = { monitors, caches: { 'edge-1': at(cache.port) } };
  await Promise.all([
    startMonitor(t, 'tm-1', ports[0], { london }),
    startMonitor(t, 'tm-2', ports[1], { london: { ...london, latitude: 51.5, longitude: -0.1 } }),
  ]);
  const page = await openGroups(t, `http://127.0.0.1:${ports[0]}/`);
  await shows(page, '#monitors-summary', /^tm-2 has a different snapshot\. The state of tm-go is unknown\.$/);
  await hasFacts(page, 'tm-1', `answers them | file-\\w+ | ${version}`);
  await hasFacts(page, 'tm-2', `answers them | file-\\w+, different | ${version}`);
  await hasFacts(page, 'tm-go', 'unknown | unknown | unknown');
});

test('a total outage leaves none of 10,000 caches up', { skip }, async (t) => {
  let isDead = false;
  const cache = await httpServer(
    t,
    ({ socket }, response) => void (isDead ? socket.destroy() : response.end()),
  );
  const ports = { london: await freePort(), tokyo: await freePort() };
  // Only twenty caches are polled, so that the monitors need little CPU.
  const cachegroups = Object.fromEntries(
    Object.entries(ports).map(([name, port], east) => {
      const caches = Array.from({ length: 5000 }, (_, index) => [
        `${name}-${index}`,
        { ...at(cache.port), ...(index >= 10 && { status: 'ONLINE' }) },
      ]);
      const place = { latitude: 45, longitude: 140 * east };
      return [name, { ...place, monitors: { [`tm-${name}`]: at(port) }, caches: Object.fromEntries(caches) }];
    }),
  );
  const config = { distributed_polling: true, stat_polling: false };
  await Promise.all(
    Object.entries(ports).map(([name, port]) => startMonitor(t, `tm-${name}`, port, cachegroups, config)),
  );
  const page = await openGroups(t, `http://127.0.0.1:${ports.london}/`);
  await shows(page, '#monitors-summary', 'All 2 monitors answer routers, with the same snapshot.');
  await shows(page, '.card[data-level="good"]', '5,000 of 5,000 caches available');

  isDead = true;
  await hasCards(page, 'bad: refuses routers', 'bad: refuses routers');
  await hasFacts(page, 'tm-tokyo', `refuses them: .* | file-\\w+ | ${version}`);
  await shows(page, '.card', '0 of 5,000 caches available · 5,000 unconfirmed');
  await page.locator('#tab-caches').click();
  await shows(page, '#count-unconfirmed', /^10,?000$/);
  await shows(page, '#count-available', /^0$/);
});
