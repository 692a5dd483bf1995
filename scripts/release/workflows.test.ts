import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import fs from 'node:fs';
import path from 'node:path';
import { test } from 'node:test';
import { load } from 'js-yaml';
import { linterFolder } from '../../e2e/tools/tool-cache.ts';
import { basePackages } from '../image-base.ts';
import { phases } from '../phases.ts';
import { projectRoot, readProjectFile } from '../project-files.ts';
import { architectures } from './assets.ts';

interface Job {
  readonly uses?: string;
  readonly needs?: string | readonly string[];
  readonly 'timeout-minutes'?: number | string;
  readonly permissions?: object;
  readonly strategy?: {
    readonly matrix: {
      readonly include?: readonly { readonly architecture: string }[];
      readonly part?: readonly string[];
    };
  };
  readonly steps?: readonly { readonly run?: string }[];
}

const files = fs.globSync('.github/workflows/*.yml', { cwd: projectRoot });
const workflows = files.map(
  (file) => load(readProjectFile(file)) as { permissions: object; jobs: Readonly<Record<string, Job>> },
);
const jobs = new Map(workflows.flatMap((workflow) => Object.entries(workflow.jobs)));
const scriptsOf = (job: Job | undefined): string => (job?.steps ?? []).map(({ run }) => run).join('\n');

const linter = (name: string): string => path.join(linterFolder(), 'bin', name);
const skip = fs.existsSync(linterFolder()) ? false : 'actionlint not found. Run "npm run setup"';

test('the workflows pass actionlint, and their scripts pass shellcheck', { skip }, () => {
  const args = ['-no-color', `-shellcheck=${linter('shellcheck')}`, '-pyflakes=', ...files];
  const { status, stdout, stderr } = spawnSync(linter('actionlint'), args, { cwd: projectRoot });
  assert.equal(status, 0, `${stdout}${stderr}`);
});

test('every job has a timeout, and no script contains an expression, which could inject commands', () => {
  for (const [name, job] of jobs) {
    assert.ok(job.uses !== undefined || job['timeout-minutes'] !== undefined, name);
    assert.doesNotMatch(scriptsOf(job), /\$\{\{/, name);
  }
});

test('only the job that publishes may write', () => {
  for (const { permissions } of workflows) assert.deepEqual(permissions, { contents: 'read' });
  const raised = [...jobs].filter(([, job]) => job.permissions !== undefined).map(([name]) => name);
  assert.deepEqual(raised, ['publish']);
});

test('every part of the tests runs weekly, and before a release is published', () => {
  const file = '.github/workflows/all-tests.yml';
  assert.deepEqual(
    jobs.get('part')?.strategy?.matrix.part?.toSorted(),
    phases.map(({ name }) => name).sort(),
    file,
  );
  assert.match(readProjectFile(file), /cron: "\d+ \d+ \* \* \d"/);
  assert.equal(jobs.get('all-tests')?.uses, `./${file}`);
  assert.ok(jobs.get('publish')?.needs?.includes('all-tests'));
});

test('a release is built for every architecture, with updated C libraries', () => {
  const build = jobs.get('build');
  assert.deepEqual(
    build?.strategy?.matrix.include?.map(({ architecture }) => architecture),
    architectures,
  );
  assert.ok(scriptsOf(build).includes(basePackages.join(' ')));
});
