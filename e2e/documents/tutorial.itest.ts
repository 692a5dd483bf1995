/** Types the tutorial into one Bash, and compares the output with the page. Only the ports are replaced. */
import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { type TestContext, test } from 'node:test';
import { until } from '../../common/testing/waiting.ts';
import { debianPackages } from '../../scripts/debian-packages.ts';
import { projectRoot, readProjectFile } from '../../scripts/project-files.ts';
import { freePort } from '../../sim/listening.ts';
import { codeIn } from './markdown.ts';
import { commandsOf } from './runners.ts';

const PAGE = 'docs/get-started/tutorial.md';
const LIMIT_MS = 180_000;
const PROMPT = 'end of the output\n';

const page = readProjectFile(PAGE);
const { fences } = codeIn(PAGE, page);
const programs = ['/usr/sbin/nginx', '/usr/bin/prometheus', '/usr/bin/curl', '/usr/bin/jq'];
const skip = programs.every((file) => fs.existsSync(file))
  ? false
  : "needs Debian's nginx-light, prometheus, curl and jq";

/** Returns a function that types commands into a Bash in the clone, and resolves with their output. */
function openTerminal(t: TestContext): (commands: string) => Promise<string> {
  const home = fs.mkdtempSync(path.join(os.tmpdir(), 'tm-tutorial-'));
  const bash = spawn('bash', ['--norc', '-O', 'expand_aliases'], {
    cwd: projectRoot,
    env: { PATH: process.env['PATH'], HOME: home },
    stdio: ['pipe', 'pipe', 'ignore'],
    detached: true,
  });
  const ended = once(bash, 'exit');
  // Its input ends with this process, even after SIGKILL. Bash then takes its process group along.
  bash.stdin.write(`trap 'kill -KILL 0' EXIT; exec 2>&1\n`);
  t.after(async () => {
    bash.stdin.end();
    await ended;
    fs.rmSync(home, { recursive: true, force: true, maxRetries: 10 });
  });
  let output = '';
  bash.stdout.setEncoding('utf8').on('data', (text: string) => {
    output += text;
  });
  return async (commands) => {
    output = '';
    bash.stdin.write(`${commands}\nprintf '${PROMPT}'\n`);
    await until(commands, () => output.includes(PROMPT), LIMIT_MS);
    return output.replace(PROMPT, '').trim();
  };
}

/** Returns a function that moves the page's commands to free ports. */
async function freePorts(): Promise<(commands: string) => string> {
  const [edge1, edge2, monitor, prometheus] = await Promise.all([1, 2, 3, 4].map(() => freePort()));
  const ports: Readonly<Record<string, unknown>> = {
    8001: edge1,
    8002: edge2,
    8080: monitor,
    9900: prometheus,
    '800$n': `$((n == 1 ? ${edge1} : ${edge2}))`,
  };
  return (commands) =>
    commands
      .replace('--data data', '$& --listen 127.0.0.1:8080')
      .replace('traffic-monitor status', '$& --url http://127.0.0.1:8080')
      .replace(/\b(800[12]|800\$n|8080|9900)\b/g, (port) => `${ports[port]}`);
}

/** Hides what differs between runs. */
const comparable = (output: string): string =>
  output
    .replace(/seen by \S+:/, 'seen by HOST:')
    .replace(/\d{4}-\d\d-\d\dT[\d:]+Z/g, 'TIME')
    .replace(/(?<=TIME +)>?(\d+[hms])+/g, 'DURATION')
    .replace(/ +/g, ' ');

/** Returns the part of the output that the page shows. A first line `...` stands for any lines. */
const shownPart = (output: string, expected: string): string =>
  expected.startsWith('...\n')
    ? ['...', ...output.split('\n').slice(1 - expected.split('\n').length)].join('\n')
    : output;

test('the tutorial installs the packages that this test uses', () => {
  const names = /apt-get install (?:--\S+ )*(.+)/.exec(page)?.[1]?.split(' ') ?? [];
  assert.equal(names.length, programs.length);
  for (const name of names)
    assert.ok(
      debianPackages.some((one) => one.name === name),
      name,
    );
});

test('each step of the tutorial prints what the page shows', { skip }, async (t) => {
  const type = openTerminal(t);
  const moved = await freePorts();
  // `commandsOf` leaves out repeated commands, which a reader types again.
  const commands = new Set(commandsOf('e2e/documents/tutorial.itest.ts').map(({ text }) => text));
  for (const [index, { text, line }] of fences.entries()) {
    if (!commands.has(text)) continue;
    const next = fences[index + 1];
    const expected = next?.language === 'text' ? comparable(next.text) : '';
    let output = '';
    // As the page advises, a command with output is repeated until that is right.
    const isDone = async (): Promise<boolean> => {
      output = shownPart(comparable(await type(moved(text))), expected);
      return output === expected || expected === '';
    };
    await until(`${PAGE}:${line}`, isDone, LIMIT_MS).catch((error: unknown) => t.diagnostic(`${error}`));
    assert.equal(output, expected, `${PAGE}:${line} printed:\n${output}`);
  }
});
