import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Locator } from 'playwright-core';
import { cachegroupName } from '../../../common/ids.ts';
import { until } from '../../../common/testing/waiting.ts';
import { missingBrowser } from '../browser.ts';
import { axeFindings, rows, shows } from '../testing/page-checks.ts';
import { onBothScreens, startTwoGroups } from '../testing/two-groups.ts';

if (missingBrowser !== null) console.log(`SKIPPED: texts in a browser: ${missingBrowser}`);

const skip = missingBrowser ?? false;

/** Returns the characters that are on the screen: not cut off, not elided, and not below `bottom`. */
const legibleText = (locator: Locator, bottom = Number.POSITIVE_INFINITY): Promise<string[]> =>
  locator.evaluateAll(
    (cells, fold) =>
      cells.map((cell) => {
        const { right } = cell.getBoundingClientRect();
        const walker = document.createTreeWalker(cell, NodeFilter.SHOW_TEXT);
        const range = document.createRange();
        let text = '';
        for (let node = walker.nextNode(); node !== null; node = walker.nextNode()) {
          for (const [at, character] of (node.textContent ?? '').split('').entries()) {
            range.setStart(node, at);
            range.setEnd(node, at + 1);
            const box = range.getBoundingClientRect();
            if (box.height > 0 && box.right <= right + 1 && box.bottom <= fold) text += character;
          }
        }
        return text;
      }),
    bottom,
  );

/** Waits until a text can be read without scrolling. */
const isLegible = (locator: Locator, text: RegExp): Promise<void> =>
  until(`${text} can be read`, async () =>
    (await legibleText(locator, locator.page().viewportSize()?.height)).some((each) => text.test(each)),
  );

test('texts put the cause first and do not contradict each other', { skip }, async (t) => {
  const thresholds = { loadavg: '25.0', availableBandwidthInKbps: '>1750000', 'ats.unknown': '<5' };
  const { cdn, network, urlOf, cachesOf, cachegroupsOf } = await startTwoGroups(t, {
    hasOwnNetwork: true,
    cdn: { world: { profile: { thresholds } } },
  });
  const [dead, loaded, busy] = cachesOf('amer');
  const [cutOff] = cachegroupsOf('emea');
  const stranded = cdn.world.caches.find(({ cachegroup }) => cachegroup === cutOff)?.name;
  assert.ok(dead && loaded && busy && cutOff && stranded && network);
  await cdn.farm.update(dead, { behaviour: { kind: 'refused' } });
  await cdn.farm.update(loaded, { loadAverage: 40 });
  await cdn.farm.update(busy, { loadAverage: 22 });
  network.set(cutOff, 'reset');
  const url = urlOf('emea');

  await onBothScreens(t, 'the table, the details and the events', url, async (page) => {
    const reasonOf = (name: string) => rows(page).filter({ hasText: name }).locator('.c-reason');
    const open = async (name: string) => {
      await page.goto(`${url}#caches?cache=${name}`);
      await shows(page, '#drawer-title', name);
    };
    await shows(page, '.c-reason', /^connection [^,]+, seen by amer, emea$/);
    await isLegible(reasonOf(dead), /^connection (refused|reset|closed)/);
    await isLegible(reasonOf(loaded), /^loadavg too high \(40\.00 > 25\.00\)/);
    await shows(page, '.c-reason', /^connection [^,]+, seen by emea; disputed: amer reaches it$/);
    await shows(page, '#about-path-lost', `emea cannot reach 3 caches of ${cutOff}, but amer can.`);
    await shows(page, '#count-disputed', /^3$/);

    await open(dead);
    await shows(page, '.opinions tr', /^group amer✕ downconnection/);
    await shows(page, '.opinions tr', /^group emea✕ downconnection/);
    await isLegible(page.locator('.limits li'), /^loadavglimit 25Unknown: the last poll failed/);
    await shows(page, '.availability', /Last 24 hours\d\d?\.\d\d %1 outage.*covers only/);
    assert.doesNotMatch(
      await page.locator('#drawer-body').innerText(),
      /all the time|no outage|no data|100 %/,
    );

    await open(loaded);
    await isLegible(page.locator('#drawer .verdict'), /Down since/);
    await isLegible(page.locator('#drawer .reason'), /^loadavg too high \(40\.00 > 25\.00\)$/);
    await isLegible(page.locator('.limits li:first-child'), /^loadavg✕ violated: 40 · limit 25$/);
    await isLegible(page.locator('.limits li:last-child'), /Not checked: .*stat_polling is false$/);
    await shows(page, '.polled-by', 'Polled by amer-0 of group amer');
    await page.locator('#drawer .band .down').first().waitFor();
    assert.equal(await page.locator('#drawer a[href^="http"]').count(), 0);
    assert.deepEqual(await axeFindings(page), []);

    await open(busy);
    await isLegible(page.locator('.limits li:first-child'), /^loadavg! close: 22 · limit 25$/);

    await open(stranded);
    await shows(page, '#drawer .note', /^Monitors disagree.*while group amer reaches it/);
    await shows(page, '.opinions tr', /^group emea✕ downconnection/);
    await shows(page, '.opinions tr', /^group amer✓ availablereaches it/);

    await page.goto(`${url}#events`);
    await shows(page, '#events-all .event-what', /^path lost: connection/);
    assert.doesNotMatch(await page.locator('#events-all').innerText(), /(down|up) from/);

    await page.goto(`${url}#groups`);
    await shows(page, '.members a', 'amer-0');
  });

  // Another host name stands for an Ingress or a forwarded port.
  const forwarded = `${url.replace('127.0.0.1', 'localhost')}#groups`;
  await onBothScreens(
    t,
    'a page that was opened at another address links to no pod',
    forwarded,
    async (page) => {
      await shows(page, '.members li', 'amer-0');
      assert.equal(await page.locator('.members a').count(), 0);
    },
    { ready: '.card' },
  );
});

