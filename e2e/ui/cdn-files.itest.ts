import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { withCaches } from '../../common/snapshot/cdn-file/testing/examples.ts';
import { testFolder } from '../../common/testing/folders.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorChild } from '../../monitor/testing/monitor-child.ts';
import { httpServer } from '../../monitor/testing/servers.ts';
import { browserOf, desktop, missingBrowser, openPage } from './browser.ts';
import { shows } from './testing/page-checks.ts';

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
  const browser = await browserOf(t);
  const url = /the web UI is at (\S+)/.exec(monitor.stdout)?.[1];
  const { page } = await openPage(browser, `${url}#caches?cache=edge-0`, desktop);
  await page
    .locator('.facts div', { hasText: /^Service URLanswered in [\d.]+ s$/ })
    .waitFor({ state: 'attached' });
  // The response time comes from the table, which may be older than the details.
  await shows(page, '.now div', /^Response[\d.]+ s$/);
  assert.match((await page.locator('.now div').allTextContents()).join(), /^Response[\d.]+ s,Load–,Sending–/);
});
