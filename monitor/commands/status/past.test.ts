import assert from 'node:assert/strict';
import { describe, it, type TestContext } from 'node:test';
import { type Moment, momentFields } from '../../api/moment-route.ts';
import { parseAtTime } from './at-time.ts';
import { fakeMonitor, NOW_MS, statusAt } from './testing/fake-monitor.ts';

describe('a time, typed at 2026-05-07T04:05:06Z', () => {
  for (const [expected, ...texts] of [
    [
      '05-07T03:00:00',
      '03:00',
      '3:00',
      '3am',
      ' 3 AM ',
      'today 03:00',
      '03:00 UTC',
      '05:00+02:00',
      '5:00 UTC+2',
    ],
    ['05-07T03:00:00', '2026-05-07 03:00', '2026-05-07T03:00:00.000Z', '2026-05-06 22:00 -0500', '22:00-05'],
    ['05-07T03:00:00', '1778122800', '@1778122800', '1778122800000', 'today 22:00-05:00'],
    ['05-06T23:30:15', '23:30:15', 'yesterday 23:30:15', '11:30:15 pm'],
    ['05-06T03:00:00', 'Yesterday 3:00'],
    ['05-07T00:00:00', '12am', '05:30+05:30'],
    ['05-07T02:35:06', '90m', '90 minutes ago', '1h30m', '1h 30min ago', '-1.5h', 'now-90m'],
  ])
    it(`${texts.join(', ')} is ${expected}`, () => {
      for (const text of texts)
        assert.equal(parseAtTime(text)?.(NOW_MS), Date.parse(`2026-${expected}Z`), text);
    });

  it('is refused if it is ambiguous or does not exist', () => {
    const texts = [
      '',
      '3',
      '0300',
      '24:00',
      '3:60',
      '13pm',
      '03:00 CET',
      'yesterday',
      '2026-05-07',
      '2026-02-30 03:00',
      '05/07 03:00',
      'in 2h',
      '2 months ago',
    ];
    for (const text of texts) assert.equal(parseAtTime(text), null, text);
  });
});

const AT_MS = Date.UTC(2026, 4, 7, 3);
const minute = (count: number): number => AT_MS + count * 60_000;

const HEALTHY = {
  cachegroup: 0,
  type: 'EDGE',
  status: 'REPORTED',
  state: 'available',
  reason: 'REPORTED - available',
};
const rows: readonly Record<string, unknown>[] = [
  { name: 'dead', state: 'down', sinceMs: minute(-2), reason: 'REPORTED - gone', cause: { summary: 'gone' } },
  { name: 'fine', cachegroup: 1 },
  { name: 'lost', state: 'unknown', reason: 'dropped', cause: { summary: 'dropped' } },
  { name: 'old', isUnconfirmed: true },
];

function pastStatus(t: TestContext, changes: Partial<Moment> = {}) {
  const moment = {
    ...{ atMs: AT_MS, coverage: 'recorded', refusal: null, notes: [], added: ['new'] },
    ...{ lostGroups: ['apac'], servicesDown: ['video'] },
    failovers: [{ cachegroup: 'london', home: 'apac', standIn: 'emea', sinceMs: minute(-1) }],
    fullCachegroups: [
      { cachegroup: 'paris', fromMs: minute(-5), toMs: minute(9), peakUse: 0.93, peakMs: minute(1) },
    ],
    table: {
      fields: momentFields,
      cachegroups: ['london', 'paris'],
      rows: rows.map((row) => momentFields.map((field) => row[field] ?? Reflect.get(HEALTHY, field) ?? null)),
    },
  };
  // What the monitor does now must not colour the past.
  const routes = {
    '/api/overview': { refusal: { code: 'not-ready', reason: 'starting' } },
    '/api/moment': { ...moment, ...changes },
  };
  return statusAt(t, fakeMonitor([], routes));
}

describe('status --at', () => {
  it('marks its output as the past, and counts durations up to that moment', async (t) => {
    const stdout = `PAST: 2026-05-07T03:00:00Z (1h5m ago), from the history of tm-1
CDN my-cdn then: 1 of 4 caches available, 1 unconfirmed, 1 down, 1 unknown
Cachegroup paris was full between 2026-05-07T02:55:00Z and 2026-05-07T03:09:00Z: up to 93 % of its capacity, at 2026-05-07T03:01:00Z.
Lost monitor groups: apac.
Failover from apac to emea: london.
Delivery services down: video.

CACHE  CACHEGROUP  STATE        SINCE                 FOR   REASON
dead   london      down         2026-05-07T02:58:00Z  2m0s  gone
lost   london      unknown      -                     -     dropped
old    london      unconfirmed  -                     -     last known state: available

These are the states of 2026-05-07T03:00:00Z, not the current ones.
`;
    assert.deepEqual(await (await pastStatus(t))('--at', '03:00'), { exitCode: 1, stdout, stderr: '' });
  });

  for (const [args, names, exitCode] of [
    ['--at 2026-05-07 03:00 FINE', 'fine', 0],
    ['dead --at 2 hours ago', 'dead', 1],
    ['--at -2h --state unconfirmed', 'old', 0],
    ['--at=03:00 --cachegroup paris --all', 'fine', 0],
  ] as const)
    it(`${args} lists "${names}", and exits with ${exitCode}`, async (t) => {
      const outcome = await (await pastStatus(t))('--json', ...args.split(' '));
      const listed = JSON.parse(outcome.stdout).caches.map(({ name }: { name: string }) => name);
      assert.deepEqual([listed.join(' '), outcome.exitCode], [names, exitCode]);
    });

  for (const [args, message] of [
    ['--at noon', /^--at is "noon": must be a time such as 03:00, /],
    ['--at 03:00 CEST', /^--at takes no time zone such as "CEST": give an offset/],
    ['--at today 05:00', /^--at is 2026-05-07T05:00:00Z, which is in the future: .* in UTC unless/],
    ['--at 03:00 --state held', /^--state held does not work with --at/],
    ['--at 03:00 new', /had no cache "new" at 2026-05-07T03:00:00Z; it was added later/],
    ['--at 03:00 daed', /did you mean dead\?/],
  ] as const)
    it(`${args} is a mistake`, async (t) => {
      const { exitCode, stdout, stderr } = await (await pastStatus(t))(...args.split(' '));
      assert.match(stderr, message);
      assert.deepEqual([exitCode, stdout], [2, '']);
    });

  it('shows no states of a time at which routers got none', async (t) => {
    const refusal = { monitor: 'tm-1', reason: 'cut off', fromMs: minute(-1), toMs: null };
    const status = await pastStatus(t, {
      coverage: 'no-verdicts',
      refusal,
      notes: ['Routers got no answer.'],
    });
    const { exitCode, stdout } = await status('--at', '03:00');
    assert.match(`${exitCode} ${stdout}`, /^4 PAST: .*\nRouters got no answer.\n$/);
  });

  it('fails without a record of that time', async (t) => {
    const status = await pastStatus(t, { coverage: 'too-old', notes: ['The history starts later.'] });
    const stderr = 'tm-1 has no record of 2026-05-07T03:00:00Z. The history starts later.\n';
    assert.deepEqual(await status('--at', '03:00'), { exitCode: 3, stdout: '', stderr });
  });

  it('names the version that it needs', async (t) => {
    const { exitCode, stderr } = await (await statusAt(t, fakeMonitor([])))('--at', '03:00');
    assert.match(`${exitCode} ${stderr}`, /^3 .*api\/moment.*a monitor of version 0\.5\.0 or later/);
  });
});
