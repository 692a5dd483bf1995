import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { httpServer } from '../../testing/servers.ts';
import { askStatus } from './status.ts';
import { age } from './terminal.ts';
import { fakeMonitor, NOW_MS, type Row, statusAt } from './testing/fake-monitor.ts';

const REFUSED =
  'id e url http://e/ fetch error: Get "http://e/": connection refused; bond0: not found in polled data';

const caches: readonly Row[] = [
  { name: 'admin', status: 'ADMIN_DOWN', state: 'down', reason: 'ADMIN_DOWN - available', isLonger: true },
  { name: 'dead', state: 'down', reason: `REPORTED - ${REFUSED}` },
  { name: 'fine', cachegroup: 1 },
  {
    name: 'half',
    downFamily: 'ipv6',
    familyFailure: { timeMs: NOW_MS - 30_000, isLonger: false, error: 'no route' },
  },
  { name: 'held', state: 'down', heldFor: 'overload', reason: 'REPORTED - held until 04:06:00 UTC' },
  { name: 'kept', keptBy: 'cdn', reason: 'REPORTED - kept available' },
  { name: 'new', state: 'unknown', sinceMs: null, reason: '' },
  { name: 'old', isUnconfirmed: true },
  { name: 'vetoed', state: 'down', own: true, peerReason: 'REPORTED - gone; reported by tm-2' },
];

const detail = {
  name: 'dead',
  fqdn: 'dead.test',
  cachegroup: 'london',
  profile: 'EDGE1',
  own: null,
  hasIpv4: true,
  isPolledHere: true,
  limits: [],
  peers: [],
  pollerVerdicts: [],
};

