import assert from 'node:assert/strict';
import { test } from 'node:test';
import { parseOpsSettings } from '../monitor/config/ops-settings.ts';
import { withKeys } from './files/usr/libexec/traffic-monitor-ts/shadow-settings.ts';

const keys = { httpListener: '127.0.0.1:8080', httpsListener: '' };
const parse = (text: string) => parseOpsSettings(withKeys(text, keys), 'traffic_ops.cfg');

for (const [what, text] of Object.entries({
  'another address': '{\n\t"cdnName": "cdn",\n\t"httpListener": ":80"\n}\n',
  'keys in another case': '{ "cdnName": "cdn", "HTTPLISTENER": ":80", "httpslistener": ":443" }',
  'an object at the end': '{ "cdnName": "cdn", "more": {} }',
}))
  test(`the shadow monitor has its own address if the file has ${what}`, () => {
    const { httpListener, httpsListener, cdnName } = parse(text);
    assert.deepEqual({ httpListener, httpsListener, cdnName }, { ...keys, cdnName: 'cdn' });
  });

test('an empty file gets only the added keys', () => {
  assert.equal(withKeys('{ }\n', keys), `{ ${JSON.stringify(keys).slice(1)}`);
});

test('errors in the file keep their lines', () => {
  assert.throws(() => parse('{\n  "cdnName": "cdn"\n  "url": ""\n}'), /line 3, column 3/);
});
