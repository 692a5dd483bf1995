import assert from 'node:assert/strict';
import type { ServerResponse } from 'node:http';
import { describe, it } from 'node:test';
import { UnreadBodies } from './unread-bodies.ts';

const BYTES = 100_000;

function watched() {
  const unread = new UnreadBodies(2 * BYTES);
  const disconnected: string[] = [];
  const hold = (client: string, body = Buffer.alloc(BYTES)) =>
    unread.hold(body, { destroy: () => disconnected.push(client) as unknown as ServerResponse });
  return { hold, disconnected };
}

describe('bodies that clients have not read', () => {
  it('count once, however many clients share them', () => {
    const { hold, disconnected } = watched();
    const body = Buffer.alloc(10 * BYTES);
    for (let client = 0; client < 100; client++) hold(`client ${client}`, body);
    assert.deepEqual(disconnected, []);
  });

  it('disconnect the client with the oldest one when they are too many; the largest does not count', () => {
    const { hold, disconnected } = watched();
    hold('snapshot', Buffer.alloc(10 * BYTES));
    hold('has read it')?.();
    for (const client of ['oldest', 'old', 'new']) hold(client);
    assert.deepEqual(disconnected, ['oldest']);
  });
});
