import assert from 'node:assert/strict';
import { it } from 'node:test';
import { PlantedSecrets } from './planted-secrets.ts';

it('a planted secret is found in any form, even if it is truncated', () => {
  const planted = new PlantedSecrets();
  const secret = planted.plant('password');
  const request = JSON.stringify({ u: 'me', p: secret });
  for (const before of ['', 'a', 'ab']) {
    for (const text of [secret, request, encodeURIComponent(secret), request.slice(0, 30)]) {
      assert.deepEqual(planted.in(before + text), ['password'], text);
      assert.deepEqual(planted.in(Buffer.from(before + text).toString('base64')), ['password'], text);
    }
  }
  assert.deepEqual(planted.in('Invalid username or password.'), []);
});
