import assert from 'node:assert/strict';
import { X509Certificate } from 'node:crypto';
import { describe, it } from 'node:test';
import { issueCertificate } from '../../../common/testing/issue-certificate.ts';
import { type CertificatesInUse, OwnCertificates } from './own-certificates.ts';

const NONE: CertificatesInUse = { https: null, polls: { cert: null, ca: null }, ops: { insecure: false } };

const issue = (name: string, days: number): string => issueCertificate({ subject: `/CN=${name}`, days }).cert;
const endOf = (pem: string): number => new X509Certificate(pem).validToDate.getTime() / 1000;

const expiriesOf = (inUse: Partial<CertificatesInUse>, certificates = new OwnCertificates()) =>
  certificates.expiries({ ...NONE, ...inUse }).map(({ labels, value }) => [labels['certificate'], value]);

describe("the expiry of the monitor's own certificates", () => {
  const [own, early, late] = [issue('own', 30), issue('ca', 5), issue('ca', 90)];
  const expired = issue('old', -1);

  it('is absent without certificates', () => assert.deepEqual(expiriesOf({}), []));

  for (const [title, chain, first] of [
    ['is that of the certificate if its CA lasts longer', [own, late], own],
    ['is that of a CA that expires first', [own, early], early],
    ['ignores a CA that is listed beside its renewal', [own, early, late], own],
    ['is that of the first certificate even if a newer one follows', [early, late], early],
    ['stays once it has passed', [expired], expired],
  ] as const)
    it(title, () => assert.deepEqual(expiriesOf({ https: chain.join('') }), [['https', endOf(first)]]));

  it('is the last one in a CA file', () => {
    const ca = expired + late + own;
    assert.deepEqual(expiriesOf({ polls: { cert: null, ca }, ops: { insecure: false, ca } }), [
      ['cache_polling_ca', endOf(late)],
      ['traffic_ops_ca', endOf(late)],
    ]);
  });

  it('is absent for a CA file of Traffic Ops that is unused or broken', () => {
    assert.deepEqual(expiriesOf({ ops: { insecure: true, ca: late } }), []);
    assert.deepEqual(expiriesOf({ ops: { insecure: false, ca: 'no PEM' } }), []);
  });

  it('follows a renewal and a removal', () => {
    const certificates = new OwnCertificates();
    assert.deepEqual(
      [early, late, null].map((https) => expiriesOf({ https }, certificates)),
      [[['https', endOf(early)]], [['https', endOf(late)]], []],
    );
  });
});
