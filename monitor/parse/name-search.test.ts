import assert from 'node:assert/strict';
import { it } from 'node:test';
import * as fc from 'fast-check';
import { NameSearch } from './name-search.ts';

const NAMES = ['plugin.system_stats.', 'proxy.process.http.5xx_responses', 'current_time_epoch_ms'];

it('finds every name once, wherever it stands', () => {
  const search = new NameSearch(NAMES);
  const name = fc.constantFrom(...NAMES);
  const almost = fc.tuple(name, fc.nat(19)).map(([text, at]) => `${text.slice(0, at)}#${text.slice(at + 1)}`);
  const text = fc.array(fc.oneof(name, almost, fc.string())).map((parts) => parts.join(''));
  const property = fc.property(text, (body) => {
    const expected = [...body].flatMap((_, at) =>
      NAMES.some((one) => body.startsWith(one, at)) ? [at] : [],
    );
    // The body is a part of a larger buffer, which has names too.
    const part = Buffer.from(NAMES[0] + body + NAMES[0]).subarray(20, -20);
    assert.deepEqual(search.findIn(part), expected);
  });
  fc.assert(property, { seed: 41, numRuns: 500 });
});
