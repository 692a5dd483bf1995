import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { until } from '../testing/waiting.ts';
import { configMap, MAPS_PATH } from './testing/harness.ts';
import { formatChange, reflecting, settled } from './testing/reflecting.ts';

describe('a handler that fails', () => {
  for (const kind of ['throws', 'rejects'] as const) {
    test(`(${kind}) is logged, gets its change again, and does not delay other changes`, async (t) => {
      const handled: string[] = [];
      let left = 2;
      const seen = await reflecting(t, {
        onChange: (change) => {
          if (change.object.metadata.name === 'a' && left-- > 0) {
            if (kind === 'throws') throw new Error('test error');
            return Promise.reject(new Error('test error'));
          }
          handled.push(formatChange(change));
          return undefined;
        },
      });
      seen.server.objects.put(MAPS_PATH, configMap('a', '1'));
      seen.server.objects.put(MAPS_PATH, configMap('b', '1'));
      await settled(seen);
      await until('both are handled', () => handled.length === 2);
      assert.deepEqual(handled, ['added b 1', 'added a 1']);
      assert.match(
        seen.log.lines[0] ?? '',
        /^error: ConfigMap cdn\/a added, but its handler failed: test error; it is/,
      );
    });
  }
});
