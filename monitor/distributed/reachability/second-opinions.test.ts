import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { setImmediate as settled } from 'node:timers/promises';
import { cachegroupName, cacheName, type GroupName, groupName } from '../../../common/ids.ts';
import { ManualTimers } from '../../../common/testing/manual-time.ts';
import type { Family } from '../../../common/traffic-ops/polling-protocols.ts';
import type { SecondOpinion } from '../../health/cause.ts';
import type { RemotePollResult } from './opinion-format.ts';
import { SecondOpinions } from './second-opinions.ts';

const POLL_MS = 6000;
const [emea, amer, apac] = [groupName('emea'), groupName('amer'), groupName('apac')];
const up: RemotePollResult = { isReached: true, isHealthy: true, reason: 'available' };
const dead: RemotePollResult = { isReached: false, isHealthy: false, reason: 'refused' };
const busy: RemotePollResult = { isReached: true, isHealthy: false, reason: 'loadavg too high' };

/**
 * The answer of a group about a cache. It is undefined if the group never answers, and null if it cannot
 * poll.
 */
type Answers = (group: GroupName, cache: string) => RemotePollResult | null | undefined;

/** A monitor of emea that cannot reach caches. */
function opinionsWith(answers: Answers, others: readonly GroupName[] = [amer, apac]) {
  const timers = new ManualTimers();
  const asked: string[] = [];
  const delivered: (SecondOpinion | null)[] = [];
  let answer = answers;
  const opinions = new SecondOpinions({
    timers,
    ask: (group, { cache }) => {
      asked.push(`${group} ${cache}`);
      const result = answer(group, cache);
      return result === undefined ? new Promise(() => {}) : Promise.resolve(result);
    },
  });
  opinions.apply({ own: emea, others, waitMs: 1000, pollIntervalMs: POLL_MS });
  return {
    opinions,
    timers,
    delivered,
    /** Returns the groups and caches of the requests since the last call. */
    asked: () => asked.splice(0),
    change: (next: Answers) => {
      answer = next;
    },
    /** A poll of this cache fails. */
    fail: async (
      name: string,
      { cachegroup = 'cg-1', wasAvailable = true, family = 'ipv4' as Family } = {},
    ) => {
      const about = { cache: cacheName(name), cachegroup: cachegroupName(cachegroup), wasAvailable, family };
      opinions.request(about, (opinion) => delivered.push(opinion));
      await settled();
    },
  };
}

const upFrom = (group: GroupName): SecondOpinion => ({
  upFrom: group,
  text: `down from emea, up from ${group}`,
});
const downFrom = (...groups: string[]): SecondOpinion => ({
  upFrom: null,
  text: `down from ${groups.join(', ')}`,
});
const names = (count: number): string[] => Array.from({ length: count }, (_, index) => `edge-${index}`);

