import assert from 'node:assert/strict';
import { describe, test } from 'node:test';
import { LISTEN_RULE } from '../../common/listen-address.ts';
import { asksForCheck, parseArguments, parseCheckArguments } from './arguments.ts';

describe('the command line', () => {
  const right: string[][] = [
    ['--opsCfg', '/o', '--config', '/c'],
    ['-config', '/c', '-opsCfg', '/o'],
    ['--opsCfg=/o', '-config=/c'],
    ['--opsCfg', '/x', '--opsCfg', '/o', '--config', '/c'],
  ];
  for (const argv of right) {
    test(argv.join(' '), () => assert.deepEqual(parseArguments(argv), { opsCfg: '/o', config: '/c' }));
  }

  test('may name a file with an equals sign in it', () => {
    assert.equal(parseArguments(['--opsCfg=a=b', '--config=c']).opsCfg, 'a=b');
  });

  test('--data goes with either source, and needs a folder', () => {
    assert.equal(parseArguments(['--cdn', '/y', '--data', '/d']).data, '/d');
    assert.equal(parseCheckArguments(['--check', '--opsCfg=/o', '--config=/c', '--data=/d']).data, '/d');
    for (const flag of ['--data', '--data='])
      assert.throws(() => parseArguments(['--cdn', '/y', flag]), /--data needs a folder/);
  });

  test('--cdn needs no other argument, and listens on loopback', () => {
    assert.deepEqual(parseArguments(['--cdn', '/y']), {
      opsCfg: '',
      config: '',
      cdn: { file: '/y', listen: '127.0.0.1:8080' },
    });
    assert.deepEqual(parseArguments(['--cdn=/y', '--listen', ':81', '--config', '/c']), {
      opsCfg: '',
      config: '/c',
      cdn: { file: '/y', listen: ':81' },
    });
  });

  const usage =
    'usage: traffic-monitor --opsCfg FILE --config FILE, or --cdn FILE [--listen ADDRESS] [--data FOLDER] [--config FILE]';
  const wrong: [argv: string[], message: string][] = [
    [[], 'The --opsCfg argument is required, or --cdn to run without Traffic Ops'],
    [['--config', '/c'], 'The --opsCfg argument is required, or --cdn to run without Traffic Ops'],
    [
      ['--opsCfg=', '--config', '/c'],
      'The --opsCfg argument is required, or --cdn to run without Traffic Ops',
    ],
    [['--opsCfg', '/o'], 'The --config argument is required'],
    [
      ['--cdn', '/y', '--opsCfg', '/o'],
      'use either --cdn or --opsCfg; traffic_ops.cfg can name the file in "cdnFile"',
    ],
    [['--listen', ':80'], '--listen needs --cdn; with --opsCfg, set "httpListener" in that file'],
    [['--cdn', '/y', '--listen', '8080'], `--listen is "8080": must be ${LISTEN_RULE}`],
    [['--opsCfg', '--config', '/c'], `--opsCfg needs a file after it; ${usage}`],
    [['--config'], `--config needs a file after it; ${usage}`],
    [['--opscfg', '/o'], `Unknown argument --opscfg; ${usage}`],
    [['--opsCfg', '/o', 'more'], `Unknown argument more; ${usage}`],
  ];
  for (const [argv, message] of wrong) {
    test(`${argv.join(' ') || '(nothing)'} is refused`, () => {
      assert.throws(() => parseArguments(argv), { message });
    });
  }
});

describe('the flags of the check', () => {
  const parse = (flags: string) =>
    parseCheckArguments(['--opsCfg=/o', ...flags.split(' '), '--config', '/c']);

  test('set how far it goes', () => {
    assert.deepEqual(parse('-check'), { opsCfg: '/o', config: '/c', depth: 'snapshot', showsAll: false });
    assert.equal(parse('--check --files-only').depth, 'files');
    assert.deepEqual(parse('--all --poll --check'), { ...parse('--check'), depth: 'caches', showsAll: true });
  });

  for (const flags of ['--poll', '--files-only', '--check --all', '--check --poll --files-only']) {
    test(`${flags} is refused, and starts no monitor`, () => {
      assert.ok(asksForCheck(flags.split(' ')));
      assert.throws(() => parse(flags), /need|either/);
    });
  }
});
