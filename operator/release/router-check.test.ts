import assert from 'node:assert/strict';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { type TestContext, test } from 'node:test';
import { freePort } from '../../sim/listening.ts';
import { checkRouterService } from './router-check.ts';
import { impatient } from './testing/impatient-clock.ts';

/** A Service that gives these answers one after the other, and repeats the last one. */
async function serviceOf(
  t: TestContext,
  ...answers: readonly [status: number, body: string][]
): Promise<string> {
  let asked = 0;
  const server = createServer((_request, response) => {
    const [status, body] = answers[Math.min(asked, answers.length - 1)] ?? [500, ''];
    asked += 1;
    response.writeHead(status).end(body);
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/publish/CrStates`;
}

const states = JSON.stringify({
  caches: { a: { isAvailable: true }, b: { isAvailable: false } },
  deliveryServices: { ds: {} },
});

test('waits until monitors know their caches, and sums up their answer', async (t) => {
  const url = await serviceOf(t, [503, 'not yet'], [503, 'not yet'], [200, states]);
  const summary = await checkRouterService({ url, deadlineMs: 60_000, clock: impatient() });
  assert.equal(summary, '1 of 2 caches are available, 1 delivery services');
});

const failing: readonly [what: string, answer: [number, string], reason: RegExp][] = [
  ['refusals', [503, 'Service Unavailable'], /503: Service Unavailable/],
  ['an answer without caches', [200, '{"caches":{}}'], /contains no caches/],
  ['no JSON', [200, 'hello'], /JSON/],
];
for (const [what, answer, reason] of failing) {
  test(`gives up at the deadline with the last reason: ${what}`, async (t) => {
    const url = await serviceOf(t, answer);
    await assert.rejects(checkRouterService({ url, deadlineMs: 3000, clock: impatient() }), reason);
  });
}

test('reports that there is no answer', async () => {
  const url = `http://127.0.0.1:${await freePort()}/publish/CrStates`;
  const check = checkRouterService({ url, deadlineMs: 1000, clock: impatient() });
  await assert.rejects(check, /no answer: .*ECONNREFUSED/);
});
