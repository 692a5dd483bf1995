import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import { tmpdir } from 'node:os';
import path from 'node:path';

const PROGRAM = '/usr/bin/promtool';

/** The reason why promtool is missing and what to do, or null if it is installed. */
export const missingPromtool: string | null = fs.existsSync(PROGRAM)
  ? null
  : 'promtool is missing: install the package prometheus';

/** Runs promtool. @returns its exit status and output */
export function promtool(
  args: readonly string[],
  input = '',
): { readonly status: number | null; readonly output: string } {
  const { status, stdout, stderr } = spawnSync(PROGRAM, args, { input, timeout: 60_000 });
  return { status, output: `${stdout}${stderr}` };
}

/** Asserts that `promtool test rules` passes for a file with this content. */
export function assertUnitTest(content: object): void {
  using folder = fs.mkdtempDisposableSync(path.join(tmpdir(), 'promtool-'));
  const file = path.join(folder.path, 'test.yaml');
  // JSON is YAML.
  fs.writeFileSync(file, JSON.stringify(content));
  const { status, output } = promtool(['test', 'rules', file]);
  assert.equal(status, 0, output);
}
