import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { monitorName } from '../../common/ids.ts';
import { MAX_LINE_LENGTH } from './links/change-listener.ts';
import type { Link } from './links/links.ts';
import { type Facts, MonitorFacts } from './monitor-facts.ts';

const WELL: Facts = { version: '0.5.0', snapshot: '1799290800', refusal: null };
const cutOff = (reason: string): Facts => ({ ...WELL, refusal: { code: 'cut-off', reason } });

const link = (kind: Link['kind'], ...names: string[]) => ({
  kind,
  members: names.map((name) => ({ name: monitorName(name), url: '' })),
});
const monitor = (self: string, links: ReturnType<typeof link>[] = [], site = '') =>
  new MonitorFacts({ self: () => self, site: () => site, links: { all: links } });

/** Returns the next line of a port, however many ticks it takes. */
function lineOf(from: MonitorFacts, facts = WELL, nowMs = 0, port: 'main' | 'site' = 'main'): string {
  return from.tick(port, facts, nowMs) ?? lineOf(from, facts, nowMs, port);
}
const hear = (to: MonitorFacts, line: string, nowMs = 0): void => to.read(JSON.parse(line), nowMs);

describe('the facts of a monitor', () => {
  it('are sent when they change and every fifth tick, but not when a reason counts the seconds', () => {
    const sender = monitor('a-0');
    const states = [WELL, WELL, ...[1, 2, 3, 4, 5, 6].map((seconds) => cutOff(`for ${seconds} s`))];
    assert.deepEqual(
      states.map((facts) => Number(sender.tick('main', facts, 0) !== null)),
      [1, 0, 1, 0, 0, 0, 0, 1],
    );
  });

  it('reach another group through one member, with their age', () => {
    const [relay, far] = [monitor('a-0', [link('member', 'a-1'), link('member', 'a-2')]), monitor('b-0')];
    hear(relay, lineOf(monitor('a-1'), cutOff('no cache')), 1000);
    hear(far, lineOf(relay, WELL, 4000), 50_000);
    assert.deepEqual(
      ['a-0', 'a-1', 'a-2'].map((name) => far.of(name)),
      [{ ...WELL, heardMs: 50_000 }, { ...cutOff('no cache'), heardMs: 47_000 }, undefined],
    );
  });

  it('are not replaced by older ones from a relay', () => {
    const [relay, far] = [monitor('a-0', [link('member', 'a-1')]), monitor('b-0')];
    hear(relay, lineOf(monitor('a-1')), 0);
    hear(far, lineOf(monitor('a-1'), cutOff('no cache')), 1000);
    hear(far, lineOf(relay, WELL, 2000), 2000);
    assert.equal(far.of('a-1')?.refusal?.code, 'cut-off');
  });

  it('grow old after its death, although the other members keep passing them on', () => {
    const members = [
      monitor('a-0', [link('member', 'a-1'), link('member', 'a-2')]),
      monitor('a-1', [link('member', 'a-0'), link('member', 'a-2')]),
    ] as const;
    for (const member of members) hear(member, lineOf(monitor('a-2')));
    for (let nowMs = 0; nowMs < 100_000; nowMs += 1000) {
      const [from, to] = nowMs % 2000 === 0 ? members : [members[1], members[0]];
      hear(to, lineOf(from, WELL, nowMs), nowMs + 500);
    }
    assert.deepEqual(
      members.map((member) => member.of('a-2')?.heardMs),
      [500, 500],
    );
  });

  it('take the same few bytes, however many groups there are', () => {
    const groups = Array.from({ length: 100 }, (_, at) => link('group', `g${at}-0`, `g${at}-1`));
    const [few, many] = [[], groups].map((others) => {
      const sender = monitor('a-0', [link('member', 'a-1'), ...others]);
      for (const name of ['a-1', 'g0-0']) hear(sender, lineOf(monitor(name)));
      return lineOf(sender);
    });
    assert.equal(many, few);
    assert.ok(many !== undefined && many.length < 100, many);
  });

  it('reach another site for all groups, and do not mix with a namesake there', () => {
    const sender = monitor('a-0', [link('group', 'b-0', 'b-1'), link('site', 'https://london')], 'tokyo');
    const far = monitor('a-1');
    hear(sender, lineOf(monitor('b-0')));
    hear(far, lineOf(sender, WELL, 0, 'site'));
    const heard = { ...WELL, heardMs: 0 };
    assert.deepEqual(far.ofSite('tokyo'), Object.entries({ 'a-0': heard, 'b-0': heard, 'b-1': undefined }));
    assert.equal(far.of('a-0'), undefined);
  });

  it('are not sent on the site port without a site', () =>
    assert.equal(monitor('a-0').tick('site', WELL, 0), null));

  it('fit into one line, even in a huge site with long names and reasons', () => {
    const names = Array.from({ length: 500 }, (_, at) => String(at).padStart(63, 'm'));
    const facts = { ...cutOff('x'.repeat(250)), snapshot: 'file-0123456789abcdef' };
    const sender = monitor('a-0', [link('group', ...names)], 'tokyo');
    for (const name of names) hear(sender, lineOf(monitor(name), facts));
    assert.ok(`news: ${lineOf(sender, facts, 1e9, 'site')}`.length < MAX_LINE_LENGTH);
  });

  it('are not taken from other news', () => {
    const reader = monitor('b-0');
    for (const news of [null, 7, { router: ['a-0', 5], stops: [] }, { monitors: [['a-0', -1, 5]] }])
      reader.read(news, 0);
    assert.equal(reader.of('a-0'), undefined);
  });
});
