import assert from 'node:assert/strict';
import { type TestContext, test } from 'node:test';
import { systemClock } from '../../time.ts';
import { FakeTrafficOps } from '../../traffic-ops/testing/fake-traffic-ops.ts';
import { crConfigText } from '../../traffic-ops/testing/fixtures.ts';
import { feedHarness, until, waitForPolls } from '../testing/feed-harness.ts';

async function working(t: TestContext) {
  let skippedMs = 0;
  const clock = { ...systemClock, now: () => Date.now() + skippedMs };
  const harness = await feedHarness(t, { clock });
  const { trafficOps, feed, options, snapshots } = harness;
  feed.start();
  await until(() => snapshots.length === 1);
  const logins = (): number => trafficOps.lines.filter((line) => line.startsWith('POST')).length;
  const reconnect = (changes: Partial<typeof options.connection>): void =>
    feed.reconfigure({ ...options, connection: { ...options.connection, ...changes } });
  return { ...harness, logins, reconnect, skip: (ms: number) => (skippedMs += ms) };
}

test('the old session stays in use until a login with the new password succeeds', async (t) => {
  const { trafficOps, feed, snapshots, logLines, reconnect, skip } = await working(t);
  reconnect({ password: 'mistyped' });
  await until(() => logLines.some((line) => line.includes('Invalid username or password')));
  trafficOps.snapshot = crConfigText(101);
  await until(() => snapshots.length === 2);
  const { trafficOpsReachable, lastError, usingDummyTo } = feed.status;
  assert.deepEqual([trafficOpsReachable, lastError, usingDummyTo], [true, null, false]);
  const logged = logLines.filter((line) => line.startsWith('error'));
  assert.equal(logged.length, 1);
  assert.match(
    logged[0] ?? '',
    /^error: cannot log in to Traffic Ops with the current credentials: POST .*: status 401: Invalid username or password\.; the old session stays in use until it expires; check username and password; retrying in/,
  );
  assert.equal(feed.status.lastingProblem, null);
  skip(60_000);
  await until(() => feed.status.lastingProblem !== null);
  assert.match(
    feed.status.lastingProblem ?? '',
    /^cannot log in with the current credentials, the old session still works: POST .*Invalid username or password/,
  );

  reconnect({ password: 'secret' });
  await until(() => feed.status.lastingProblem === null);
  assert.ok(logLines.includes('info: logged in to Traffic Ops with the current credentials'));
  trafficOps.expireSessions();
  trafficOps.snapshot = crConfigText(102);
  await until(() => snapshots.length === 3);
});

test('the old password is never sent again, even when the old session expires', async (t) => {
  const { trafficOps, feed, snapshots, logLines, reconnect } = await working(t);
  trafficOps.password = 'new';
  reconnect({ password: 'mistyped' });
  await until(() => logLines.some((line) => line.includes('Invalid username or password')));
  trafficOps.password = 'secret'; // the old one would work
  trafficOps.expireSessions();
  await until(() => /Invalid username or password/.test(feed.status.lastError ?? ''));
  assert.equal(feed.status.trafficOpsReachable, false);
  reconnect({ password: 'secret' });
  trafficOps.snapshot = crConfigText(101);
  await until(() => snapshots.length === 2);
});

test('a session is never used for another URL', async (t) => {
  const { trafficOps, feed, snapshots, reconnect } = await working(t);
  const other = new FakeTrafficOps();
  await other.open();
  t.after(() => other.close());
  other.password = 'other';
  reconnect({ url: other.url });
  await until(() => /Invalid username or password/.test(feed.status.lastError ?? ''));
  const requestCount = trafficOps.lines.length;
  await until(() => other.lines.length > 10);
  assert.equal(trafficOps.lines.length, requestCount);
  assert.ok(other.requests.every(({ headers }) => headers.cookie === undefined));
  assert.equal(snapshots.length, 1);
});

test('a user without one permission causes one login', async (t) => {
  const { trafficOps, feed, logins } = await working(t);
  const before = logins();
  const text = 'missing required Permissions: CDN-SNAPSHOT:READ';
  trafficOps.faults = {
    snapshot: { status: 403, body: JSON.stringify({ alerts: [{ level: 'error', text }] }) },
  };
  await until(() => feed.status.lastError?.endsWith(text) ?? false);
  await waitForPolls(trafficOps);
  assert.deepEqual([before, logins()], [1, 1]);
  trafficOps.faults = {};
  await until(() => feed.status.lastError === null);
});

test('a password that Traffic Ops starts to reject is retried with backoff', async (t) => {
  const { trafficOps, feed } = await working(t);
  trafficOps.password = 'new';
  trafficOps.expireSessions();
  await until(() => /Invalid username or password/.test(feed.status.lastError ?? ''));
  await until(() => feed.status.usingDummyTo);
  trafficOps.password = 'secret';
  await until(() => feed.status.lastError === null && !feed.status.usingDummyTo);
});
