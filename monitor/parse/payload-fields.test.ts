import assert from 'node:assert/strict';
import { describe, it } from 'node:test';
import { readJsonObject } from './json-value.ts';
import { PayloadFields } from './payload-fields.ts';
import { speedOf } from './speed.ts';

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
