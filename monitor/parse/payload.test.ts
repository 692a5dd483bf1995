import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { cacheName } from '../../common/ids.ts';
import { finish } from '../../common/work.ts';
import { astats } from './astats.ts';
import {
  bodyKind,
  MAX_NESTING,
  MAX_STRING_BYTES,
  MAX_VALUES,
  PayloadFields,
  readJsonObject,
  speedOf,
  TIMESTAMP_STAT,
  timestampOf,
} from './payload.ts';
import { statsOverHttp } from './stats-over-http.ts';
import { LOADAVG, NET_DEV, reasonFor, sampleOf, statsOf } from './testing/payloads.ts';

const nested = (levels: number, rest = '') =>
  `{"a":${'['.repeat(levels - 1)}${']'.repeat(levels - 1)}${rest}}`;

describe('the JSON of a payload', () => {
  it('is the first object; what follows is ignored', () => {
    for (const rest of ['', '\n', 'garbage', '{"a":2}', ']', '\0']) {
      assert.deepEqual(readJsonObject(` {"a":"}\\"{","b":[{}]}${rest}`), { a: '}"{', b: [{}] });
    }
  });

  it('may have any number of brackets that are not nested', () => {
    const flat = { a: '['.repeat(500), b: Array.from({ length: 500 }, () => [{}]) };
    assert.deepEqual(readJsonObject(JSON.stringify(flat)), flat);
  });

  it(`nests up to ${MAX_NESTING} levels`, () => {
    assert.doesNotThrow(() => readJsonObject(nested(MAX_NESTING)));
    assert.doesNotThrow(
      () => readJsonObject(`${nested(2)}${'['.repeat(1000)}`),
      'what follows does not count',
    );
    const reason = { message: `invalid JSON: nested deeper than ${MAX_NESTING} levels` };
    assert.throws(() => readJsonObject(nested(MAX_NESTING + 1)), reason);
    assert.throws(() => readJsonObject('['.repeat(3_000_000)), reason);
    assert.throws(() => readJsonObject('{"a":'.repeat(1_000_000)), reason);
  });

  const refused: readonly [text: string, reason: RegExp][] = [
    ['', /^EOF$/],
    [' \r\n', /^EOF$/],
    ['NOT JSON AT ALL', /^invalid JSON: Unexpected token/],
    ['{"ats": {"server": "9.2.1"},', /^invalid JSON: /],
    ['{"a":1,}{"b":2}', /^invalid JSON: /],
    ['{]}', /^invalid JSON: /],
    ['\ufeff{}', /^invalid JSON: /],
    ['null', /^invalid JSON: expected an object, got null$/],
    ['[{}]', /^invalid JSON: expected an object, got array$/],
    ['7', /^invalid JSON: expected an object, got number$/],
    ['"ats"', /^invalid JSON: expected an object, got string$/],
  ];
  for (const [text, reason] of refused) {
    it(`'${text.trim()}' is refused: ${reason.source}`, () => {
      assert.throws(() => readJsonObject(text), { message: reason });
    });
  }
});

describe('a known field', () => {
  it('is found by its exact name, otherwise in any case', () => {
    assert.equal(new PayloadFields({ 'INF.Speed': 7 }).integerOrZero('inf.speed'), 7);
    assert.equal(new PayloadFields({ 'INF.SPEED': 7, 'inf.speed': 9 }).integerOrZero('inf.speed'), 9);
  });

  it('is empty if absent or null', () => {
    assert.equal(new PayloadFields({}).string('inf.name'), '');
    assert.equal(new PayloadFields({ 'inf.speed': null }).integerOrZero('inf.speed'), 0);
    assert.equal(new PayloadFields({}).boolean('isSet'), false);
    assert.equal(new PayloadFields({}).flag('notAvailable'), false);
    assert.deepEqual(new PayloadFields({ ats: null }).dictionary('ats'), {});
  });

  it('is never read from a __proto__ in the payload', () => {
    const hostile = readJsonObject('{"__proto__":{"inf.name":"evil0"}}');
    assert.equal(new PayloadFields(hostile).string('inf.name'), '');
  });

  it('that no verdict needs counts as missing if it is odd', () => {
    for (const odd of ['3', 1.5, 1e300, true, {}])
      assert.equal(new PayloadFields({ lastReload: odd }).integerOrZero('lastReload'), 0);
    for (const odd of [[], 'none', 7]) assert.deepEqual(new PayloadFields({ ats: odd }).stats('ats'), {});
  });

  it('is a flag that is set unless it is clearly false', () => {
    for (const [value, isSet] of [
      [true, true],
      ['true', true],
      [1, true],
      [false, false],
      ['false', false],
      [0, false],
      ['0', false],
      ['', false],
      [null, false],
      ['True', true],
      ['1', true],
      ['yes', true],
      [2, true],
      [{}, true],
    ] as const)
      assert.equal(
        new PayloadFields({ notAvailable: value }).flag('notAvailable'),
        isSet,
        JSON.stringify(value),
      );
  });

  it('is a speed if it is a number or a string of digits, otherwise -1', () => {
    for (const [value, speed] of [
      [10_000, 10_000],
      ['10000', 10_000],
      [2500.9, 2500],
      [0, 0],
      [-1, -1],
      [undefined, -1],
      [null, -1],
      ['unknown', -1],
      [{}, -1],
      [1e300, -1],
    ] as const)
      assert.equal(
        speedOf(new PayloadFields({ 'inf.speed': value }).raw('inf.speed')),
        speed,
        JSON.stringify(value),
      );
  });

  const wrong: readonly [read: () => unknown, reason: string][] = [
    [
      () => new PayloadFields({ 'inf.name': 3 }).string('inf.name'),
      "field 'inf.name' must be a string, got number",
    ],
    [
      () => new PayloadFields({ isSet: 'yes' }).boolean('isSet'),
      "field 'isSet' must be a boolean, got string",
    ],
    [() => new PayloadFields({ ats: [] }).dictionary('ats'), "field 'ats' must be an object, got array"],
  ];
  for (const [read, reason] of wrong) {
    it(reason, () => {
      assert.throws(read, { message: reason });
    });
  }
});

