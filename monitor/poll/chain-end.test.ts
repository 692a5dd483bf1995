import assert from 'node:assert/strict';
import { createServer } from 'node:https';
import { describe, it } from 'node:test';
import { trustContext } from '../../common/http/trust.ts';
import { issueCertificate, type KeyPair } from '../../common/testing/issue-certificate.ts';
import { answered, connectTo, fetchOver } from '../testing/fetching.ts';
import { portOf } from '../testing/servers.ts';

/** With `sameAs`, it is another certificate for the key of that authority. */
const authority = (name: string, days: number, issuer?: KeyPair, sameAs?: KeyPair): KeyPair =>
  issueCertificate({
    subject: `/CN=${name}`,
    isAuthority: true,
    days,
    ...(issuer && { issuer }),
    ...(sameAs && { key: sameAs.key }),
  });

describe("the end of a cache's certificate", () => {
  const [root, oldRoot] = [authority('root', 900), authority('old root', 800)];
  const middle = authority('middle', 500, root);
  const leaf = issueCertificate({ subject: '/CN=leaf', names: 'IP:127.0.0.1', issuer: middle, days: 90 });
  const middleFor = (days: number, issuer = root) => authority('middle', days, issuer, middle);
  const rootFor = (days: number, issuer?: KeyPair) => authority('root', days, issuer, root);

  const cases: readonly (readonly [title: string, sent: KeyPair[], trusted: KeyPair[], days: number])[] = [
    ['is its own if the CAs last longer', [middle], [root], 90],
    ['is that of an intermediate CA that ends first', [middleFor(2)], [root], 2],
    ['is that of a root CA that ends first', [middle], [rootFor(3)], 3],
    ['is that of a trusted intermediate CA, whatever is sent', [middle], [middleFor(4)], 4],
    ['is that of a cross-signed root that is needed', [middle, rootFor(5, oldRoot)], [oldRoot], 5],
    ['ignores a cross-signed root that is not needed', [middle, rootFor(5, oldRoot)], [oldRoot, root], 90],
    ['ignores a cross-signed root that has expired', [middle, rootFor(-1, oldRoot)], [root], 90],
    ['ignores an unrelated certificate', [authority('other', 1), middleFor(6)], [root], 6],
    ['ignores an old intermediate CA beside its renewal', [middleFor(-1), middleFor(7)], [root], 7],
    ['ignores an old root CA beside its renewal', [middle], [rootFor(1), root], 90],
    ['ignores a longer chain that is not trusted', [middleFor(8), middleFor(500, oldRoot)], [root], 8],
    ['is its own if it is trusted itself', [], [leaf], 90],
  ];
  for (const [title, sent, trusted, days] of cases)
    it(title, async (t) => {
      const cert = [leaf, ...sent].map((one) => one.cert).join('');
      const server = createServer({ cert, key: leaf.key }, (_, response) => response.end());
      await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
      t.after(() => server.close().closeAllConnections());
      const context = trustContext({ ca: trusted.map((one) => one.cert) });
      const options = { secureContext: () => context, keepAlive: false };
      const connection = connectTo(t, `https://127.0.0.1:${portOf(server)}/`, options);
      for (const handshake of ['full', 'resumed']) {
        answered(await fetchOver(connection));
        const leftMs = (connection.certificateEndMs ?? 0) - Date.now();
        assert.equal(Math.round(leftMs / 86_400_000), days, handshake);
      }
    });
});
