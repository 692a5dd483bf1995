import assert from 'node:assert/strict';
import { createPrivateKey } from 'node:crypto';
import { test } from 'node:test';
import { checkReplacement } from '../pem.ts';
import { makeChain } from '../testing/certificate-chain.ts';
import { parseClientCertificate, validityProblem } from './client-certificate.ts';

const parse = ({ cert, key }: { cert: string; key: string }) =>
  parseClientCertificate({ name: 'tls.crt', text: cert }, { name: 'tls.key', text: key });

test('a client certificate', async (t) => {
  const chain = makeChain(t, 'IP:127.0.0.1');
  const pair = chain.client();
  const { cert, key } = pair;
  const good = parse(pair);
  const privateKey = createPrivateKey(key);

  await t.test('gives the same result however it is saved', () => {
    assert.deepEqual([good.user, good.cert], ['monitor', cert]);
    const leaf = cert.replace(chain.intermediate, '');
    const sec1 = privateKey.export({ type: 'sec1', format: 'pem' });
    for (const text of [
      cert + key,
      key + cert,
      cert + sec1,
      chain.intermediate + leaf + key,
      `Bag Attributes\n    localKeyID: 01\n${cert}\n\n${key}`.replaceAll('\n', '\r\n'),
      (cert + key).trimEnd(),
    ])
      assert.deepEqual(parse({ cert: text, key: text }), good);
  });

  await t.test('is refused with a remedy that never quotes the key', () => {
    const encrypted = (type: 'pkcs8' | 'sec1'): string =>
      privateKey.export({ type, format: 'pem', cipher: 'aes-128-cbc', passphrase: 'secret' }).toString();
    const cases = [
      [{ cert: '', key }, /^tls\.crt has no valid certificate: save/],
      [{ cert: key, key: cert }, /^tls\.crt has no valid certificate/],
      [{ cert: cert.replace('MII', 'MIX'), key }, /^tls\.crt has no valid certificate/],
      [{ cert, key: key.slice(0, 100) }, /^tls\.key has no valid private key: save/],
      [{ cert, key: chain.server.key }, /^the key in tls\.key does not match .* tls\.crt: renew both/],
      [{ cert, key: encrypted('pkcs8') }, /is encrypted: remove its passphrase/],
      [{ cert, key: encrypted('sec1') }, /is encrypted/],
      [chain.server, /has no UID in its subject: issue one with UID=/],
      [chain.client({ subject: '/UID=a/UID=b' }), /has several UIDs/],
      [chain.client({ usage: 'serverAuth' }), /lacks the usage "client auth"/],
    ] as const;
    for (const [given, message] of cases) {
      assert.throws(() => parse(given), { message });
      assert.throws(() => parse(given), { message: /^(?!.*[\w+/]{24})/s });
    }
  });

  await t.test('is valid between its dates', () => {
    const { validFromMs, expiresMs } = good;
    assert.match(
      validityProblem(good, validFromMs - 1) ?? '',
      /"monitor" is not valid before .*: check the clocks/,
    );
    assert.equal(validityProblem(good, validFromMs), null);
    assert.equal(validityProblem(good, expiresMs), null);
    assert.match(validityProblem(good, expiresMs + 1) ?? '', /"monitor" expired on \S+Z: renew it$/);
  });

  await t.test('is not replaced by one with wrong dates while it is valid', () => {
    const early = { ...good, validFromMs: good.expiresMs + 10, expiresMs: good.expiresMs + 20 };
    assert.throws(
      () => checkReplacement(good, early, (one) => validityProblem(one, good.expiresMs)),
      /not valid before/,
    );
    checkReplacement(good, early, (one) => validityProblem(one, good.expiresMs + 1));
    checkReplacement(undefined, early, (one) => validityProblem(one, good.expiresMs));
    checkReplacement(good, undefined, (one) => validityProblem(one, good.expiresMs));
  });
});
