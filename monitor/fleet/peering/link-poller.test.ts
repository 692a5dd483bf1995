import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import type { AssignedGroup } from '../../../common/assignment/document.ts';
import { groupName, monitorName } from '../../../common/ids.ts';
import { until } from '../../../common/testing/waiting.ts';
import { OBSERVATIONS_ROUTE } from '../../api/paths.ts';
import { badStatus } from '../../poll/fetch-failure.ts';
import { linksOf } from '../../testing/links.ts';
import { onRequest, type RunningServer, tcpServer } from '../../testing/servers.ts';
import type { Listen } from '../links/change-listener.ts';
import { Pace } from '../verdicts/pace.ts';
import { NO_CONFIG } from '../verdicts/verdicts-config.ts';
import { LinkPoller, type LinkResult, type Topic, type VerdictTopic } from './link-poller.ts';
import type { ReportOutcome } from './report-client.ts';
import { queueReport } from './report-queue.ts';

const pollOptions = {
  intervalMs: 40,
  timeoutMs: 120_000,
  keepAlive: true,
  accept: 'text/json',
  maxBodyBytes: 1000,
};

const report = {
  version: 1,
  cdn: 'cdn',
  timeMs: 0,
  cursor: 0,
  monitors: [],
  verdicts: [],
  caches: [],
} as const;

/** A member that answers every request with its name, until a test makes it fail. */
interface Member {
  readonly name: string;
  readonly server: RunningServer;
  isHealthy: boolean;
  asked: number;
}

async function memberOf(t: TestContext, name: string): Promise<Member> {
  const member = { name, isHealthy: true, asked: 0 };
  const server = await tcpServer(t, (socket) =>
    onRequest(socket, () => {
      member.asked++;
      const status = member.isHealthy ? '200 OK' : '503 No';
      socket.write(`HTTP/1.1 ${status}\r\nContent-Length: ${name.length}\r\n\r\n${name}`);
    }),
  );
  return Object.assign(member, { server });
}

const groupOf = (name: string, members: readonly Member[]): AssignedGroup => ({
  name: groupName(name),
  cachegroups: [],
  members: members.map((member) => ({
    name: monitorName(member.name),
    host: '127.0.0.1',
    port: member.server.port,
  })),
});

/** A poller that gets its links from `apply`. */
function linkedPoller(
  t: TestContext,
  {
    onResult,
    ...topic
  }: Pick<VerdictTopic, 'listen' | 'fetchReport'> & { onResult(result: LinkResult): void },
  stretch = () => 1,
) {
  const failures = new Map<string, number>();
  const failuresOf = (name: string): number => failures.get(name) ?? 0;
  const links = linksOf(t, [], failuresOf);
  const poller = new LinkPoller(
    { userAgent: 'traffic_monitor/1.2.3', links, onFault: assert.ifError },
    {
      ...{ ...topic, seed: 'tm-1', verdictsPath: () => '/publish/CrStates?local' },
      get pace() {
        return new Pace(NO_CONFIG, stretch());
      },
      receive: (result) => {
        failures.set(result.member, result.outcome.kind === 'failure' ? failuresOf(result.member) + 1 : 0);
        onResult(result);
        return true;
      },
    },
  );
  t.after(() => poller.stop());
  return {
    apply(groups: readonly AssignedGroup[], polling: typeof pollOptions): void {
      links.apply(groups, groupName('own'));
      poller.apply(polling);
    },
    pollEarly: () => poller.pollEarly(),
    add: (topic: Topic) => poller.add(topic),
    isAnswering: (name: string) => failuresOf(name) === 0,
    isOlder: (name: string) => links.missing.has(`${links.urlOf(monitorName(name))}`, OBSERVATIONS_ROUTE),
  };
}

function pollerOf(
  t: TestContext,
  onAnswer: (answer: LinkResult) => void = () => {},
  listen: Listen = () => ({ close() {} }),
) {
  const answers: LinkResult[] = [];
  const poller = linkedPoller(t, {
    listen,
    onResult: (answer) => {
      answers.push(answer);
      onAnswer(answer);
    },
  });
  return { poller, answers };
}

