import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cachegroupName, groupName } from '../../../common/ids.ts';
import { hasAnswerSince, Paths, pathKey } from './paths.ts';
import { newObserver, type Observer, type Path } from './roster-rows.ts';
import { HOP_MS } from './timing.ts';

const CACHEGROUP = cachegroupName('edge');
const PATH = pathKey('ipv4', CACHEGROUP);

const monitorOf = (name: string): Observer =>
  newObserver({ group: groupName(name), name, sharesPaths: true });

/** Gives the news to monitor `a`. */
function after(...news: readonly Partial<Path>[]) {
  const [paths, a, b] = [new Paths(), monitorOf('a'), monitorOf('b')];
  for (const one of news) paths.mergePath(a, PATH, one);
  return { paths, a, b };
}

describe("the news of a monitor's path", () => {
  const cases: readonly [title: string, news: readonly Partial<Path>[], expected: Partial<Path>][] = [
    ['an answer ends a failure', [{ failingMs: 10_000 }, { answeredMs: 12_000 }], { failingMs: null }],
    [
      'a relay that is late does not bring an old failure back',
      [{ answeredMs: 12_000 }, { failingMs: 10_000 }],
      { failingMs: null },
    ],
    [
      'a failure does not creep into the past as reports round its age',
      [{ failingMs: 10_000 }, { failingMs: 9950 }, { failingMs: 9900 }],
      { failingMs: 10_000 },
    ],
    [
      'a restart of the monitor does not make a long failure new',
      [{ failingMs: 10_000 }, { failingMs: 70_000 }],
      { failingMs: 10_000 },
    ],
    [
      'a later probe changes the distance',
      [
        { answeredMs: 10_000, probeMs: 20 },
        { answeredMs: 40_000, probeMs: 300 },
      ],
      { probeMs: 300 },
    ],
    [
      'a relay that is late does not bring an old distance back',
      [
        { answeredMs: 40_000, probeMs: 300 },
        { answeredMs: 10_000, probeMs: 20 },
      ],
      { probeMs: 300 },
    ],
    [
      'a poll on a kept connection leaves the distance as it is',
      [{ answeredMs: 10_000, probeMs: 300 }, { answeredMs: 13_000 }],
      { probeMs: 300 },
    ],
  ];
  for (const [title, news, expected] of cases) {
    it(title, () => assert.partialDeepStrictEqual(after(...news).a.paths.get(PATH), expected));
  }
});

describe('a cachegroup that has fallen silent for its owner', () => {
  const SILENT_MS = 20_000;
  const cases: readonly [title: string, news: Partial<Path>, expected: boolean][] = [
    ['is reached by a monitor that has had an answer since', { answeredMs: 21_000 }, true],
    ['is not reached by one whose answer is older', { answeredMs: 19_000 }, false],
    [
      'is not reached by one that has lost it a moment later',
      { answeredMs: 21_000, failingMs: 22_000 },
      false,
    ],
  ];
  for (const [title, news, expected] of cases) {
    it(title, () => assert.equal(hasAnswerSince(after(news).a, PATH, SILENT_MS), expected));
  }
});

describe('a monitor that fails on a cachegroup', () => {
  const FAILING = { answeredMs: 10_000, failingMs: 12_000 };

  it('has lost its path if another monitor still gets answers, so its failures do not count', () => {
    const { paths, a, b } = after(FAILING);
    paths.mergePath(b, PATH, { answeredMs: 15_000 });
    assert.deepEqual([paths.normallyReaches(a, PATH), paths.normallyReaches(b, PATH)], [false, true]);
  });

  it("still counts if the last answer only seems later, because the two monitors' times differ", () => {
    const { paths, a, b } = after(FAILING);
    paths.mergePath(b, PATH, { answeredMs: FAILING.failingMs + HOP_MS });
    assert.equal(paths.normallyReaches(a, PATH), true);
  });

  it('does not count if a firewall has always blocked it', () => {
    const { paths, a } = after({ failingMs: 12_000 });
    assert.equal(paths.normallyReaches(a, PATH), false);
  });

  it('does not make it unreachable from its group while another member reaches it', () => {
    const { paths, a, b } = after(FAILING);
    paths.mergePath(b, PATH, { answeredMs: 15_000 });
    assert.deepEqual([paths.unreachableFrom([a]), paths.unreachableFrom([a, b])], [[CACHEGROUP], []]);
  });
});

describe('reports', () => {
  /** Returns the paths that a report has after this news, if its reader knows all that came before. */
  function reported(before: readonly Partial<Path>[], news: Partial<Path>): readonly string[] {
    const { paths, a } = after(...before);
    paths.takeChanges(20_000);
    paths.mergePath(a, PATH, news);
    paths.takeChanges(23_000);
    return paths.changedPaths(21_000);
  }

  it('have a path that has had its first answer', () => {
    assert.deepEqual(reported([], { answeredMs: 22_000 }), [PATH]);
  });

  it('have a path that has begun to fail', () => {
    assert.deepEqual(reported([{ answeredMs: 19_000 }], { failingMs: 22_000 }), [PATH]);
  });

  it('leave out a path that only goes on answering', () => {
    assert.deepEqual(reported([{ answeredMs: 19_000 }], { answeredMs: 22_000 }), []);
  });

  it('repeat a failing path until the last monitor reaches it again', () => {
    const { paths, a, b } = after({ failingMs: 10_000 });
    paths.mergePath(b, PATH, { failingMs: 10_000 });
    paths.mergePath(a, PATH, { answeredMs: 20_000 });
    assert.deepEqual([...paths.failingPaths()], [PATH]);
    paths.mergePath(b, PATH, { answeredMs: 20_000 });
    assert.deepEqual([...paths.failingPaths()], []);
  });
});

describe("a cachegroup is new again, so that its owner's first failure counts,", () => {
  const CDN = new Map([[CACHEGROUP, null]]);

  it('once the only group that has reached it has left, but not when only that monitor is gone', () => {
    const { paths, a, b } = after({ answeredMs: 10_000 });
    paths.prune({ observers: [b], has: () => true }, [a], CDN);
    assert.equal(paths.isUnreached(PATH), false);
    paths.prune({ observers: [b], has: (group) => group === b.group }, [], CDN);
    assert.equal(paths.isUnreached(PATH), true);
  });

  it('if it leaves the CDN and returns', () => {
    const { paths, a } = after({ answeredMs: 10_000 });
    for (const cachegroups of [new Map(), CDN])
      paths.prune({ observers: [a], has: () => true }, [], cachegroups);
    assert.equal(paths.isUnreached(PATH), true);
  });
});