describe('status without a cache', () => {
  it('lists everything that is not simply available, failures first', async (t) => {
    const status = await statusAt(t, fakeMonitor(caches));
    const stdout = `CDN my-cdn, seen by tm-1: 3 of 9 caches available, 1 unconfirmed, 3 down, 1 out of service, 1 waiting (1 held, 1 kept, 1 ipv6-down)
No router has asked this monitor, or any that reports to it.

CACHE   CACHEGROUP  STATE                  SINCE                 FOR    REASON
dead    london      down                   2026-05-07T04:03:01Z  2m5s   connection refused
held    london      down (held)            2026-05-07T04:03:01Z  2m5s   held until 04:06:00 UTC
vetoed  london      down                   2026-05-07T04:03:01Z  2m5s   gone; reported by tm-2; disputed: available here
new     london      waiting                -                     -      not polled yet
half    london      available (ipv6-down)  2026-05-07T04:04:36Z  30s    no route over IPv6; available over IPv4
kept    london      available (kept)       2026-05-07T04:03:01Z  2m5s   kept available
old     london      unconfirmed            2026-05-07T04:03:01Z  2m5s   last known state: available
admin   london      out                    2026-05-07T04:03:01Z  >2m5s  set to ADMIN_DOWN; it answers polls
`;
    assert.deepEqual(await status(), { exitCode: 1, stdout, stderr: '' });
  });

  for (const [args, names, exitCode] of [
    ['--state OUT,kept', 'kept admin', 0],
    ['--state held --state unknown', 'held new', 1],
    ['--state Waiting', 'new', 0],
    ['--cachegroup Paris', '', 0],
    ['--cachegroup paris --all', 'fine', 0],
  ] as const)
    it(`${args} lists "${names}", and exits with ${exitCode}`, async (t) => {
      const outcome = await (await statusAt(t, fakeMonitor(caches)))('--json', ...args.split(' '));
      const listed = JSON.parse(outcome.stdout).caches.map(({ name }: Row) => name);
      assert.deepEqual([listed.join(' '), outcome.exitCode], [names, exitCode]);
    });

  it('keeps the state `unknown` in JSON', async (t) => {
    const { stdout } = await (await statusAt(t, fakeMonitor(caches)))('--json', '--state', 'waiting');
    const report = JSON.parse(stdout);
    assert.deepEqual([report.caches[0].state, report.counts.unknown], ['unknown', 1]);
  });

  it('names the full cachegroups, which do not change the exit code', async (t) => {
    const sending = (london: number) =>
      fakeMonitor([
        { name: 'a', kbps: london, capacityKbps: 1000 },
        { name: 'b', cachegroup: 1, kbps: 475, capacityKbps: 1000, limitKbps: 500 },
      ]);
    const paris = 'Cachegroup paris is full: 95 % of its capacity.';
    const london = 'Cachegroup london is nearly full: 80 % of its capacity.';
    for (const [kbps, args, lines] of [
      [790, [], [paris]],
      [800, [], [paris, london]],
      [800, ['--cachegroup', 'london'], [london]],
    ] as const) {
      const { exitCode, stdout } = await (await statusAt(t, sending(kbps)))(...args);
      assert.deepEqual([exitCode, stdout.match(/^Cachegroup .*/gm)], [0, lines]);
    }
  });

  it('gives no good news from a monitor that knows nothing yet', async (t) => {
    const overview = {
      refusal: { code: 'not-ready', reason: 'no config yet' },
      trafficOpsError: 'refused',
      snapshot: null,
    };
    const status = await statusAt(t, fakeMonitor([], { '/api/overview': overview }));
    const { exitCode, stdout } = await status('--cachegroup', 'london');
    assert.match(stdout, /^NOT READY: .*: no config yet\nWarning: Traffic Ops: refused\n$/);
    assert.deepEqual([exitCode, (await status('dead')).exitCode], [4, 4]);
  });

  it('says whether routers ask, and names both causes when all polls fail', async (t) => {
    const routers = { ageMs: 300_000, monitor: 'tm-2', addresses: { count: 0, first: [] } };
    const overview = { routers, failedPolls: 'connection refused (9 caches)' };
    const { stdout } = await (await statusAt(t, fakeMonitor(caches, { '/api/overview': overview })))();
    assert.match(
      stdout,
      /^Warning: .* connection refused \(9 caches\); either .* down, or it cannot reach them$/m,
    );
    assert.match(stdout, /^Routers have stopped asking. The last request went to tm-2, 5 min ago.$/m);
  });

  it('warns of a lost uplink, although the monitor serves', async (t) => {
    const overview = { uplinkProblem: 'this monitor seems cut off' };
    const { stdout } = await (await statusAt(t, fakeMonitor(caches, { '/api/overview': overview })))();
    assert.match(stdout, /^Warning: this monitor seems cut off$/m);
  });

  it('shows the cause that the monitor serves', async (t) => {
    const row = {
      name: 'full',
      state: 'down',
      reason: 'REPORTED - available; eth0:1: maximum bandwidth exceeded',
    };
    const causeOf = async (one: Row) =>
      JSON.parse((await (await statusAt(t, fakeMonitor([one])))('--json')).stdout).caches[0].cause;
    assert.equal(await causeOf({ ...row, cause: { summary: 'as served' } }), 'as served');
  });

  it('counts no cache as up while the monitor refuses routers', async (t) => {
    const refusal = { code: 'cut-off', reason: 'cut off' };
    const routers = { ageMs: 0, monitor: 'tm-1', addresses: { count: 1, first: ['127.0.0.1'] } };
    const routes = { '/api/overview': { refusal, routers }, '/api/cache': detail };
    const status = await statusAt(
      t,
      fakeMonitor(
        ['a', 'b'].map((name) => ({ name, isUnconfirmed: true })),
        routes,
      ),
    );
    const { exitCode, stdout } = await status();
    assert.match(
      `${exitCode} ${stdout}`,
      /^4 NOT READY: .*: cut off\n.*: 0 of 2 caches available, 2 unconfirmed\n\n/,
    );
    assert.match(stdout, /^a +london +unconfirmed .*last known state: available$/m);
    assert.match((await status('a')).stdout, /^State: +unconfirmed, seen by tm-1$/m);
    const {
      counts,
      caches: [first],
    } = JSON.parse((await status('--json')).stdout);
    assert.deepEqual(
      [counts.up, counts.available, first.state, first.flags],
      [0, 2, 'available', ['unconfirmed']],
    );
  });

  it('does not blame the monitor if the other groups reach no cache either', async (t) => {
    const overview = { failedPolls: 'timeout (9 caches)', othersFailing: ['amer', 'apac'] };
    const { stdout } = await (await statusAt(t, fakeMonitor(caches, { '/api/overview': overview })))();
    assert.match(stdout, /^Warning: .*\(9 caches\); no cache works for amer, apac either$/m);
  });

  it('is not ready without a quorum', async (t) => {
    const status = await statusAt(
      t,
      fakeMonitor(caches, { '/api/overview': { refusal: { code: 'no-quorum', reason: 'no peers' } } }),
    );
    const { exitCode, stdout } = await status();
    assert.match(`${exitCode} ${stdout}`, /^4 NOT READY: .*no peers\nCDN my-cdn/);
  });
});

