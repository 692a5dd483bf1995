import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { testFolder } from '../../common/testing/folders.ts';
import { commandFile } from './programs.ts';

test('a command refuses a Node.js on which the programs fail, and starts its program on others', (t) => {
  const folder = testFolder(t);
  fs.mkdirSync(path.join(folder, 'monitor'));
  fs.writeFileSync(path.join(folder, 'package.json'), '{ "type": "module" }');
  fs.writeFileSync(path.join(folder, 'monitor/main.js'), 'console.log("started");');
  const command = path.join(folder, 'traffic-monitor.js');
  fs.writeFileSync(command, commandFile('traffic-monitor', 'monitor/main'));
  /** Runs the command with a faked Node.js version. */
  const runOn = (version: string) => {
    const disguise = `Object.defineProperty(process, 'versions', { value: { node: '${version}' } });`;
    const args = ['--import', `data:text/javascript,${encodeURIComponent(disguise)}`, command];
    const { status, stdout, stderr } = spawnSync(process.execPath, args, { encoding: 'utf8' });
    return { status, stdout, stderr };
  };
  for (const version of ['18.20.8', '24.21.0', '25.9.0']) {
    const { status, stdout, stderr } = runOn(version);
    assert.match(stderr, /^traffic-monitor needs Node\.js 26 or later; /);
    assert.deepEqual([status, stdout], [1, '']);
  }
  for (const version of ['26.0.0', '27.1.0', '100.0.0'])
    assert.deepEqual(runOn(version), { status: 0, stdout: 'started\n', stderr: '' });
});
