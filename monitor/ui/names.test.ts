import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { NameSet, shownText } from './page/names.ts';

function shortened(names: readonly string[], room: number) {
  const set = new NameSet(names);
  return names.map((name) => shownText(set.shorten(name, (text) => text.length <= room)));
}

it('a name that fits stays whole, and one without relatives loses its end', () => {
  assert.deepEqual(shortened(['edge-1', 'mid-with-a-very-long-name'], 10), ['edge-1', 'mid-with-…']);
});

it('names keep every word in which they differ', () => {
  const names = ['london-rack-twelve-01', 'london-rack-twelve-02', 'paris-rack-twelve-01'];
  assert.deepEqual(
    shortened(
      names.map((name) => `company-production-edge-${name}`),
      20,
    ),
    ['…london-rack-twel…01', '…london-rack-twel…02', '…paris-rack-twelve-…'],
  );
});

it('a long word keeps the characters around the difference', () => {
  const names = ['1', '2'].map((digit) => `${'a'.repeat(30)}${digit}${'z'.repeat(30)}`);
  assert.deepEqual(shortened(names, 9), ['…aaa1zzz…', '…aaa2zzz…']);
});

it('shortened names fit, look different, and still contain the whole name', () => {
  const site = fc.constantFrom('london', 'lisbon', 'paris');
  const name = fc
    .tuple(site, fc.nat(120), fc.constantFrom('', '-b'))
    .map(([city, number, end]) => `company-production-${city}-datacenter-edge${number}${end}`);
  fc.assert(
    fc.property(fc.uniqueArray(name), (names) => {
      const shown = shortened(names, 24);
      assert.equal(new Set(shown).size, names.length);
      assert.ok(shown.every((text) => text.length <= 24));
      const set = new NameSet(names);
      for (const each of names)
        assert.equal(
          set
            .shorten(each, (text) => text.length <= 24)
            .map(({ text }) => text)
            .join(''),
          each,
        );
    }),
  );
});
