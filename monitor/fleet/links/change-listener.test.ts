import assert from 'node:assert/strict';
import { PassThrough } from 'node:stream';
import { it, type TestContext } from 'node:test';
import type { HttpResponse } from '../../../common/http/client.ts';
import { until } from '../../../common/testing/waiting.ts';
import { ChangeListener, EarlyPolls, earlySpacingMs } from './change-listener.ts';

/** Creates early polls for a member with an interval of one second, on a manual clock. */
function earlyTurns(t: TestContext, isFree: () => boolean = () => true) {
  let nowMs = 0;
  t.mock.timers.enable({ apis: ['setTimeout'] });
  t.mock.method(performance, 'now', () => nowMs);
  const polledAt: number[] = [];
  const turns = new EarlyPolls(
    () => earlySpacingMs(1000, 1),
    () => {
      if (isFree()) polledAt.push(nowMs);
      return isFree();
    },
  );
  t.after(() => turns.close());
  const pass = (ms: number): void => {
    for (let passed = 0; passed < ms; passed++) {
      nowMs++;
      t.mock.timers.tick(1);
    }
  };
  return { turns, polledAt, pass };
}

it('a member that announces changes is polled immediately, and then at most four times per interval', (t) => {
  const { turns, polledAt, pass } = earlyTurns(t);
  for (let change = 0; change < 30; change++) {
    turns.request();
    pass(20);
  }
  assert.deepEqual(polledAt, [1, 251, 501]);
  pass(2000);
  assert.deepEqual(polledAt, [1, 251, 501, 751], 'the last change gets a poll too, and then polling ends');
});

it('a change during a request causes another request after it', (t) => {
  let isFree = false;
  const { turns, polledAt, pass } = earlyTurns(t, () => isFree);
  turns.request();
  pass(300);
  assert.deepEqual(polledAt, []);
  isFree = true;
  pass(300);
  assert.equal(polledAt.length, 1);
});

it('there are no early polls after closing', (t) => {
  const { turns, polledAt, pass } = earlyTurns(t);
  turns.request();
  turns.close();
  pass(1000);
  assert.deepEqual(polledAt, []);
});

it('if hundreds of members announce a change, each is polled less often', () => {
  const spacings = [1, 10, 50, 200].map((count) => earlySpacingMs(5000, count));
  assert.deepEqual(spacings, [1000, 1000, 1000, 4000]);
});

it('news keeps a character that spans two chunks', async (t) => {
  const [bytes, body, news] = [Buffer.from('news:"köln"\n'), new PassThrough(), Promise.withResolvers()];
  const response = { statusCode: 200, headers: { 'content-type': 'text/event-stream' }, body };
  const client = { get: async () => response as unknown as HttpResponse };
  const listener = new ChangeListener({
    url: '',
    userAgent: '',
    client,
    onChange() {},
    onNews: news.resolve,
  });
  t.after(() => listener.close());
  const cut = bytes.indexOf('ö') + 1;
  body.write(bytes.subarray(0, cut));
  await until('the first chunk is read', () => body.readableLength === 0);
  body.write(bytes.subarray(cut));
  assert.equal(await news.promise, 'köln');
});
