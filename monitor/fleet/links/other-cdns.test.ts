import assert from 'node:assert/strict';
import { it } from 'node:test';
import { OtherCdns } from './other-cdns.ts';

const URL = 'http://192.0.2.1:8080/publish/CrStates?raw';

it('a monitor of another CDN is no peer until it names this one, and the log says so once', () => {
  const warnings: string[] = [];
  const cdns = Object.assign(new OtherCdns({ warning: (text) => void warnings.push(text) }), { own: 'live' });
  for (const _ of [1, 2]) cdns.note('tm-2', URL, 'staging');
  assert.equal(cdns.problemAt('http://192.0.2.1:8080/other'), 'it monitors CDN "staging", not "live"');
  assert.equal(cdns.problemAt('http://192.0.2.1:8081/'), null);
  assert.equal(warnings.length, 1);
  assert.match(
    warnings.join(),
    /monitor tm-2 at http:..192.0.2.1:8080 is no peer: it monitors CDN "staging"/,
  );
  cdns.note('tm-2', URL, 'live');
  assert.equal(cdns.problemAt(URL), null);
});

it('a monitor that names no CDN is a peer', () => {
  const cdns = Object.assign(new OtherCdns(), { own: 'live' });
  cdns.note('tm-2', URL, '');
  assert.equal(cdns.problemAt(URL), null);
});
