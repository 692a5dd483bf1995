import assert from 'node:assert/strict';
import { it } from 'node:test';
import { beforeConnected, slowServer } from '../../../common/testing/slow-server.ts';
import { statesFetcher } from './fetch-states.ts';

it('a monitor whose machine is dead counts as not answering after the timeout', async (t) => {
  const server = await slowServer(t);
  if (server === null) return;
  const fetcher = statesFetcher(true, 100);
  t.after(() => fetcher.close());
  assert.deepEqual(await beforeConnected(fetcher.fetch(`http://127.0.0.2:${server.port}/`)), {
    kind: 'failure',
    reason: 'no complete answer within 100 ms',
  });
});
