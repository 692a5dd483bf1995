import assert from 'node:assert/strict';
import type { RequestListener, ServerResponse } from 'node:http';
import { describe, it, type TestContext } from 'node:test';
import type { AssignedGroup } from '../../../common/assignment/document.ts';
import { Deadline } from '../../../common/http/client.ts';
import { cacheName, groupName, monitorName } from '../../../common/ids.ts';
import type { Log } from '../../../common/log.ts';
import { until } from '../../../common/testing/waiting.ts';
import { OBSERVATIONS_ROUTE } from '../../api/paths.ts';
import type { AvailabilityEvent } from '../../health/events.ts';
import { statusText } from '../../health/status-text.ts';
import { sample } from '../../testing/configs.ts';
import { verdictsOf } from '../../testing/group-verdicts.ts';
import { linksOf } from '../../testing/links.ts';
import { httpServer } from '../../testing/servers.ts';
import { type ReportRequest, readReportRequest } from '../reports/report-format.ts';
import { GroupPeering } from './group-peering.ts';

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

/** The verdicts and the links of a monitor of emea, whose roster has these groups. */
function emeaBeside(t: TestContext, groups: readonly AssignedGroup[]) {
  const emea = verdictsOf('emea', {}, groups);
  return { ...emea, links: linksOf(t, [], (name) => emea.verdicts.known.roster.member(name).failures) };
}

it('a member whose answers cannot be read does not make its group unreachable', async (t) => {
  const members = [await memberOf(t, 'apac-0', '<html>'), await memberOf(t, 'apac-1', states)];
  const groups = [{ name: groupName('apac'), cachegroups: [], members }];
  const events: AvailabilityEvent[] = [];
  let answers = 0;
  const asking = new GroupPeering({
    userAgent: 'traffic_monitor/1.2.3',
    ...emeaBeside(t, groups),
    onEvent: (event) => events.push(event),
    onAnswer: () => {
      answers++;
    },
    onFault: (error) => assert.fail(String(error)),
  });
  t.after(() => asking.poller.stop());
  asking.apply(groups, null, options);
  await until('the group has answered often', () => answers >= 10);
  assert.deepEqual(
    events.map(({ isAvailable }) => isAvailable),
    [true],
  );
});

const edge1 = cacheName('edge-1');
const apac = groupName('apac');

/** A group with one member, which is served by this listener. */
async function groupOf(t: TestContext, name: string, listener: RequestListener) {
  const { port } = await httpServer(t, listener);
  const members = [{ name: monitorName(`${name}-0`), host: '127.0.0.1', port }];
  return { name: groupName(name), cachegroups: [], members };
}

/** The group apac, which has polled edge-1 and serves reports. */
async function reportingGroup(
  t: TestContext,
  send = (response: ServerResponse, body: string): unknown => response.end(body),
) {
  const { reports, poll } = verdictsOf('apac');
  const paths = new Set<string>();
  const requests: ReportRequest[] = [];
  const group = await groupOf(t, apac, ({ url = '' }, response) => {
    const { pathname, searchParams } = new URL(url, 'http://127.0.0.1');
    paths.add(pathname);
    if (pathname !== OBSERVATIONS_ROUTE) return void response.writeHead(404).end();
    const request = readReportRequest(searchParams.get('request') ?? undefined);
    const body = JSON.stringify(reports.answer(request));
    // The first request only tests for the route.
    if (request.monitor === '') return void response.end(body);
    requests.push(request);
    send(response, body);
  });
  return { group, poll, paths, requests };
}

/** The peering of a monitor of emea. `answers` has the group and the known caches of each answer. */
function peeringOf(
  t: TestContext,
  groups: readonly AssignedGroup[] = [],
  onFault = (error: unknown): unknown => assert.fail(String(error)),
) {
  const emea = emeaBeside(t, groups);
  const answers: string[][] = [];
  const { links } = emea;
  const peering = new GroupPeering({
    ...emea,
    userAgent: 'traffic_monitor/1.2.3',
    onEvent: () => {},
    onAnswer: ({ name }, caches) => answers.push([name, ...caches]),
    onFault,
  });
  t.after(() => peering.poller.stop());
  return { peering, answers, links, reports: emea.reports, verdict: () => emea.states.get(edge1)?.verdict };
}

