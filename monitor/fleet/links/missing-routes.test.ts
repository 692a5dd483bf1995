import assert from 'node:assert/strict';
import { it, type TestContext } from 'node:test';
import {
  announcementOf,
  HISTORY_ROUTE,
  OBSERVATIONS_ROUTE,
  OPTIONAL_ROUTES,
  ROUTES_HEADER,
  SNAPSHOT_STATE_ROUTE,
} from '../../api/paths.ts';
import { linksOf } from '../../testing/links.ts';
import { httpServer } from '../../testing/servers.ts';

/** Another monitor, whose next response `ask` chooses. */
async function otherMonitor(t: TestContext) {
  const next = { status: 200, headers: {} };
  const { port } = await httpServer(t, (_request, response) =>
    response.writeHead(next.status, next.headers).end(),
  );
  const { client, missing } = linksOf(t);
  const url = `http://127.0.0.1:${port}`;
  const ask = async (route: string, status: number, announcement?: string): Promise<void> => {
    next.status = status;
    next.headers = announcement === undefined ? {} : { [ROUTES_HEADER]: announcement };
    await client
      .text(`${url}${route}?from=/api/x`, { timeoutMs: 120_000, maxBytes: 100 })
      .catch(() => missing.refused(url, route));
  };
  return { ask, lacking: () => OPTIONAL_ROUTES.filter((route) => missing.has(url, route)) };
}

it('a monitor lacks the routes that it does not announce, although nobody has asked for them', async (t) => {
  const { ask, lacking } = await otherMonitor(t);
  await ask(SNAPSHOT_STATE_ROUTE, 200, `${announcementOf(false)}, from-a-later-release`);
  assert.deepEqual(lacking(), [OBSERVATIONS_ROUTE]);
});

it('an error counts only if its response announces nothing, as after a rollback', async (t) => {
  const { ask, lacking } = await otherMonitor(t);
  await ask(OBSERVATIONS_ROUTE, 404, announcementOf(true));
  assert.deepEqual(lacking(), []);
  await ask(OBSERVATIONS_ROUTE, 404);
  assert.deepEqual(lacking(), [OBSERVATIONS_ROUTE]);
  await ask(OBSERVATIONS_ROUTE, 503, announcementOf(true));
  assert.deepEqual(lacking(), []);
});

it('a route that a proxy refuses stays missing, although other responses announce it', async (t) => {
  const { ask, lacking } = await otherMonitor(t);
  await ask(HISTORY_ROUTE, 404);
  await ask(OBSERVATIONS_ROUTE, 200, announcementOf(true));
  assert.deepEqual(lacking(), [HISTORY_ROUTE]);
});
