import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import { cachegroupName, cdnName, groupName, monitorName } from '../../../common/ids.ts';
import { AssignmentOffers } from './offers.ts';

const cdn = cdnName('cdn-1');
const emea = groupName('emea');
const self = monitorName('emea-0');

const documentOf = (changes: Partial<AssignmentDocument> = {}): AssignmentDocument => ({
  version: 1,
  revision: 5,
  cdn,
  group: emea,
  redundancy: 'All',
  groups: [
    {
      name: emea,
      cachegroups: [cachegroupName('paris')],
      members: [{ name: self, host: 'emea-0', port: 80 }],
    },
  ],
  handovers: [],
  failovers: [],
  ...changes,
});

describe('of the assignment documents that are offered', () => {
  it('the first good one is in force', () => {
    const offers = new AssignmentOffers(self);
    assert.equal(offers.current, null);
    assert.equal(offers.offer(documentOf(), 'file', cdn, 0).kind, 'accepted');
    assert.deepEqual(offers.current, { document: documentOf(), source: 'file' });
  });

  it('the highest revision wins, from any source', () => {
    const offers = new AssignmentOffers(self);
    offers.offer(documentOf({ revision: 5 }), 'file', cdn, 0);
    offers.offer(documentOf({ revision: 7 }), 'configmap', cdn, 0);
    offers.offer(documentOf({ revision: 6 }), 'file', cdn, 0);
    assert.equal(offers.current?.document.revision, 7);
    assert.equal(offers.current?.source, 'configmap');
  });

  it('one that two sources bring is accepted once', () => {
    const offers = new AssignmentOffers(self);
    offers.offer(documentOf(), 'configmap', cdn, 0);
    assert.equal(offers.offer(documentOf(), 'file', cdn, 0).kind, 'unchanged');
    assert.equal(offers.refusals, 0);
  });

  const refused: readonly (readonly [what: string, document: AssignmentDocument, reason: RegExp])[] = [
    ['an older one', documentOf({ revision: 4 }), /revision 4 is older than revision 5/],
    ['other content under the same revision', documentOf({ redundancy: 1 }), /revision 5 .*other content/],
    ['one of another CDN', documentOf({ revision: 6, cdn: cdnName('cdn-2') }), /CDN "cdn-2".*CDN "cdn-1"/],
    [
      'one of another group',
      documentOf({ revision: 6, group: groupName('apac') }),
      /group "apac".*group "emea"/,
    ],
  ];
  for (const [what, document, reason] of refused) {
    it(`${what} is refused with the reason; the last good one stays`, () => {
      const offers = new AssignmentOffers(self);
      offers.offer(documentOf(), 'file', cdn, 0);
      const outcome = offers.offer(document, 'file', cdn, 1000);
      assert.equal(outcome.kind, 'refused');
      assert.match(offers.lastRefusal?.reason ?? '', reason);
      assert.equal(offers.lastRefusal?.timeMs, 1000);
      assert.equal(offers.refusals, 1);
      assert.deepEqual(offers.current?.document, documentOf());
    });
  }

  it('one of another CDN, accepted while the own CDN was not known, does not block others', () => {
    const offers = new AssignmentOffers(self);
    const foreign = { revision: 9, cdn: cdnName('cdn-2'), group: groupName('apac') };
    assert.equal(offers.offer(documentOf(foreign), 'file', null, 0).kind, 'accepted');
    assert.equal(offers.offer(documentOf(), 'file', cdn, 1000).kind, 'accepted');
    assert.deepEqual(offers.current?.document, documentOf());
  });

  it('one of another group is accepted if this monitor is a member of that group, and not of the one in force', () => {
    const offers = new AssignmentOffers(self);
    offers.offer(documentOf({ group: groupName('amer') }), 'file', cdn, 0);
    const apac = documentOf({ revision: 6, group: groupName('apac') });
    assert.equal(offers.offer(apac, 'file', cdn, 1000).kind, 'refused');
    assert.equal(offers.offer(documentOf({ revision: 6 }), 'file', cdn, 1000).kind, 'accepted');
  });

  it('a refusal is shown until the same source brings a good document', () => {
    const offers = new AssignmentOffers(self);
    offers.offer(documentOf(), 'file', cdn, 0);
    offers.refuse('file', 'it is not JSON', 1000);
    offers.offer(documentOf({ revision: 6 }), 'configmap', cdn, 2000);
    assert.equal(offers.lastRefusal?.reason, 'it is not JSON');
    offers.offer(documentOf({ revision: 7 }), 'file', cdn, 3000);
    assert.equal(offers.lastRefusal, null);
    assert.equal(offers.refusals, 1);
  });
});
