import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { findBreaches, findMissingPaths } from './import-rules.ts';
import { listProjectFiles, readProjectFile } from './project-files.ts';

const files = listProjectFiles().filter((file) => file.endsWith('.ts'));

test('the import rules name only files and folders that exist', () => {
  assert.deepEqual(findMissingPaths(files), []);
});

for (const moved of [
  'monitor/fleet/assignment/offers.ts',
  'monitor/config',
  'monitor/commands/status',
  'common/http',
  'operator/planning',
]) {
  test(`the import rules notice that ${moved} has moved`, () => {
    assert.deepEqual(findMissingPaths(files.filter((file) => !file.startsWith(moved))), [moved]);
  });
}

test('the project keeps its import rules', () => {
  const modules = new Map(files.map((file) => [file, readProjectFile(file)]));
  assert.deepEqual(findBreaches(modules), []);
});

describe('the rules', () => {
  const breaches = (file: string, text: string): string[] => findBreaches(new Map([[file, text]]));
  const allowed: [string, string][] = [
    ['monitor/poll/a.ts', `import { x } from '../../common/ids.ts';`],
    ['monitor/poll/a.ts', `import { parse } from '../parse/astats.ts';`],
    ['monitor/serve/a.ts', `import fs from 'node:fs'; Date.now();`],
    ['monitor/parse/a.ts', `import type { Settings } from '../config/settings.ts';`],
    ['monitor/parse/a.ts', `// Date.now() is read by the caller\nconst x = 'Math.random()'; new Date(time);`],
    ['monitor/parse/a.test.ts', `import fs from 'node:fs'; import { x } from '../../operator/y.ts';`],
    ['operator/kube/a.ts', `import { KubeConfig } from '@kubernetes/client-node';`],
    ['common/kube/a.ts', `import type { V1Lease } from '@kubernetes/client-node';`],
    ['monitor/ui/page/a.ts', `import type { X } from '../../health/y.ts'; import { z } from './z.ts';`],
  ];
  for (const [file, text] of allowed) {
    test(`${file} may: ${text}`, () => assert.deepEqual(breaches(file, text), []));
  }

  const refused: [string, string][] = [
    ['monitor/fleet/new-folder/a.ts', 'export {};'],
    ['monitor/health/new-folder/a.ts', 'export {};'],
    ['monitor/fleet/verdicts/a.ts', `import type { X } from '../compat/y.ts';`],
    ['monitor/fleet/links/a.ts', `import type { X } from '../context.ts';`],
    ['monitor/stats/a.ts', `import type { X } from '../peers/y.ts';`],
    ['monitor/poll/a.ts', `import type { X } from '../health/y.ts';`],
    ['common/traffic-ops/a.ts', `import { x } from '../snapshot/cdn-file/y.ts';`],
    ['sim/demo/a.ts', `import { x } from '../index.ts';`],
    ['monitor/parse/a.ts', `import { x } from '../serve/y.ts';`],
    ['monitor/health/a.ts', `import type { X } from '../poll/y.ts';`],
    ['monitor/poll/a.ts', `import {\n  x,\n} from '../serve/y.ts';`],
    ['monitor/parse/a.ts', `import { readFile } from 'node:fs/promises';`],
    ['monitor/poll/a.ts', `import 'undici';`],
    ['monitor/peers/a.ts', `import 'express';`],
    ['monitor/ui/page/a.ts', `import { type X } from '../../health/y.ts';`],
    ['monitor/pipeline/a.ts', `import type { X } from '../fleet/y.ts';`],
    ['monitor/health/a.ts', `export type { X } from '../poll/y.ts';`],
    ['monitor/stats/a.ts', `const now = new Date();`],
    ['monitor/stats/a.ts', `/* µs */ const { random = Math.random } = options;`],
    ['monitor/stats/a.ts', `performance.now();`],
    ['monitor/stats/a.ts', `crypto.randomUUID();`],
    ['monitor/stats/a.ts', 'const now = `${Date.now()}`;'],
    ['common/assignment/a.ts', `setTimeout(() => {}, Math.random());`],
    ['common/kube/a.ts', `import { KubeConfig } from '@kubernetes/client-node';`],
    ['monitor/a.ts', `await import('@kubernetes/client-node');`],
  ];
  for (const [file, text] of refused) {
    test(`${file} may not: ${text}`, () => assert.notDeepEqual(breaches(file, text), []));
  }

  test('a pure module may not use an impure one', () => {
    const modules = new Map([
      ['monitor/health/a.ts', `import { b } from '../../common/b.ts';`],
      ['common/b.ts', `import net from 'node:fs';\nexport const b = 1;`],
    ]);
    const chain = 'monitor/health/a.ts → common/b.ts imports node:fs: monitor/health/a.ts has to be pure';
    assert.deepEqual(findBreaches(modules), [chain]);
  });
});