describe('a cache that this monitor cannot reach', () => {
  const cases: readonly [what: string, answers: Answers, opinion: SecondOpinion | null][] = [
    ['is up if any group sees it up', (group) => (group === apac ? up : undefined), upFrom(apac)],
    ['is down if no group reaches it', () => dead, downFrom('emea', 'amer', 'apac')],
    [
      'is down if those that reach it see it unhealthy',
      (group) => (group === amer ? busy : dead),
      downFrom('emea', 'apac', 'unhealthy from amer (loadavg too high)'),
    ],
    ['has no opinion if no group can answer', () => null, null],
  ];
  for (const [what, answers, opinion] of cases) {
    it(`${what}: known immediately`, async () => {
      const { fail, delivered, timers } = opinionsWith(answers);
      await fail('edge-1');
      assert.deepEqual(delivered, [opinion]);
      assert.equal(timers.nextMs, null);
    });
  }

  it('has no opinion after a second without an answer', async () => {
    const { fail, delivered, timers } = opinionsWith(() => undefined);
    await fail('edge-1');
    timers.pass(999);
    assert.deepEqual(delivered, []);
    timers.pass(1);
    assert.deepEqual(delivered, [null]);
  });

  it('has the opinion of those who answered within a second', async () => {
    const { fail, delivered, timers } = opinionsWith((group) => (group === amer ? dead : undefined));
    await fail('edge-1');
    timers.pass(1000);
    assert.deepEqual(delivered, [downFrom('emea', 'amer')]);
  });

  it('needs none if it answers this monitor in the meantime', async () => {
    const { opinions, fail, delivered, timers } = opinionsWith(() => undefined);
    await fail('edge-1');
    opinions.cancel(cacheName('edge-1'), 'ipv4');
    timers.pass(POLL_MS);
    assert.deepEqual([delivered, timers.nextMs], [[], null]);
  });

  it('is not asked about if there is no other group', async () => {
    const { fail, delivered, asked } = opinionsWith(() => up, []);
    await fail('edge-1');
    assert.deepEqual([delivered, asked()], [[null], []]);
  });

  it('is asked about less and less often while it is down for all groups', async () => {
    const { fail, delivered, asked, timers, change } = opinionsWith(() => dead, [amer]);
    const askedAt: number[] = [];
    for (let poll = 0; poll < 64; poll++) {
      await fail('edge-1');
      if (asked().length > 0) askedAt.push(poll);
      timers.pass(POLL_MS - 5);
    }
    assert.deepEqual(askedAt, [0, 1, 3, 7, 15, 31, 47, 63]);
    assert.deepEqual(new Set(delivered.map((opinion) => opinion?.text)), new Set(['down from emea, amer']));
    change(() => up);
    timers.pass(16 * POLL_MS);
    await fail('edge-1');
    assert.deepEqual(delivered.at(-1), upFrom(amer));
  });

  it('is asked about with each poll while a group reaches it but sees it unhealthy', async () => {
    const { fail, asked, timers, delivered, change } = opinionsWith(() => busy, [amer]);
    for (let poll = 0; poll < 10; poll++) {
      await fail('edge-1');
      timers.pass(POLL_MS);
    }
    assert.equal(asked().length, 10);
    change(() => up);
    await fail('edge-1');
    assert.deepEqual(delivered.at(-1), upFrom(amer));
  });

  it('stays up if the group that reached it does not answer, though another one says it is dead', async () => {
    const { fail, delivered, timers, change } = opinionsWith((group) => (group === apac ? up : dead));
    await fail('edge-1');
    change((group) => (group === apac ? null : dead));
    timers.pass(POLL_MS);
    await fail('edge-1');
    assert.deepEqual(delivered, [upFrom(apac), upFrom(apac)]);
    change(() => dead);
    timers.pass(POLL_MS);
    await fail('edge-1');
    assert.equal(delivered.at(-1)?.upFrom, null);
  });

  it('is asked about in the other groups too, if the preferred one is slow', async () => {
    const { fail, delivered, asked, timers, change } = opinionsWith((group) => (group === amer ? up : dead));
    await fail('edge-1');
    change((group) => (group === amer ? undefined : up));
    timers.pass(POLL_MS);
    asked();
    await fail('edge-1');
    assert.deepEqual(asked(), ['amer edge-1']);
    timers.pass(200);
    await settled();
    assert.deepEqual([asked(), delivered.at(-1)], [['apac edge-1'], upFrom(apac)]);
  });

  it('keeps the last good opinion for two polls if the next answer gets lost', async () => {
    const { fail, delivered, timers, change } = opinionsWith(() => up, [amer]);
    await fail('edge-1');
    change(() => null);
    for (let poll = 0; poll < 3; poll++) {
      timers.pass(POLL_MS);
      await fail('edge-1');
    }
    assert.deepEqual(delivered, [upFrom(amer), upFrom(amer), upFrom(amer), null]);
  });
});