describe('the members of another group', () => {
  it('are polled round-robin', async (t) => {
    const members = [await memberOf(t, 'apac-0'), await memberOf(t, 'apac-1')];
    const { poller, answers } = pollerOf(t);
    poller.apply([groupOf('apac', members)], pollOptions);
    await until('both have responded three times', () => members.every(({ asked }) => asked >= 3));
    const names = answers.map(({ member }) => member);
    assert.ok(names.every((name, index) => index === 0 || name !== names[index - 1]));
    assert.deepEqual([...new Set(answers.map(({ link }) => link.group))], ['apac']);
  });

  async function listening(t: TestContext, intervalMs: number) {
    const members = [await memberOf(t, 'apac-0'), await memberOf(t, 'apac-1')];
    const listeners = new Map<Member | undefined, () => void>();
    const listen: Listen = (url, onChange) => {
      const member = members.find(({ server }) => url.endsWith(`:${server.port}`));
      listeners.set(member, onChange);
      return { close: () => listeners.delete(member) };
    };
    const { poller, answers } = pollerOf(t, () => {}, listen);
    poller.apply([groupOf('apac', members)], { ...pollOptions, intervalMs });
    const [[listenedTo, announce] = []] = listeners;
    assert.ok(listenedTo && announce && listeners.size === 1);
    return { listeners, answers, listenedTo, announce };
  }

  it('have one that this monitor listens to, and polls immediately after a change', async (t) => {
    const { answers, listenedTo, announce } = await listening(t, 3_600_000);
    announce();
    await until('it has answered', () => answers.length === 1);
    assert.equal(answers[0]?.member, listenedTo.name);
  });

  it('replace that member if it fails', async (t) => {
    const { listeners, listenedTo } = await listening(t, pollOptions.intervalMs);
    listenedTo.isHealthy = false;
    await until('the member is replaced', () => !listeners.has(listenedTo));
    assert.equal(listeners.size, 1);
  });

  it('replace a failing member, so that their group stays reachable', async (t) => {
    const members = [await memberOf(t, 'apac-0'), await memberOf(t, 'apac-1')] as const;
    members[0].isHealthy = false;
    const { poller, answers } = pollerOf(t);
    poller.apply([groupOf('apac', members)], pollOptions);
    await until('the other one has answered often', () => members[1].asked >= 10);
    assert.ok(answers.some(({ outcome }) => outcome.kind === 'failure'));
    assert.ok(members[0].asked < members[1].asked);
    assert.equal(poller.isAnswering(monitorName('apac-0')), false);
    assert.equal(poller.isAnswering(monitorName('apac-1')), true);
  });

  it('make their group unreachable while none of them responds', async (t) => {
    const members = [await memberOf(t, 'apac-0'), await memberOf(t, 'apac-1')] as const;
    for (const member of members) member.isHealthy = false;
    const { poller, answers } = pollerOf(t);
    poller.apply([groupOf('apac', members)], pollOptions);
    await until('the group is unreachable', () => members.every(({ name }) => !poller.isAnswering(name)));
    members[1].isHealthy = true;
    await until('it answers', () => answers.at(-1)?.outcome.kind === 'answer');
    assert.equal(answers.at(-1)?.member, 'apac-1');
  });

  it('get no more requests when their group is removed', async (t) => {
    const gone = await memberOf(t, 'apac-0');
    const stays = await memberOf(t, 'amer-0');
    const { poller } = pollerOf(t);
    poller.apply([groupOf('apac', [gone]), groupOf('amer', [stays])], pollOptions);
    await until('both are polled', () => gone.asked > 0 && stays.asked > 0);
    poller.apply([groupOf('amer', [stays])], pollOptions);
    const { asked } = gone;
    const before = stays.asked;
    await until('the other group is still polled', () => stays.asked > before + 2);
    assert.ok(gone.asked <= asked + 1);
  });

  it('do not replace a member whose failure has removed their group', async (t) => {
    const members = [await memberOf(t, 'apac-0'), await memberOf(t, 'apac-1')];
    for (const member of members) member.isHealthy = false;
    const other = await memberOf(t, 'amer-0');
    const { poller, answers } = pollerOf(t, ({ link: { group } }) => {
      if (group === 'apac') poller.apply([groupOf('amer', [other])], pollOptions);
    });
    poller.apply([groupOf('apac', members)], pollOptions);
    await until('the other group is polled', () => other.asked > 2);
    assert.equal(answers.filter(({ link }) => link.group === 'apac').length, 1);
    assert.equal(
      members.reduce((sum, { asked }) => sum + asked, 0),
      1,
    );
  });
});

it('reads a report while the reports for other monitors wait for their turn', async (t) => {
  const response = Promise.withResolvers<ReportOutcome>();
  const fetchReport = t.mock.fn(() => response.promise);
  const order: string[] = [];
  const poller = linkedPoller(t, { fetchReport, onResult: () => order.push('read') });
  poller.apply([groupOf('apac', [await memberOf(t, 'apac-0')])], pollOptions);
  await until('the member is asked', () => fetchReport.mock.callCount() > 0);
  let nowMs = performance.now();
  t.mock.method(performance, 'now', () => nowMs);
  await queueReport(() => {
    nowMs += 1000;
  });
  const waiting = queueReport(() => order.push('written'));
  response.resolve({ kind: 'report', report, isWhole: true, sentMs: 0, arrivedMs: 0 });
  await waiting;
  assert.equal(order[0], 'read');
});

