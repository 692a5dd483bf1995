import assert from 'node:assert/strict';
import { test } from 'node:test';
import { connectionRisk } from './connection-risk.ts';

test('an unencrypted or unverified connection to Traffic Ops gives one warning', () => {
  const cases: [url: string, insecure: boolean, warning: RegExp | null][] = [
    ['https://to.test', false, null],
    [
      'http://me:secret@to.test:8080/x',
      false,
      /^the connection to Traffic Ops at to\.test:8080 is not .* "url"$/,
    ],
    ['HTTP://to.test', true, /not encrypted/],
    ['https://to.test', true, /certificate .* not verified.*"insecure"/],
    ['http://localhost:8080', false, null],
    ['http://127.0.0.1:8080', true, null],
    ['http://[::1]', false, null],
    ['http://127.example.net', false, /not encrypted/],
    ['', true, null],
  ];
  for (const [url, insecure, warning] of cases) {
    const risk = connectionRisk({ url, insecure });
    if (warning === null) assert.equal(risk, null, url);
    else assert.match(risk ?? '', warning);
  }
});
