import assert from 'node:assert/strict';
import { it } from 'node:test';
import { Lifetime } from './lifetime.ts';
import { until } from './testing/waiting.ts';

it('parts stop in reverse order, and each waits for the one before', async () => {
  const [lifetime, stopped] = [new Lifetime(assert.ifError), [] as string[]];
  lifetime.own({ stop: () => void stopped.push('first') });
  lifetime.own({ stop: () => new Promise(setImmediate).then(() => void stopped.push('second')) });
  await lifetime.disposeAsync();
  assert.deepEqual(stopped, ['second', 'first']);
});

it('a timer outlasts its errors, and ends with the lifetime', async (t) => {
  const faults: unknown[] = [];
  const lifetime = new Lifetime((error) => faults.push(error));
  const [started, cleared] = [
    t.mock.method(globalThis, 'setInterval'),
    t.mock.method(globalThis, 'clearInterval'),
  ];
  lifetime.every(1, () => assert.fail('a bug'));
  const timer = started.mock.calls[0]?.result;
  await until('two ticks have failed', () => faults.length >= 2);
  await lifetime.disposeAsync();
  assert.ok(cleared.mock.calls.some((call) => call.arguments[0] === timer));
  started.mock.resetCalls();
  lifetime.every(1, assert.fail);
  assert.equal(started.mock.callCount(), 0);
});
