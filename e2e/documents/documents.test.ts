import assert from 'node:assert/strict';
import { test } from 'node:test';
import { Ajv } from 'ajv';
import { loadAll } from 'js-yaml';
import { openApi } from '../../operator/api/v1alpha1/schema-kinds.ts';
import { specSchema } from '../../operator/api/v1alpha1/spec-schema.ts';
import { valuesSchema } from '../../scripts/chart/values-schema.ts';
import { listProjectFiles, readProjectFile } from '../../scripts/project-files.ts';
import { allCommands, isCommand, singleCommands, userDocuments } from './document-commands.ts';
import { codeIn } from './markdown.ts';
import { asWritten, fillIn } from './placeholders.ts';
import { commandsOf, notRun, runners } from './runners.ts';

const codeOf = (document: string) => codeIn(document, readProjectFile(document));
const everyDocument = listProjectFiles().filter((file) => file.endsWith('.md'));
const place = ({ document, line }: { readonly document: string; readonly line: number }): string =>
  `${document}:${line}`;

const run = new Set(runners.flatMap(commandsOf).flatMap(({ text }) => singleCommands(text)));
const left = allCommands()
  .flatMap((command) => singleCommands(command.text).map((text) => ({ at: place(command), text })))
  .filter(({ text }) => !run.has(text) && !/\bnpm run /.test(text));
const reasonFor = (command: string): string | undefined =>
  Object.keys(notRun).find((prefix) => `${command} `.startsWith(`${prefix} `));

test('every command in a document for users is run by a test, or there is a reason why not', () => {
  const forgotten = left.filter(({ text }) => reasonFor(text) === undefined);
  assert.deepEqual(forgotten, [], 'let a test run it, or give the reason: e2e/documents/runners.ts');
});

test('reasons exist only for commands that are in a document and are not run', () => {
  const needed = new Set(left.map(({ text }) => reasonFor(text)));
  assert.deepEqual(
    Object.keys(notRun).filter((prefix) => !needed.has(prefix)),
    [],
  );
});

test('every listed test exists, and runs at least one command', () => {
  const files = listProjectFiles();
  for (const runner of runners) {
    assert.ok(files.includes(runner), runner);
    assert.ok(commandsOf(runner).length > 0, runner);
  }
});

test('every block names its language: sh for commands, text for output', () => {
  const fences = everyDocument.flatMap((document) => codeOf(document).fences);
  assert.deepEqual(fences.filter(({ language }) => language === '').map(place), []);
  // A synopsis is not a command.
  const isRun = (line: string): boolean => isCommand(line) && !line.endsWith('[options]');
  const hidden = fences.filter(({ language, text }) => language === 'text' && text.split('\n').some(isRun));
  assert.deepEqual(hidden.map(place), []);
});

test('all placeholders are known', () => {
  for (const { text } of commandsOf('e2e/cluster/faults.itest.ts'))
    assert.equal(fillIn(text, asWritten), text);
  assert.throws(() => fillIn('kubectl describe pod THING', asWritten), /unknown placeholder THING/);
});

test('the chart accepts the values that documents show', () => {
  const schema = valuesSchema();
  const isAccepted = new Ajv({ strictTypes: false }).compile(schema);
  const known = Object.keys(schema['properties'] as object);
  const wrong = userDocuments()
    .flatMap((document) => codeOf(document).fences)
    .filter(({ language }) => language === 'yaml')
    .flatMap((fence) => (loadAll(fence.text) as object[]).map((values) => ({ at: place(fence), values })))
    .filter(({ values }) => Object.keys(values).some((key) => known.includes(key)))
    .filter(({ values }) => !isAccepted({ cdn: 'my-cdn', ...values }));
  assert.deepEqual(wrong, []);
});

test('the CRD accepts the groups that documents show', () => {
  const schema = { ...(openApi(specSchema) as object), additionalProperties: false };
  const isAccepted = new Ajv({ strict: false, logger: false }).compile(schema);
  const groups = userDocuments()
    .flatMap((document) => codeOf(document).fences)
    .filter(({ language, text }) => language === 'yaml' && /^kind: TrafficMonitorGroup$/m.test(text))
    .map((fence) => ({ at: place(fence), group: loadAll(fence.text)[0] as { spec: object } }));
  assert.ok(groups.some(({ at }) => at.startsWith('README.md')));
  assert.deepEqual(
    groups.filter(({ group }) => !isAccepted(group.spec)),
    [],
  );
});

test('commands for users name the namespace of what they install or read', () => {
  const namespaced = /^(helm (install|upgrade|rollback|uninstall|test)|kubectl (create secret|get tmg)) /;
  const incomplete = allCommands()
    .filter(({ form }) => form === 'block')
    .flatMap((command) => singleCommands(command.text).map((text) => ({ at: place(command), text })))
    .filter(({ text }) => namespaced.test(text) && !/ (--namespace|-n|--all-namespaces)\b/.test(text));
  assert.deepEqual(incomplete, []);
});

test('runbooks have complete commands that can be copied', () => {
  const incomplete = userDocuments()
    .filter((document) => document.startsWith('docs/runbooks/'))
    .flatMap((document) => codeOf(document).spans)
    .filter(({ text }) => /^(kubectl|helm|curl) /.test(text) && !isCommand(text));
  assert.deepEqual(incomplete, []);
});

test('docs/get-started/build-the-image.md lists the build arguments of the Dockerfile', () => {
  const page = readProjectFile('docs/get-started/build-the-image.md');
  const stated = [...readProjectFile('Dockerfile').matchAll(/^ARG (\w+)/gm)].map(([, name]) => name);
  const table = [...page.matchAll(/^\| ((?:`[A-Z]+`(?:, )?)+) \|/gm)].flatMap(([, names = '']) =>
    names.replaceAll('`', '').split(', '),
  );
  assert.deepEqual(table, stated);
  for (const [, name] of page.matchAll(/--build-arg (\w+)=/g)) assert.ok(stated.includes(name), name);
});

test('docs/reference/routes.md and the OpenAPI description list exactly the routes of the monitor', () => {
  const sources = listProjectFiles()
    .filter((file) => /^monitor\/(serve|stats|fleet|history)\/(?!testing\/)[\w/-]+\.ts$/.test(file))
    .concat('monitor/api/paths.ts');
  const routesIn = (file: string): readonly string[] =>
    readProjectFile(file).match(/(?<=['`])\/(publish|api)\/[\w.-]+(?=['`?])/g) ?? [];
  const served = [...new Set(sources.flatMap(routesIn).sort())];
  assert.deepEqual([...new Set(routesIn('docs/reference/routes.md'))].sort(), served);
  const described = Object.keys(JSON.parse(readProjectFile('schemas/openapi.json')).paths);
  const routes = described.flatMap((path) => /^\/(?:publish|api)\/[^/]+/.exec(path) ?? []);
  assert.deepEqual([...new Set(routes)].sort(), served);
});
