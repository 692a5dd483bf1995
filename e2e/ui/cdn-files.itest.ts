import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { withCaches } from '../../common/snapshot/cdn-file/testing/examples.ts';
import { testFolder } from '../../common/testing/folders.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorChild } from '../../monitor/testing/monitor-child.ts';
import { httpServer } from '../../monitor/testing/servers.ts';
import { desktop, launchBrowser, missingBrowser, openPage } from './browser.ts';
import { watchCdn } from './testing/watched-cdn.ts';

test('the web UI names the monitors that have another CDN file, and the problems of host names', {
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
  assert.equal(await page.locator('#notice-names').isVisible(), false);
  const problems = { differingFiles: ['tm-2', '<b>'], nameProblems: ['DNS has other addresses for <i>'] };
  const json = { ...JSON.parse((await folder.get('/api/overview')).text), ...problems };
  await page.route('**/api/overview', (route) => route.fulfill({ json }));
  await page.locator('#notice-files', { hasText: 'differs from the copy on tm-2, <b>.' }).waitFor();
  await page.locator('#notice-names', { hasText: 'Host names: DNS has other addresses for <i>.' }).waitFor();
});

test('a cache without an exporter shows the time of its service URL, and no load', {
  skip: missingBrowser ?? false,
}, async (t) => {
  const { port } = await httpServer(t, (_, response) => void setTimeout(() => response.end(), 1200));
  const folder = testFolder(t);
  const file = path.join(folder, 'cdn.yaml');
  fs.writeFileSync(
    file,
    withCaches(1)
      .replace('127.1.0.0', `127.0.0.1, port: ${port}`)
      .replace('cachegroups:', '    health.connection.timeout: 1m\n$&'),
  );
  const monitor = new MonitorChild(t, ['--cdn', file, '--listen', '127.0.0.1:0']);
  await until('readiness', () => monitor.stdout.includes('ready after'), 180_000);
  const browser = await launchBrowser();
  t.after(() => browser.close());
  const url = /the web UI is at (\S+)/.exec(monitor.stdout)?.[1];
  const { page } = await openPage(browser, `${url}#caches?cache=edge-0`, desktop);
  await page
    .locator('.facts div', { hasText: /^Service URLanswered in [\d.]+ s$/ })
    .waitFor({ state: 'attached' });
  assert.match((await page.locator('.now div').allTextContents()).join(), /^Response[\d.]+ s,Load–,Sending–/);
});