describe('status of a cache', () => {
  it('finds it by its name with a final dot', async (t) => {
    const status = await statusAt(t, fakeMonitor(caches, { '/api/cache': detail }));
    assert.match((await status('dead.')).stdout, /dead \(dead\.test\)/);
  });

  for (const [known, advice] of [
    [{}, 'tm-2 or tm-3 or a monitor of site apac, whichever polls the cache'],
    [{ own: { from: 'tm-3' } }, 'tm-3'],
  ] as const)
    it(`names other monitors to ask if it gets no values, given ${JSON.stringify(known)}`, async (t) => {
      const members = ['tm-1', 'tm-2', 'tm-3'].map((name) => ({ name }));
      const groups = [
        { name: 'emea', cachegroups: ['london'], reachable: false, members },
        { name: 'apac', cachegroups: ['london'], reachable: true, site: true },
      ];
      const routes = {
        '/api/cache': {
          ...detail,
          isPolledHere: false,
          polledBy: null,
          pollerError: 'no such route',
          ...known,
        },
        '/api/monitor-groups': { mode: 'distributed', groups },
      };
      const { exitCode, stdout } = await (await statusAt(t, fakeMonitor(caches, routes)))('DEAD');
      assert.match(stdout, /^Warning: these monitor groups do not answer: emea$/m);
      assert.match(stdout, new RegExp(`^Note: .*; run this command on ${advice}$`, 'm'));
      assert.equal(exitCode, 1);
    });

  it("shows what the monitor has fetched from the cache's poller, or why it could not", async (t) => {
    const fetched = {
      ...detail,
      isPolledHere: false,
      polledBy: { monitor: 'tm-2' },
      pollerError: null,
      pollerVerdicts: [{ name: 'tm-2', isAvailable: true, reason: 'available' }],
      familyFailures: { ipv4: null, ipv6: { timeMs: NOW_MS - 9000, isLonger: false, error: 'no route' } },
    };
    const report = async (cache: object) => {
      const status = await statusAt(
        t,
        fakeMonitor([{ name: 'half', downFamily: 'ipv6' }], { '/api/cache': cache }),
      );
      return JSON.parse((await status('half', '--json')).stdout);
    };
    const { measuredBy, cache, verdicts } = await report(fetched);
    assert.deepEqual([measuredBy, cache.since.timeMs, verdicts[1].name], ['tm-2', NOW_MS - 9000, 'tm-2']);
    assert.match(cache.reason, /down over IPv6: no route$/);
    const failed = await report({ ...fetched, pollerError: 'no answer' });
    assert.deepEqual([failed.measuredBy, failed.notes.at(-1)], [null, 'no answer; run this command on tm-2']);
  });

  it('leaves out the FQDN if there is none', async (t) => {
    const routes = { '/api/cache': { ...detail, fqdn: '' } };
    const { stdout } = await (await statusAt(t, fakeMonitor(caches, routes)))('dead');
    assert.match(stdout, /^Cache: +dead, EDGE in london/m);
  });

  it('shows the availability of a day and a week', async (t) => {
    const day = { share: 0.99999, outages: 1, downMs: 1000, watchedMs: 86_400_000 };
    const week = { share: 1, outages: 0, downMs: 0, watchedMs: 90_000_000 };
    const routes = { '/api/cache': detail, '/api/cache-history': { polls: [], availability: { day, week } } };
    const { stdout } = await (await statusAt(t, fakeMonitor(caches, routes)))('dead');
    assert.match(stdout, /^Day: +99\.99 % available, 1 outage, down for 1s$/m);
    assert.match(stdout, /^Week: +100 % available in the 1d1h on record, no outages$/m);
  });

  it('shows the availability as a range if the state was unknown for a while', async (t) => {
    const day = { share: 1, outages: 0, downMs: 0, watchedMs: 82_800_000, unknownMs: 3_600_000 };
    const history = { polls: [], availability: { day, week: day } };
    const routes = { '/api/cache': detail, '/api/cache-history': history };
    const { stdout } = await (await statusAt(t, fakeMonitor(caches, routes)))('dead');
    assert.match(stdout, /^Day: +95\.83–100 % available, no known outages, unknown for 1h/m);
  });

  for (const [args, message] of [
    ['haled', /^CDN my-cdn has no cache "haled"; did you mean held\?/],
    ['dead.cdn.test', /did you mean dead\?/],
    ['something-else', /--all lists the caches/],
    ['--cachegroup londn', /no caches in a cachegroup "londn"; did you mean london\?/],
    ['--state up', /^--state is "up": must be one of down, /],
    ['--what', /^Unknown option '--what'; see --help/],
    ['a b', /^name one cache/],
    ['dead --all', /do not work with the name of a cache/],
    ['--timeout 0', /^--timeout is "0"/],
    ['--url ftp://user:secret@127.0.0.1', /^--url is "ftp:\/\/127.0.0.1"/],
  ] as const)
    it(`${args} is a mistake`, async (t) => {
      const known = caches.filter(({ name }) => name !== 'half');
      const { exitCode, stdout, stderr } = await (await statusAt(t, fakeMonitor(known)))(...args.split(' '));
      assert.match(stderr, message);
      assert.deepEqual([exitCode, stdout], [2, '']);
    });
});

