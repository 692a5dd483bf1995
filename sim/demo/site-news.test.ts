import assert from 'node:assert/strict';
import { test } from 'node:test';
import { cachegroupName, groupName } from '../../common/ids.ts';
import { SiteNews } from './site-news.ts';

test('a link gets one line when either end loses it, and one when both have it back', () => {
  const news = new SiteNews();
  const see = (site: string, other: string, state: 'reachable' | 'unreachable', ...taken: string[]) =>
    news.about({
      name: groupName(site),
      others: [{ name: groupName(other), state }],
      takenOver: taken.map(cachegroupName),
    });
  assert.deepEqual(see('tokyo', 'london', 'reachable'), []);
  assert.deepEqual(see('tokyo', 'london', 'unreachable'), ['london and tokyo have lost contact']);
  assert.deepEqual(see('london', 'tokyo', 'unreachable', 'sydney'), ['london takes over sydney']);
  assert.deepEqual(see('london', 'tokyo', 'reachable'), ['london gives back sydney']);
  assert.deepEqual(see('tokyo', 'london', 'reachable'), ['london and tokyo reach each other']);
});