test('long names stay distinct, and a snapshot shows what it changed', { skip }, async (t) => {
  const { cdn, fleet, owners, urlOf } = await startTwoGroups(t, {
    cdn: { ownPorts: true, world: { edges: 8 } },
  });
  const longCache = (name: string) => `company-production-cdn-${name.replace(/\d+$/, 'datacenter-rack-$&')}`;
  const longGroup = (name: string) => `company-production-cachegroup-${name}-primary`;
  let text = JSON.stringify(cdn.world);
  for (const { name } of cdn.world.caches) text = text.replaceAll(`"${name}"`, `"${longCache(name)}"`);
  for (const name of [...owners.values()].flat()) text = text.replaceAll(`"${name}"`, `"${longGroup(name)}"`);
  cdn.trafficOps.replace(JSON.parse(text));
  fleet.assign(
    new Map(
      [...owners].map(([group, names]) => [group, names.map((name) => cachegroupName(longGroup(name)))]),
    ),
  );
  const name = longCache(cdn.world.caches[0]?.name ?? '');
  const url = urlOf('emea');

  await onBothScreens(
    t,
    'names and causes',
    url,
    async (page) => {
      for (const [column, all] of [
        ['.c-name', 8],
        ['.c-group', 4],
      ] as const) {
        const distinct = async () => new Set(await legibleText(rows(page).locator(column))).size;
        await until(`all of ${column} look different`, async () => (await distinct()) === all);
      }
      await page.locator('#view-caches input[type="search"]').fill(name);
      await until('the search finds one', async () => (await rows(page).count()) === 1);
      const cell = page.getByRole('gridcell', { name, exact: true });
      await cell.selectText();
      assert.equal(await page.evaluate(() => String(getSelection()).trim()), name);

      await page.goto(`${url}#events`);
      const snapshot = page
        .locator('#events-all > li', { hasText: /Snapshot.*applied: 8 caches removed/ })
        .first();
      await snapshot.locator('> .event[data-cause="true"]').click();
      await snapshot.locator('.detail', { hasText: '8 caches added' }).waitFor();
      assert.deepEqual(await axeFindings(page), []);
    },
    { ready: `.row:has-text("${name}")` },
  );
});

test('a state that no monitor can confirm is called unconfirmed', { skip }, async (t) => {
  const { urlOf, cachesOf, monitorOf } = await startTwoGroups(t, { monitorCfg: { group_failover_ms: 0 } });
  monitorOf('amer').child.signal('SIGKILL');
  await onBothScreens(t, 'the tile, the table and the details', urlOf('emea'), async (page) => {
    await shows(page, '#tile-caches[data-level="warn"]', 'none known down · 6 unconfirmed');
    await isLegible(page.locator('#tile-caches .tile-text'), /6 unconfirmed$/);
    await isLegible(page.locator('.c-reason'), /^last known state: available$/);
    await page.goto(`${urlOf('emea')}#caches?cache=${cachesOf('amer')[0]}`);
    await isLegible(page.locator('#drawer .reason'), /^last known state/);
  });
});
