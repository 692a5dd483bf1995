import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { resolverOf } from '../testing/named-cdn.ts';
import { lookUp, parseHosts } from './look-up.ts';

const [REAL, OTHER] = ['192.0.2.1', '192.0.2.2'];

describe('a lookup', () => {
  const zone = { 'e.test': [REAL], 'own.test': [REAL], e: [OTHER], '*.corp': [OTHER] };

  for (const [title, name, hosts, found, isAbsolute, queried] of [
    ['asks for a full name only as written', 'e.test', [], REAL, true, ['e.test']],
    ['keeps a final dot', 'e.test.', [OTHER], REAL, true, ['e.test']],
    ['finds a short name in a search domain', 'edge', [], OTHER, false, ['edge', 'edge.corp']],
    ['finds a short name with a dot there too', 'e.lon', [], OTHER, false, ['e.lon', 'e.lon', 'e.lon.corp']],
    ['prefers /etc/hosts', 'e.test', [OTHER], OTHER, true, []],
    ['prefers a tunnel on loopback in /etc/hosts', 'e.test', ['127.0.0.1'], '127.0.0.1', true, []],
    ["skips Debian's line for the server's own name", 'e.test', ['127.0.1.1'], REAL, true, ['e.test']],
    [
      "skips the server's own name on the line of localhost",
      'own.test',
      ['127.0.0.1', '::1'],
      REAL,
      true,
      ['own.test'],
    ],
  ] as const)
    it(title, async () => {
      const queries: string[] = [];
      const system = resolverOf(
        zone,
        queries,
        hosts.length > 0 ? { [name.replace(/\.$/, '')]: [...hosts] } : {},
      );
      const answer = await lookUp(name, { isAbsolute: false, inUse: [] }, system);
      assert.deepEqual([answer, queries], [{ addresses: [found], isAbsolute, isLocal: false }, queried]);
    });

  it('uses no search domain for a name that has resolved as written, or ends in a dot', async () => {
    for (const [name, isAbsolute] of [
      ['gone.test', true],
      ['gone.test.', false],
    ] as const)
      await assert.rejects(lookUp(name, { isAbsolute, inUse: [] }, resolverOf(zone)), { code: 'ENOTFOUND' });
  });
});

it('a hosts file may have comments, tabs, capitals and CRLF', () => {
  const text = '# 192.0.2.9 old\r\n127.0.1.1\tEdge.test edge # own\r\n\r\n::1 edge\nnonsense edge\n';
  assert.deepEqual(
    [...parseHosts(text)],
    [
      ['edge.test', ['127.0.1.1']],
      ['edge', ['127.0.1.1', '::1']],
    ],
  );
});
