import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { connectTo, fetchOver, head, poll, says } from '../testing/fetching.ts';
import { freePort, onRequest, tcpServer } from '../testing/servers.ts';

describe('an outcome has the time of the handshake', () => {
  it('only for the first poll over a connection', async (t) => {
    const { port } = await tcpServer(t, says(head(2), 'ok'));
    const connection = connectTo(t, `http://127.0.0.1:${port}/`);
    const [first, second] = [await fetchOver(connection), await fetchOver(connection)];
    assert.deepEqual([first.kind, typeof first.handshakeMs], ['answer', 'number']);
    assert.deepEqual([second.kind, second.handshakeMs], ['answer', undefined]);
  });

  it('if the host refuses the connection', async (t) => {
    const outcome = await fetchOver(connectTo(t, `http://127.0.0.1:${await freePort()}/`));
    assert.deepEqual([outcome.kind, typeof outcome.handshakeMs], ['failure', 'number']);
  });

  it('if the host accepts the connection, and sends nothing', async (t) => {
    const outcome = await poll(t, (socket) => onRequest(socket, () => socket.destroy()));
    assert.deepEqual([outcome.kind, typeof outcome.handshakeMs], ['failure', 'number']);
  });
});
