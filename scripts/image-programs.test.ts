import assert from 'node:assert/strict';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { testFolder } from '../common/testing/folders.ts';
import { listPrograms, refusePrograms } from './image-programs.ts';

test('a program is found by its permission, its content or setuid; a library does not count', (t) => {
  const folder = testFolder(t);
  const write = (name: string, mode: number, content = ''): void => {
    const file = path.join(folder, name);
    fs.mkdirSync(path.dirname(file), { recursive: true });
    fs.writeFileSync(file, content);
    fs.chmodSync(file, mode);
  };
  write('bin/sh', 0o755);
  write('bin/busybox', 0o644, '\x7fELF');
  write('lib/libc.so.6', 0o755, '\x7fELF');
  write('lib/libodd.so', 0o4755, '\x7fELF');
  write('app/main.ts', 0o644, '#!/usr/bin/env node');
  fs.symlinkSync('sh', path.join(folder, 'bin/bash'));
  assert.deepEqual(listPrograms(folder), ['bin/busybox', 'bin/sh', 'lib/libodd.so']);
  assert.throws(() => refusePrograms(folder, ['bin/sh']), /: bin\/busybox, lib\/libodd\.so$/);
  refusePrograms(folder, ['bin/busybox', 'bin/sh', 'lib/libodd.so']);
});
