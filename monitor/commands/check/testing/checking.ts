import assert from 'node:assert/strict';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import type { TestContext } from 'node:test';
import { SimulatedCdn, type SimulatedCdnOptions } from '../../../../sim/simulated-cdn.ts';
import { MonitorFolder } from '../../../testing/monitor-child.ts';
import { type CheckOptions, runCheck } from '../check.ts';

export interface Checked {
  readonly code: number;
  readonly lines: readonly string[];
}

/** Runs the check in this process. */
export async function check(
  { opsCfg, config }: Pick<MonitorFolder, 'opsCfg' | 'config'>,
  flags: readonly string[] = [],
  options: Partial<CheckOptions> = {},
): Promise<Checked> {
  const lines: string[] = [];
  const argv = ['--check', ...flags, '--opsCfg', opsCfg, '--config', config];
  const print = (line: string): void => void lines.push(line);
  const code = await runCheck(argv, { environment: {}, userAgent: 'test', print, ...options });
  return { code, lines };
}

/** Asserts the exit code, and that the warnings and errors are exactly these, in this order. */
export function assertFindings(
  { code, lines }: Checked,
  wantedCode: number,
  wanted: readonly RegExp[],
): void {
  const output = lines.join('\n');
  const findings = lines.filter((line) => /^(warning|error): /.test(line));
  assert.equal(findings.length, wanted.length, output);
  for (const [index, pattern] of wanted.entries()) assert.match(findings[index] ?? '', pattern);
  assert.equal(code, wantedCode, output);
}

/** Starts a small CDN with short intervals, whose profile has no limit that a slow machine could exceed. */
export async function smallCdn(t: TestContext, { world = {}, ...rest }: SimulatedCdnOptions = {}) {
  const profile = { connectionTimeoutMs: 60_000, thresholds: { loadavg: 25 }, ...world.profile };
  // Shorter ones get a warning, because they look like seconds.
  const intervals = { health: 125, stat: 125 };
  const cdn = await SimulatedCdn.start({
    ...rest,
    world: { edges: 3, cachegroups: 3, intervals, ...world, profile },
  });
  t.after(() => cdn.close());
  return { cdn, folder: await MonitorFolder.create(t, cdn) };
}

/** Returns a text that changes when anything in the folder is created, written, touched or removed. */
export const stateOf = (folder: string): string =>
  ['', ...readdirSync(folder, { recursive: true, encoding: 'utf8' })]
    .map((name) => `${name} ${statSync(join(folder, name), { bigint: true }).ctimeNs}`)
    .join('\n');
