import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName, deliveryServiceId } from '../../common/ids.ts';
import { HEALTHY, NO_CAUSE } from '../health/cause.ts';
import { readPeerAnswer } from './peer-answer.ts';

const read = (text: string) => readPeerAnswer(Buffer.from(text));
const edge1 = cacheName('edge-1');
const ofCache = (entry: string) => read(`{"caches":{"edge-1":${entry}}}`).caches.get(edge1);

describe('the CrStates of a peer', () => {
  it('has verdicts for caches and delivery services', () => {
    const { caches, deliveryServices } = read(
      '{"caches":{"edge-1":{"isAvailable":true,"ipv4Available":true,"ipv6Available":false,"status":"REPORTED - available","lastPoll":"2024-03-01T10:00:00.123456789Z"}},' +
        '"deliveryServices":{"one":{"disabledLocations":[],"isAvailable":true},"two":{"isAvailable":false}}}',
    );
    assert.deepEqual(caches.get(edge1), {
      isAvailable: true,
      ipv4Available: true,
      ipv6Available: false,
      cause: HEALTHY,
      lastPollMs: Date.UTC(2024, 2, 1, 10, 0, 0, 123),
    });
    assert.deepEqual(
      [...deliveryServices],
      [
        [deliveryServiceId('one'), true],
        [deliveryServiceId('two'), false],
      ],
    );
  });

  it('may lack anything, spell keys in any case, and be followed by anything', () => {
    const nothing = {
      isAvailable: false,
      ipv4Available: false,
      ipv6Available: false,
      cause: NO_CAUSE,
      lastPollMs: null,
    };
    assert.deepEqual(ofCache('{}'), nothing);
    assert.deepEqual(ofCache('{"isAvailable":null,"lastPoll":"0001-01-01T00:00:00Z"}'), nothing);
    assert.equal(ofCache('{"ISAVAILABLE":true}')?.isAvailable, true);
    assert.equal(read('{}').caches.size, 0);
    assert.equal(read('{"Caches":{"a":{}},"deliveryServices":null} and more').caches.size, 1);
  });

  it('may have a cache with the name of a JavaScript property', () => {
    const { caches } = read('{"caches":{"__proto__":{"isAvailable":true},"constructor":{}}}');
    assert.deepEqual([...caches.keys()], ['__proto__', 'constructor']);
  });

  it('may have times of any time zone', () => {
    assert.equal(ofCache('{"lastPoll":"2024-03-01T10:00:00+02:00"}')?.lastPollMs, Date.UTC(2024, 2, 1, 8));
  });

  const refused: readonly [what: string, text: string, message: RegExp][] = [
    ['an empty body', '', /^EOF$/],
    ['no JSON', '<html>', /^invalid JSON/],
    ['not an object', '[]', /expected an object, got array/],
    ['caches that are not an object', '{"caches":7}', /field 'caches' must be an object, got number/],
    [
      'a cache that is not an object',
      '{"caches":{"edge-1":true}}',
      /^caches\["edge-1"\]: expected an object, got boolean$/,
    ],
    [
      'a flag that is not a boolean',
      '{"caches":{"edge-1":{"isAvailable":"true"}}}',
      /edge-1.*isAvailable.*boolean, got string/,
    ],
    [
      'an invalid time',
      '{"caches":{"edge-1":{"lastPoll":"yesterday"}}}',
      /edge-1.*not an RFC 3339 time: 'yesterday'/,
    ],
    ['an invalid date', '{"caches":{"edge-1":{"lastPoll":"2024-13-01T10:00:00Z"}}}', /not an RFC 3339 time/],
    [
      'a delivery service that is not an object',
      '{"deliveryServices":{"x":[]}}',
      /^deliveryServices\["x"\]: expected an object, got array$/,
    ],
  ];
  for (const [what, text, message] of refused) {
    it(`is refused: ${what}`, () => assert.throws(() => read(text), { message }));
  }
});