describe('when 500 caches of a cachegroup fail within a second', () => {
  it('and all are dead, each group is asked about five of them', async () => {
    const { fail, delivered, asked } = opinionsWith(() => dead);
    for (const name of names(500)) await fail(name);
    assert.deepEqual(asked().length, 5 * 2);
    assert.equal(delivered.length, 500);
    assert.equal(delivered.filter((opinion) => opinion === null).length, 495);
  });

  it('and none of them answers the other groups in time, all are known to be down after a second', async () => {
    const { fail, delivered, asked, timers } = opinionsWith(() => undefined);
    for (const name of names(500)) await fail(name);
    assert.deepEqual([delivered.length, asked().length], [0, 10]);
    timers.pass(1000);
    assert.deepEqual(delivered, new Array(500).fill(null));
    assert.equal(timers.nextMs, null);
  });

  it('and only the path is cut, a group that reaches them is asked about all, others about five', async () => {
    const { fail, delivered, asked } = opinionsWith((group) => (group === apac ? up : dead));
    for (const name of names(500)) await fail(name);
    const groups = asked().map((question) => question.split(' ')[0]);
    assert.deepEqual(delivered, new Array(500).fill(upFrom(apac)));
    assert.deepEqual([groups.filter((name) => name === 'apac').length, groups.length], [500, 501]);
  });

  it('and some answers are missing, these caches stay available for two more polls, not longer', async () => {
    const { fail, delivered, timers } = opinionsWith((_, name) => (name === 'edge-7' ? null : up), [amer]);
    for (let poll = 0; poll < 5; poll++) {
      for (const name of names(20)) await fail(name);
      timers.pass(POLL_MS);
    }
    const ofEdge7 = delivered
      .filter((_, index) => index % 20 === 7)
      .map((opinion) => opinion?.upFrom ?? null);
    assert.deepEqual(ofEdge7, [amer, amer, amer, null, null]);
    assert.equal(delivered.filter((opinion) => opinion === null).length, 2);
  });

  it('and the first ones have been dead for long, the path is still found', async () => {
    const isOld = (name: string): boolean => Number(name.split('-')[1]) < 20;
    const { fail, delivered, timers } = opinionsWith((_, name) => (isOld(name) ? dead : up), [amer]);
    for (let poll = 0; poll < 20; poll++) {
      for (const name of names(20)) await fail(name, { wasAvailable: poll === 0 });
      timers.pass(POLL_MS);
    }
    delivered.length = 0;
    for (const name of names(500)) await fail(name, { wasAvailable: !isOld(name) });
    assert.equal(delivered.filter((opinion) => opinion?.upFrom === amer).length, 480);
  });

  it('just after others have reached them, they are down immediately', async () => {
    const { fail, delivered, timers, change } = opinionsWith(() => up, [amer]);
    for (const name of names(500)) await fail(name, { wasAvailable: false });
    change(() => dead);
    timers.pass(POLL_MS);
    delivered.length = 0;
    for (const name of names(500)) await fail(name);
    assert.deepEqual(delivered, new Array(500).fill(downFrom('emea', 'amer')));
  });

  it('and the first ones answer this monitor again, others are asked about the next ones', async () => {
    const { opinions, fail, delivered, asked, change } = opinionsWith(() => undefined, [amer]);
    for (const name of names(6)) await fail(name);
    change(() => up);
    for (const name of names(5)) opinions.cancel(cacheName(name), 'ipv4');
    await settled();
    assert.deepEqual([asked().at(-1), delivered], ['amer edge-5', [upFrom(amer)]]);
  });

  it('and one of them is up elsewhere but unhealthy, that says nothing about the others', async () => {
    const { fail, delivered } = opinionsWith((_, name) => (name === 'edge-0' ? busy : null), [amer]);
    for (const name of names(2)) await fail(name);
    assert.deepEqual(
      delivered.map((opinion) => opinion?.upFrom),
      [null, undefined],
    );
  });

  it('long after others saw them healthy, and see only unhealthy ones now, that does not count', async () => {
    const { fail, delivered, timers, change } = opinionsWith(() => up, [amer]);
    await fail('edge-0');
    change((_, name) => (name === 'edge-0' ? busy : null));
    for (let poll = 0; poll < 5; poll++) {
      timers.pass(POLL_MS);
      await fail('edge-0');
    }
    await fail('edge-1');
    assert.equal(delivered.at(-1), null);
  });

  it('over IPv6 too, the sample for IPv4 is another one', async () => {
    const { fail, delivered } = opinionsWith((_, name) => (name === 'last' ? up : dead), [amer]);
    for (const name of names(20)) await fail(name, { family: 'ipv6' });
    await fail('last');
    assert.deepEqual(delivered.at(-1), upFrom(amer));
  });

  it('a dead cachegroup does not delay the opinion on another one', async () => {
    const { fail, delivered } = opinionsWith((_, name) => (name === 'other' ? up : undefined), [amer]);
    for (const name of names(500)) await fail(name);
    await fail('other', { cachegroup: 'cg-2' });
    assert.deepEqual(delivered, [upFrom(amer)]);
  });
});