describe('the report of another group', () => {
  it('does not count if another monitor has the address of a followed member', async (t) => {
    const { group } = await reportingGroup(t);
    const groups = [
      { ...group, members: group.members.map((one) => ({ ...one, name: monitorName('apac-7') })) },
    ];
    const met = Promise.withResolvers<readonly string[]>();
    const peering = new GroupPeering({
      ...emeaBeside(t, groups),
      addresses: { isFollowed: () => true, failed() {}, metOtherMonitor: (...where) => met.resolve(where) },
      userAgent: 'traffic_monitor/1.2.3',
      onEvent: () => {},
      onAnswer: () => met.reject(new Error('the answer has counted')),
      onFault: met.reject,
    });
    t.after(() => peering.poller.stop());
    peering.apply(groups, null, options);
    assert.deepEqual(await met.promise, ['apac-7', `http://127.0.0.1:${group.members[0]?.port}`]);
  });

  it('is fetched and merged', async (t) => {
    const { group, poll, paths, requests } = await reportingGroup(t);
    const { peering, links, answers, verdict } = peeringOf(t);
    peering.apply([group], null, options);
    assert.equal(peering.waitingReason(), 'some groups not asked yet: apac');
    await until('the group has answered', () => answers.length > 0);
    assert.deepEqual([answers[0], verdict()?.isAvailable], [[apac, edge1], true]);
    assert.deepEqual(
      [requests[0]?.group, requests[0]?.monitor, requests[0]?.isWhole],
      ['emea', 'emea-0', true],
    );
    assert.deepEqual([peering.waitingReason(), links.sendsReports(monitorName('apac-0'))], [null, true]);

    poll({ kind: 'sample', sample: sample({ notAvailable: true }) });
    await until('the cache is down', () => verdict()?.isAvailable === false);
    assert.match(statusText(verdict()), /system\.notAvailable == true/);
    assert.equal(paths.has('/publish/CrStates'), false);
  });

  for (const [status, body] of [
    [429, ''],
    [404, ''],
    [200, '<html>'],
    [200, '{"version":1,"mon'],
    [200, '{"version":1,"monitors":7}'],
  ] as const) {
    it(`is still requested after one response with ${status} ${body}`, async (t) => {
      const { group, paths, requests } = await reportingGroup(t, (response, report): unknown =>
        requests.length === 2 ? response.writeHead(status).end(body) : response.end(report),
      );
      peeringOf(t).peering.apply([group], null, options);
      await until('more reports are requested', () => requests.length > 3);
      assert.equal(paths.has('/publish/CrStates'), false);
    });
  }

  it('is fetched again after an internal error', async (t) => {
    const { group } = await reportingGroup(t);
    const faults: unknown[] = [];
    const { peering, answers, reports } = peeringOf(t, [], (error) => faults.push(error));
    const bug = new Error('a bug');
    t.mock.method(reports, 'request').mock.mockImplementationOnce(() => assert.fail(bug));
    peering.apply([group], null, options);
    await until('the group has answered', () => answers.length > 0);
    assert.deepEqual(faults, [bug]);
  });

  for (const [what, status, body] of [
    ['lacks the route', 404, '404 page not found'],
    ['answers the route with HTML', 200, '<html></html>'],
  ] as const) {
    it(`is replaced by CrStates?local if the monitor ${what}`, async (t) => {
      const group = await groupOf(t, apac, ({ url }, response) => {
        if (url === '/publish/CrStates?local') response.end(states);
        else response.writeHead(status).end(body);
      });
      const { peering, links, answers, verdict } = peeringOf(t);
      peering.apply([group], null, options);
      await until('the group was polled', () => peering.waitingReason() === null);
      assert.deepEqual([answers[0], verdict()?.isAvailable], [[apac, edge1], true]);
      assert.equal(links.sendsReports(monitorName('apac-0')), false);
    });
  }

  it('is refused if it is for another CDN', async (t) => {
    const { group } = await reportingGroup(t, (response, body) =>
      response.end(body.replace('test-cdn', 'other')),
    );
    const { peering, answers, verdict } = peeringOf(t);
    peering.apply([group], null, options);
    await until('the group was polled', () => peering.waitingReason() === null);
    assert.match(peering.states.get(apac)?.error ?? '', /it monitors CDN "other", not "test-cdn"/);
    assert.deepEqual([answers, verdict()], [[], null]);
  });

  it('is asked to relay a group while that group fails', async (t) => {
    let isFailing = true;
    const amer = await groupOf(t, 'amer', (_request, response) =>
      response.writeHead(isFailing ? 503 : 200).end(states),
    );
    const { group, requests } = await reportingGroup(t);
    const { peering, links } = peeringOf(t, [amer]);
    peering.apply([amer, group], null, options);
    await until('a relay is requested', () => requests.some(({ relay }) => relay.length > 0));
    const first = requests.find(({ relay }) => relay.length > 0);
    assert.deepEqual([first?.relay, first?.isWhole], [['amer'], true]);
    assert.equal(links.sendsReports(monitorName('amer-0')), true);
    isFailing = false;
    await until('no relay is requested', () => requests.at(-1)?.relay.length === 0);
  });
});