const system = { 'inf.name': 'eth0', 'inf.speed': 1000, 'proc.net.dev': NET_DEV, 'proc.loadavg': LOADAVG };
const load = { 'plugin.system_stats.loadavg.one': '14418' };

const counters = (count: number, name = (index: number) => `counter.${index}`) =>
  Object.fromEntries(Array.from({ length: count }, (_, index) => [name(index), index]));

const csv = (values: object) =>
  Object.entries(values)
    .map((entry) => entry.join(','))
    .join('\n');

describe('a large payload', () => {
  it('is read in many steps, and has all its statistics', () => {
    const ats = { ...counters(60_000), text: 'a "quoted", {odd} text', flag: true };
    const body = Buffer.from(JSON.stringify({ ats, system }));
    const parse = () => astats.parseInSteps?.({ cache: cacheName('edge-1'), body, contentType: '' });
    assert.ok([...(parse() ?? [])].length > 10);
    const outcome = finish(parse() ?? assert.fail());
    assert.ok(outcome.kind === 'sample');
    const stats = statsOf(outcome.sample);
    assert.deepEqual(
      Object.entries(ats).filter(([name, value]) => stats[name] !== value),
      [],
    );
  });

  it('stays readable if a string in it is far too long; the string is cut', () => {
    const stats = statsOf(sampleOf(astats, { ats: { text: 'x'.repeat(5_000_000), after: 7 }, system }));
    assert.ok(String(stats['text']).length <= MAX_STRING_BYTES);
    assert.equal(stats['after'], 7);
  });

  it('is refused in each format if it has too many values', () => {
    const many = counters(MAX_VALUES + 1);
    const reasons = [
      reasonFor(astats, { ats: many, system }),
      reasonFor(astats, csv({ ...system, ...many }), 'text/csv'),
      reasonFor(statsOverHttp, { global: { ...load, ...many } }),
      reasonFor(statsOverHttp, csv({ ...load, ...many }), 'text/csv'),
    ];
    for (const reason of reasons) assert.match(reason, /the answer is too large: more than 200000 values/);
  });

  it('is refused if it has too many interfaces', () => {
    const global = { ...load, ...counters(7000, (index) => `plugin.system_stats.net.eth${index}.tx_bytes`) };
    assert.match(reasonFor(statsOverHttp, { global }), /too large: more than 2048 interfaces/);
    assert.match(reasonFor(statsOverHttp, csv(global), 'text/csv'), /too large: more than 2048 interfaces/);
  });
});

describe('the Content-Type', () => {
  const known: readonly [contentType: string, kind: string][] = [
    ['', 'json'],
    ['text/json', 'json'],
    ['text/javascript', 'json'],
    ['application/json', 'json'],
    ['application/json; charset=utf-8', 'json'],
    ['Text/JSON', 'json'],
    ['text/csv', 'csv'],
    ['TEXT/CSV;header=absent', 'csv'],
  ];
  for (const [contentType, kind] of known) {
    it(`'${contentType}' means ${kind}`, () => assert.equal(bodyKind(contentType, 'astats'), kind));
  }

  for (const contentType of [
    'text/html',
    'text/plain; charset=utf-8',
    'Application/XML',
    'json',
    'text/csvx',
  ]) {
    it(`'${contentType}' is refused and quoted unchanged`, () => {
      assert.throws(() => bodyKind(contentType, 'statsOverHTTP'), {
        message: `stats Content-Type (${contentType}) can not be parsed by statsOverHTTP`,
      });
    });
  }
});

const dated = (value: unknown) => new Map([[TIMESTAMP_STAT, value]]);

describe('the timestamp of a payload', () => {
  it('is null if there is none', () => assert.equal(timestampOf(new Map()), null));

  for (const value of [1_700_000_000_123, '1700000000123']) {
    it(`is milliseconds, as a ${typeof value}`, () =>
      assert.equal(timestampOf(dated(value)), 1_700_000_000_123));
  }

  for (const value of [
    -1,
    1.5,
    1e300,
    Number.NaN,
    '',
    '-1',
    '1.5',
    '1.7e12',
    ' 1',
    'now',
    '9'.repeat(19),
    null,
    true,
    {},
    [],
  ]) {
    it(`is ignored if it is ${JSON.stringify(value)} (${typeof value})`, () => {
      assert.equal(timestampOf(dated(value)), null);
    });
  }
});
