import assert from 'node:assert/strict';
import { test } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import type { OutagesDocument } from '../../monitor/api/web-ui-routes.ts';
import { askStatus } from '../../monitor/commands/status/status.ts';
import { missingBrowser } from './browser.ts';
import { axeFindings, shows } from './testing/page-checks.ts';
import { onBothScreens } from './testing/two-groups.ts';
import { watchCdn } from './testing/watched-cdn.ts';

const GBPS = 1_000_000;

test('a cachegroup that was full before a restart is in the web UI and in status', {
  skip: missingBrowser ?? false,
}, async (t) => {
  const profile = { connectionTimeoutMs: 30_000, thresholds: { loadavg: '25.0' } };
  const { cdn, folder, monitor, url } = await watchCdn(t, {
    world: { edges: 2, mids: 0, cachegroups: 1, intervals: { health: 500 }, profile },
    state: { speedMbps: 100_000, kbps: 93 * GBPS },
  });
  const name = cdn.world.caches[0]?.cachegroup ?? '';
  const periods = async (): Promise<OutagesDocument['full']['first']> =>
    JSON.parse((await folder.get('/api/outages')).text).full.first;
  await until('it is full', async () => (await periods()).length > 0);
  const fullMs = Date.now();
  // A link has whole seconds.
  await until('the next second', () => Date.now() > fullMs + 1000);
  monitor.signal('SIGTERM');
  await monitor.ended;
  for (const cache of cdn.world.caches) await cdn.farm.update(cache.name, { kbps: GBPS });
  await folder.untilOpen(folder.start(t));
  await until('the history is read', async () => (await periods()).length > 0);

  const [{ peakMs, toMs } = assert.fail()] = await periods();
  assert.notEqual(toMs, null);
  const { stdout } = await askStatus(['--opsCfg', folder.opsCfg, '--timeout', '600', '--at', String(peakMs)]);
  assert.match(stdout, new RegExp(`^Cachegroup ${name} was (nearly )?full between .* of its capacity`, 'm'));

  const ready = '#cachegroups-full li';
  await onBothScreens(
    t,
    'its peak links to that moment',
    `${url}#cachegroups`,
    async (page) => {
      await shows(page, ready, new RegExp(`^${name} from .* for .*, with a peak of \\d+ % at`));
      assert.deepEqual(await axeFindings(page), []);
      await page.locator('#cachegroups-filter').fill('elsewhere');
      await shows(page, '#cachegroups-full', 'none on record');
      await page.locator('#cachegroups-filter').fill('');
      await page.locator(`${ready} a`).click();
      await page.getByText(`Near or over capacity: ${name}`).waitFor();
    },
    { ready },
  );
});
