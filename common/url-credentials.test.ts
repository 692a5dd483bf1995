import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { splitUrl, standardUrl, withoutCredentialsInText } from './url-credentials.ts';

describe('the credentials of a URL', () => {
  const passwords = [
    '/a',
    '?a',
    '#a',
    '\\a',
    '@a',
    '//a',
    '123/a',
    '1?a=b',
    'p@ss/w',
    '%',
    'a b',
    'a${hostname}/',
  ];
  for (const password of passwords)
    it(`may have the password ${password}`, () => {
      const credentials = `mon:${password}`;
      for (const rest of ['${hostname}', '${HOSTNAME}:81/a@b', 'to.test/?a=b@c', '[::1]:81/', 'to:443'])
        for (const scheme of ['http://', 'HTTPS://', ' http:/'])
          assert.deepEqual(splitUrl(`${scheme}${credentials}@${rest}`), { scheme, credentials, rest });
      const url = new URL(standardUrl(`https://${credentials}@to.test`));
      assert.deepEqual([url.host, decodeURIComponent(url.password)], ['to.test', password]);
    });

  for (const user of ['', 'first.last', 'me@example.test', 'DOMAIN\\me'])
    it(`may have the user "${user}"`, () => {
      for (const credentials of [`${user}:/a`, `${user}:123/a`, `${user}:a@\${hostname}/b`])
        assert.equal(splitUrl(`http://${credentials}@\${hostname}/`).credentials, credentials);
    });

  for (const rest of [
    '${hostname}:81/logo@2x.png',
    '${hostname}:81/?to=a@${hostname}/',
    '192.0.2.1:81/a@${hostname}/',
    '[::1]/a@b',
    'localhost:81/a@b.test',
    'proxy/a:b@${hostname}/',
    'proxy:81/probe?to=a@${hostname}:80',
    'proxy:81/${hostname}/logo@2x.png',
    'proxy.test:81/a@${hostname}',
    'proxy.test:81?to=a@b.test',
  ])
    it(`are no part of ${rest}`, () => {
      assert.equal(splitUrl(`http://${rest}`).rest, rest);
      assert.equal(splitUrl(`http://token@${rest}`).rest, rest);
    });

  it('are no part of a path that has no host after its @', () => {
    assert.equal(splitUrl('http://proxy:81/a@b').credentials, null);
    assert.equal(splitUrl('http://mon:/a@to').credentials, 'mon:/a');
  });

  it('are stripped from each URL of a list, and from no other text', () => {
    assert.equal(
      withoutCredentialsInText('me@a.test https://a.test:1,https://u:/p, q@b.test, https://u:p@c.test'),
      'me@a.test https://a.test:1,https://b.test, https://c.test',
    );
  });
});
