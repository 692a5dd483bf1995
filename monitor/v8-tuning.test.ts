import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { collectionFlags, SWITCHES, sizeFlags } from './v8-tuning.ts';

describe('a switch for garbage collection', () => {
  const known = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' });
  for (const name of SWITCHES) {
    it(`${name} is known to this Node.js`, () => {
      assert.ok(known.includes(`${name} `), 'look for what has taken its place, and measure: bench stats');
    });
  }
});

describe('the flags for garbage collection', () => {
  const [countBuffers] = SWITCHES;
  const plain = { execArgv: [] };

  it('count buffers, and limit the growth of the heap', () => {
    assert.deepEqual(collectionFlags(50, plain), [countBuffers, '--heap-growing-percent=50']);
    assert.deepEqual(collectionFlags(100, plain), [countBuffers, '--heap-growing-percent=100']);
  });

  it('keep the share that Node.js was started with', () => {
    const execArgv = ['--heap-growing-percent=5'];
    assert.deepEqual(collectionFlags(50, { execArgv }), [countBuffers]);
  });
});

describe('the flags for a large monitor', () => {
  it('undo those for a small one, and are the defaults of this Node.js', () => {
    const known = execFileSync(process.execPath, ['--v8-options'], { encoding: 'utf8' });
    const names = (size: 'small' | 'large') => sizeFlags(size).map((flag) => flag.split('=')[0]);
    assert.deepEqual(names('large'), names('small'));
    for (const flag of sizeFlags('large')) assert.ok(known.includes(`default: ${flag}\n`), flag);
  });
});
