import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { describe, it } from 'node:test';
import { readProjectFile } from '../../scripts/project-files.ts';

/** Options that make Node.js print its number of threads. */
const COUNT = ['--print', "fs.readdirSync('/proc/self/task').length"];

const threadsOf = (program: string, args: readonly string[], nodeOptions = '') =>
  Number(execFileSync(program, args, { env: { NODE_OPTIONS: nodeOptions }, encoding: 'utf8' }));

const threadsWithOneHelper = (options: readonly string[] = []) =>
  threadsOf(process.execPath, [...options, '--v8-pool-size=1', ...COUNT]);

describe('helper threads of the garbage collector', () => {
  const launcher = readProjectFile('packages/launcher')
    .replace(/^exec \S+/m, () => `exec '${process.execPath}'`)
    .replace(/\S+COMMAND\.js/, '');
  const launch = ['-c', launcher, 'launcher', ...COUNT];

  it('the image has one', () => {
    const [, entrypoint = '[]'] = /^ENTRYPOINT (.*)$/m.exec(readProjectFile('Dockerfile')) ?? [];
    const options = JSON.parse(entrypoint).slice(1);
    assert.equal(threadsOf(process.execPath, [...options, ...COUNT]), threadsWithOneHelper(options));
  });

  it('the package has one', () => assert.equal(threadsOf('/bin/sh', launch), threadsWithOneHelper()));

  it('the package has as many as NODE_OPTIONS says', () => {
    assert.equal(threadsOf('/bin/sh', launch, '--v8-pool-size=3'), threadsWithOneHelper() + 2);
  });
});