describe('while a request to a group is running', () => {
  /** The members of `apac` answer only when the test says so. Another group answers at once, and so shows the ticks. */
  function pollSlowGroup(t: TestContext, names: readonly string[], stretch = () => 1) {
    const requests: { readonly isEarly: boolean; readonly finish: () => void }[] = [];
    let ticks = 0;
    const poller = linkedPoller(
      t,
      {
        onResult: () => {},
        fetchReport: ({ group }, _member, isEarly) =>
          new Promise((resolve) => {
            const finish = (): void =>
              resolve({ kind: 'report', report, isWhole: !isEarly, sentMs: 0, arrivedMs: 0 });
            if (group === 'apac') requests.push({ isEarly, finish });
            else {
              ticks++;
              finish();
            }
          }),
      },
      stretch,
    );
    const groups = Object.entries({ apac: names, clock: ['clock'] }).map(([group, members]) => ({
      name: groupName(group),
      cachegroups: [],
      members: members.map((name) => ({ name: monitorName(name), host: '127.0.0.1', port: 9 })),
    }));
    poller.apply(groups, pollOptions);
    const passTicks = (from = ticks) => until('a tick has found the group busy', () => ticks > from + 3);
    return { poller, requests, passTicks };
  }

  it('a regular poll waits for the end of an early one', async (t) => {
    const { poller, requests, passTicks } = pollSlowGroup(t, ['apac-0']);
    poller.pollEarly();
    await passTicks();
    requests[0]?.finish();
    // No timer runs before this continues.
    await Promise.resolve();
    assert.deepEqual(
      requests.map(({ isEarly }) => isEarly),
      [true, false],
    );
  });

  it('its other members get requests only if this monitor has enough CPU', async (t) => {
    let stretch = 2;
    const { poller, requests, passTicks } = pollSlowGroup(t, ['apac-0', 'apac-1'], () => stretch);
    await until('the first request', () => requests.length > 0);
    poller.pollEarly();
    await passTicks();
    assert.equal(requests.length, 1);
    stretch = 1;
    await until('the second request', () => requests.length === 2);
  });
});

describe('a member that lacks the route for reports', () => {
  async function pollOlder(t: TestContext, isOwn: boolean) {
    const member = await memberOf(t, 'apac-0');
    const clock = { nowMs: 0 };
    const now = performance.now.bind(performance);
    t.mock.method(performance, 'now', () => now() + clock.nowMs);
    const refusal = { kind: 'failure', failure: badStatus(404), isUnknownRoute: true } as const;
    const fetchReport = t.mock.fn(async (): Promise<ReportOutcome> => refusal);
    const results: LinkResult[] = [];
    const onResult = (result: LinkResult): unknown => results.push(result);
    const poller = linkedPoller(t, { fetchReport, onResult });
    poller.apply([groupOf(isOwn ? 'own' : 'apac', [member])], pollOptions);
    await until('it counts as older', () => poller.isOlder(monitorName('apac-0')));
    return { member, clock, fetchReport, results, poller };
  }

  it('is polled for its verdicts until it has been upgraded', async (t) => {
    const { clock, fetchReport, results, poller } = await pollOlder(t, false);
    await until('it has answered', () => results.length > 0);
    assert.equal(results[0]?.outcome.kind, 'answer');
    fetchReport.mock.mockImplementation(async () => ({
      kind: 'report',
      report,
      isWhole: true,
      sentMs: 0,
      arrivedMs: 0,
    }));
    clock.nowMs += 15_000;
    await until('it sends reports', () => results.at(-1)?.outcome.kind === 'report');
    assert.equal(poller.isOlder(monitorName('apac-0')), false);
  });

  it("is polled for its verdicts if it is in this monitor's group too", async (t) => {
    const { clock, fetchReport, results } = await pollOlder(t, true);
    clock.nowMs += 15_000;
    await until('it is asked again', () => fetchReport.mock.callCount() > 1);
    assert.deepEqual(new Set(results.map(({ outcome }) => outcome.kind)), new Set(['answer']));
  });
});

it('another topic asks the members in turn until one answers, and none twice at once', async (t) => {
  const members = await Promise.all(['hangs', 'fails', 'answers', 'spare'].map((name) => memberOf(t, name)));
  const { poller } = pollerOf(t);
  const asked: string[] = [];
  const hanging = Promise.withResolvers<AbortSignal>();
  poller.add({
    due: (link) => link.members,
    ask: async (_link, { name }, closed) => {
      asked.push(name);
      if (name === 'hangs') hanging.resolve(closed);
      return name === 'hangs' ? new Promise(() => {}) : name === 'answers';
    },
  });
  poller.apply([groupOf('apac', members)], pollOptions);
  await until('three intervals have passed', () => asked.length >= 5);
  assert.deepEqual(asked.slice(0, 5), ['hangs', 'fails', 'answers', 'fails', 'answers']);
  poller.apply([], pollOptions);
  assert.equal((await hanging.promise).aborted, true);
});
