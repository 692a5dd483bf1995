import assert from 'node:assert/strict';
import { it } from 'node:test';
import { OBSERVATIONS_ROUTE } from '../../api/paths.ts';
import { parseQuery } from '../../serve/http/url.ts';
import { createSiteRoutes } from '../../serve/routing/routes.ts';
import type { Served } from '../../serve/served.ts';

it('a report that has used up an iteration of the event loop makes the next one wait', async (t) => {
  let nowMs = 0;
  t.mock.method(performance, 'now', () => nowMs);
  const report = t.mock.fn(() => {
    nowMs += 1000;
    return null;
  });
  const routes = createSiteRoutes({ groups: { report }, identity: { startedMs: 0 } } as unknown as Served);
  const route = routes.find(({ path }) => path === OBSERVATIONS_ROUTE);
  const replies = [1, 2].map(() => route?.answer({ query: parseQuery('') } as never));
  assert.equal(report.mock.callCount(), 1);
  await Promise.all(replies);
  assert.equal(report.mock.callCount(), 2);
});