describe('a slow report', () => {
  /** Starts a report whose body the test sends in parts. Deadlines follow a clock that only `pass` moves. */
  async function slowReport(t: TestContext) {
    const { start } = Deadline.prototype;
    const clock = { nowMs: 0, dueMs: 0, expire: (): void => {} };
    const started = t.mock.method(Deadline.prototype, 'start', function (this: Deadline, timeoutMs: number) {
      clock.dueMs = clock.nowMs + timeoutMs;
      clock.expire = () => start.call(this, 0);
    });
    const requested = Promise.withResolvers<[ServerResponse, string]>();
    const { group } = await reportingGroup(t, (...reply) => requested.resolve(reply));
    const emea = peeringOf(t);
    emea.peering.apply([group], null, { ...options, intervalMs: 3_600_000 });
    const [response, body] = await requested.promise;
    const write = async (part: string): Promise<void> => {
      const before = started.mock.callCount();
      response.write(part);
      await until('the part is read', () => started.mock.callCount() > before);
    };
    const pass = (ms: number): void => {
      clock.nowMs += ms;
      if (clock.nowMs >= clock.dueMs) clock.expire();
    };
    return { ...emea, response, body, write, pass };
  }

  it('is not cut off while it makes progress', async (t) => {
    const { peering, verdict, response, body, write, pass } = await slowReport(t);
    for (const character of body.slice(0, 5)) {
      await write(character);
      pass(0.9 * options.timeoutMs);
    }
    response.end(body.slice(5));
    await until('the group was polled', () => peering.waitingReason() === null);
    assert.deepEqual([peering.states.get(apac)?.error, verdict()?.isAvailable], [null, true]);
  });

  it('fails when it stalls', async (t) => {
    const { peering, links, answers, body, write, pass } = await slowReport(t);
    await write(body.slice(0, 5));
    pass(1.1 * options.timeoutMs);
    await until('the group was polled', () => peering.waitingReason() === null);
    assert.match(peering.states.get(apac)?.error ?? '', /deadline exceeded/);
    assert.deepEqual([answers, links.sendsReports(monitorName('apac-0'))], [[], true]);
  });
});

describe("a developer's monitor", () => {
  it('logs once why no running monitor answers, and when one does', async (t) => {
    let isRight = false;
    let asked = 0;
    const { port } = await httpServer(t, (_request, response) => {
      asked++;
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
    const member = { name: monitorName('localhost:9080'), host: '127.0.0.1', port };
    const groups = [{ name: groupName('running-monitors'), cachegroups: [], members: [member] }];
    const asking = new GroupPeering({
      userAgent: 'traffic_monitor/1.2.3',
      ...emeaBeside(t, groups),
      self: monitorName('laptop'),
      isDeveloperMonitor: true,
      log,
      onEvent: () => {},
      onAnswer: () => {},
      onFault: (error) => assert.fail(String(error)),
    });
    t.after(() => asking.poller.stop());
    asking.apply(groups, null, options);
    await until('it was asked often', () => asked > 5);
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
