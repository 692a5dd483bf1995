import assert from 'node:assert/strict';
import { it } from 'node:test';
import { silenceUrl } from './page/silence.ts';

it('a name stays one value in the matchers of a silence', () => {
  const url = silenceUrl('https://alerts.test', 'cdn', 'cachegroup', 'a", b="\\ &c');
  const [, filter = ''] =
    /^https:\/\/alerts\.test\/#\/silences\/new\?filter=([^&+]*)&comment=[^&]+$/.exec(url) ?? [];
  assert.equal(decodeURIComponent(filter), String.raw`{cdn="cdn", cachegroup="a\", b=\"\\ &c"}`);
});
