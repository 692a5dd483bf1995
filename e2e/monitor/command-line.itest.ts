import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { describe, it } from 'node:test';
import { readBuildInfo } from '../../common/program-info.ts';

const ROOT = join(import.meta.dirname, '..', '..');

function run(module: string, ...args: string[]) {
  const { status, stdout, stderr } = spawnSync(process.execPath, [join(ROOT, module), ...args], {
    encoding: 'utf8',
  });
  return { status, stdout, stderr };
}

describe('every program', () => {
  const programs: [module: string, command: string][] = [
    ['monitor/main.ts', 'traffic-monitor'],
    ['monitor/compare.ts', 'traffic-monitor-compare'],
    ['operator/main.ts', 'traffic-monitor-operator'],
    ['operator/release/main.ts', 'traffic-monitor-release'],
    ['sim/demo.ts', 'traffic-monitor-demo'],
    ['sim/main.ts', 'simulated-cdn'],
  ];
  const { version, revision } = readBuildInfo();
  for (const [module, command] of programs) {
    it(`${module} prints its help and its version`, () => {
      const help = run(module, '--help');
      assert.match(help.stdout, new RegExp(`^(usage: )?node ${module}.*\n( +node ${module} .*\n)?\n`));
      assert.match(help.stdout, /\n {2}--version +show the version\n/);
      assert.deepEqual([help.status, help.stderr], [0, '']);
      const known = revision === null ? '' : ` (revision ${revision})`;
      assert.deepEqual(run(module, '--version'), {
        status: 0,
        stdout: `${command} ${version}${known}\n`,
        stderr: '',
      });
    });
  }

  it('refuses an unknown argument', () => {
    for (const [module, status, message] of [
      ['monitor/main.ts', 1, /Unknown argument --what; usage: node monitor\/main\.ts --opsCfg FILE --config/],
      ['monitor/compare.ts', 2, /--what/],
      ['operator/main.ts', 1, /unknown argument --what; usage: node operator\/main\.ts, without arguments/],
      ['operator/release/main.ts', 1, /usage: node operator\/release\/main\.ts apply\|check/],
      ['sim/demo.ts', 1, /--what/],
      ['sim/main.ts', 1, /--what/],
    ] as const) {
      const refused = run(module, '--what');
      assert.match(refused.stdout + refused.stderr, message);
      assert.equal(refused.status, status, module);
    }
  });
});