it('no text from a monitor reaches the terminal as a control code', async (t) => {
  const bad = 'x\u001b[2J\u009b\u202e\u007f\r\nforged\u{e0001}';
  const routes = {
    '/api/overview': { cdn: bad, trafficOpsError: bad },
    '/api/cache': { ...detail, profile: bad },
  };
  const status = await statusAt(t, fakeMonitor([{ name: bad, state: 'down', reason: bad }], routes));
  for (const args of [[], [bad], ['x'], ['--json'], [bad, '--json']]) {
    const { stdout, stderr } = await status(...args);
    assert.match(stdout + stderr, /^[\n -~]*x\\u001b\[2J[\n -~]*$/);
    assert.doesNotMatch(stdout + stderr, /^forged/m);
  }
  assert.equal(JSON.parse((await status('--json')).stdout).caches[0].reason, bad);
});

describe('a monitor without a usable answer', () => {
  for (const [status, body, message] of [
    [404, '404 page not found', /api\/overview: status 404 .*not the Go one/],
    [200, '<html>', /unexpected answer \(<html>\)/],
    [200, 'null', /unexpected answer/],
    [200, '{"closedBecause":null}', /unexpected answer .*version 0\.5\.0 or later/],
    [200, '{"refusal":null,"groups":1}', /^cannot interpret/],
    [401, '', /put a user and password in --url/],
    [503, 'busy', /try again/],
  ] as const)
    it(`status ${status} with "${body}" exits with 3`, async (t) => {
      const { exitCode, stderr } = await (
        await statusAt(t, (_, response) => response.writeHead(status).end(body))
      )();
      assert.match(stderr, message);
      assert.equal(exitCode, 3);
    });

  it('gets only the time of --timeout, even in the middle of a body', async (t) => {
    const status = await statusAt(t, (_, response) => response.write('{'));
    const { exitCode, stderr } = await status('--timeout', '0.05');
    assert.match(`${exitCode} ${stderr}`, /^3 .*no complete answer in time/);
  });

  it('gets the path and the password of --url, which is never shown', async (t) => {
    const { port } = await httpServer(t, ({ headers }, response) =>
      response.writeHead(404).end(headers.authorization ? 'known' : ''),
    );
    const { stderr } = await askStatus([
      '--url',
      `http://user:secret@127.0.0.1:${port}/tm`,
      '--timeout',
      '600',
    ]);
    assert.ok(
      stderr.startsWith(`cannot read http://127.0.0.1:${port}/tm/api/overview: status 404 (known)`),
      stderr,
    );
  });
});

it('an age has its two largest units', () => {
  const ages = [-5, 59, 60, 3725, 90_000].map((seconds) =>
    age({ timeMs: 0, isLonger: false }, seconds * 1000),
  );
  assert.deepEqual(ages, ['0s', '59s', '1m0s', '1h2m', '1d1h']);
});
