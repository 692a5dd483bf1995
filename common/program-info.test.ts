import assert from 'node:assert/strict';
import { describe, type TestContext, test } from 'node:test';
import { handleHelpAndVersion, startedAs } from './program-info.ts';

describe('a program', () => {
  const program = { command: 'tool', module: 'tool', help: (command: string) => `usage: ${command}` };
  const printedFor = (t: TestContext, ...args: string[]): unknown => {
    const { mock } = t.mock.method(console, 'log', () => {});
    const isAnswered = handleHelpAndVersion(program, args);
    mock.restore();
    assert.equal(isAnswered, mock.callCount() === 1);
    return mock.calls[0]?.arguments[0];
  };

  test('prints its help for --help or -h, in any position, with one dash or two', (t) => {
    for (const args of [['--help'], ['-h'], ['-help'], ['--file', 'x', '-h'], ['--version', '--help']])
      assert.equal(printedFor(t, ...args), 'usage: tool');
  });

  test('prints its version for --version', (t) => {
    assert.match(String(printedFor(t, '--version')), /^tool \d+\.\d+\.\d+/);
  });

  test('prints nothing for other arguments', (t) => {
    for (const args of [[], ['help'], ['--helpers'], ['-v']]) assert.equal(printedFor(t, ...args), undefined);
  });
});

describe('a usage line names the program as it was started', () => {
  const program = { command: 'traffic-monitor', module: 'monitor/main' };
  const cases: [file: string, name: string][] = [
    ['/usr/local/bin/traffic-monitor', 'traffic-monitor'],
    ['/app/traffic-monitor.js', 'traffic-monitor'],
    ['/app/monitor/main.js', 'node monitor/main.js'],
    ['/home/me/clone/monitor/main.ts', 'node monitor/main.ts'],
  ];
  for (const [file, name] of cases) test(file, () => assert.equal(startedAs(program, file), name));
});
