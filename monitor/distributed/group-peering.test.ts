import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { groupName, monitorName } from '../../common/ids.ts';
import type { Log } from '../../common/log.ts';
import { until } from '../../common/testing/waiting.ts';
import type { AvailabilityEvent } from '../health/events.ts';
import { httpServer } from '../testing/servers.ts';
import { GroupPeering } from './group-peering.ts';
import { IsolationDetector } from './reachability/isolation-detector.ts';

const options = {
  intervalMs: 50,
  timeoutMs: 120_000,
  keepAlive: true,
  accept: 'text/json',
  maxBodyBytes: 1000,
};
const states = JSON.stringify({ caches: { 'edge-1': { isAvailable: true } }, deliveryServices: {} });

/** A member of another group that gives every request this answer. */
async function memberOf(t: TestContext, name: string, body: string) {
  const { port } = await httpServer(t, (request, response) => {
    response.statusCode = request.url?.startsWith('/publish/') ? 200 : 404;
    response.end(body);
  });
  return { name: monitorName(name), host: '127.0.0.1', port };
}

it('a member whose answers cannot be read does not make its group unreachable', async (t) => {
  const members = [await memberOf(t, 'apac-0', '<html>'), await memberOf(t, 'apac-1', states)];
  const events: AvailabilityEvent[] = [];
  let answers = 0;
  const asking = new GroupPeering({
    userAgent: 'traffic_monitor/1.2.3',
    self: monitorName('tm-1'),
    isolation: new IsolationDetector(),
    onEvent: (event) => events.push(event),
    onAnswer: () => {
      answers++;
    },
    onFault: (error) => assert.fail(String(error)),
  });
  t.after(() => asking.stop());
  asking.apply([{ name: groupName('apac'), cachegroups: [], members }], options);
  await until('the group has answered often', () => answers >= 10);
  assert.deepEqual(
    events.map(({ isAvailable }) => isAvailable),
    [true],
  );
});

describe("a developer's monitor", () => {
  it('logs once why no running monitor answers, and when one does', async (t) => {
    let isRight = false;
    const { port } = await httpServer(t, (_request, response) => {
      response.statusCode = isRight ? 200 : 404;
      response.end(states);
    });
    const lines: string[] = [];
    const line =
      (level: string) =>
      (message: string): unknown =>
        lines.push(`${level}: ${message}`);
    const log = {
      error: line('error'),
      warning: line('warning'),
      info: line('info'),
      debug: () => {},
    } as Log;
    let asked = 0;
    const isolation = new IsolationDetector();
    t.mock.method(isolation, 'recordGroupRequest', () => {
      asked++;
    });
    const asking = new GroupPeering({
      userAgent: 'traffic_monitor/1.2.3',
      self: monitorName('laptop'),
      isolation,
      isDeveloperMonitor: true,
      log,
      onEvent: () => {},
      onAnswer: () => {},
      onFault: (error) => assert.fail(String(error)),
    });
    t.after(() => asking.stop());
    const member = { name: monitorName('localhost:9080'), host: '127.0.0.1', port };
    asking.apply([{ name: groupName('running-monitors'), cachegroups: [], members: [member] }], options);
    await until('it was asked often', () => asked >= 5);
    assert.deepEqual(lines, [
      'warning: monitor localhost:9080 does not report the caches that are not in developer_caches: bad HTTP status: 404; their last verdicts stay in use; set developer_monitor to a monitor that this machine can reach, or correct the network',
    ]);
    isRight = true;
    await until('it answers', () => lines.length > 1);
    assert.deepEqual(lines.slice(1), [
      'info: monitor localhost:9080 reports the caches that are not in developer_caches',
    ]);
  });
});
