/** Follows the recipe for a payload format in a copy of the project. */

import assert from 'node:assert/strict';
import fs from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import path from 'node:path';
import { describe, type TestContext, test } from 'node:test';
import { testFolder } from '../../common/testing/folders.ts';
import { until } from '../../common/testing/waiting.ts';
import { MonitorFolder } from '../../monitor/testing/monitor-child.ts';
import { projectRoot, readProjectFile } from '../../scripts/project-files.ts';
import { SimulatedCdn } from '../../sim/index.ts';
import { codeIn } from './markdown.ts';
import { runCommands } from './shell.ts';

const DOCUMENT = 'monitor/parse/README.md';

interface Recipe {
  /** The example of a cache's response. */
  readonly response: string;
  readonly format: string;
  readonly formatsLine: string;
  readonly formatTest: string;
  /** The file in which `POLLING_FORMATS` must be extended. */
  readonly pollingFormatsFile: string;
}

function readRecipe(): Recipe {
  const markdown = readProjectFile(DOCUMENT);
  const [response, format, formatsLine, formatTest] = codeIn(DOCUMENT, markdown).fences.map(
    ({ text }) => text,
  );
  assert.ok(response && format && formatsLine && formatTest, `${DOCUMENT} lacks a code block`);
  const pollingFormatsFile = /`POLLING_FORMATS` in\s+`(.+?)`/.exec(markdown)?.[1] ?? assert.fail();
  return { response, format, formatsLine, formatTest, pollingFormatsFile };
}

/** Returns a copy of the monitor's sources with the recipe's format. */
function projectWith(t: TestContext, recipe: Recipe): string {
  const root = testFolder(t);
  for (const name of ['common', 'monitor', 'package.json', 'tsconfig.json'])
    fs.cpSync(path.join(projectRoot, name), path.join(root, name), { recursive: true });
  for (const name of ['docs', 'node_modules'])
    fs.symlinkSync(path.join(projectRoot, name), path.join(root, name));

  const write = (file: string, text: string): void => fs.writeFileSync(path.join(root, file), text);
  const edit = (file: string, place: RegExp, replacement: string): void => {
    const text = readProjectFile(file);
    assert.match(text, place);
    write(file, text.replace(place, replacement));
  };
  write('monitor/parse/tinycache.ts', recipe.format);
  write('monitor/parse/tinycache.test.ts', recipe.formatTest);
  assert.match(recipe.formatsLine, /export const FORMATS.*tinycache/s);
  edit(
    'monitor/parse/formats.ts',
    /^export const FORMATS.*= \[/m,
    "import { tinycache } from './tinycache.ts';\n$&tinycache,",
  );
  edit(recipe.pollingFormatsFile, /const POLLING_FORMATS.*\[/, "$&'tinycache',");
  write(
    'tsconfig.recipe.json',
    JSON.stringify({
      extends: './tsconfig.json',
      include: ['monitor/parse/tinycache.test.ts', 'monitor/parse/formats.ts'],
    }),
  );
  return root;
}

/** Starts a cache that always sends this body, and returns its URL. */
async function startTinycache(t: TestContext, body: string): Promise<string> {
  const server = createServer((_, response) => response.end(body));
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  t.after(() => server.close().closeAllConnections());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
}

/** Moves all caches to the format, which the monitor must not mistake for a broken snapshot. */
function moveToTinycache({ trafficOps }: SimulatedCdn, url: string): void {
  const { monitoring } = trafficOps.content;
  const profiles = monitoring.profiles.map((profile) => ({
    ...profile,
    parameters: { ...profile.parameters, 'health.polling.format': 'tinycache', 'health.polling.url': url },
  }));
  const trafficServers = monitoring.trafficServers.map((server) => ({
    ...server,
    interfaces: server.interfaces.map((one) => ({ ...one, name: 'ens3' })),
  }));
  trafficOps.replace({ ...trafficOps.content, monitoring: { ...monitoring, profiles, trafficServers } });
}

describe(`a payload format written after ${DOCUMENT}`, () => {
  const recipe = readRecipe();

  test('passes the type check and its tests', async (t) => {
    const shell = {
      folder: projectWith(t, recipe),
      environment: { PATH: `${path.dirname(process.execPath)}:${process.env['PATH']}` },
    };
    await runCommands('node_modules/.bin/tsc -p tsconfig.recipe.json >&2', shell);
    const report = await runCommands(
      'node --test --test-isolation=none --test-reporter=tap monitor/parse/{tinycache,formats}.test.ts',
      shell,
    );
    assert.match(report, /^ok \d+ - cannot be read without a load$/m);
  });

  test('is used by a running monitor once the profile names it', async (t) => {
    const main = path.join(projectWith(t, recipe), 'monitor/main.ts');
    const intervals = { health: 200, stat: 200, peers: 200, trafficOps: 200 };
    const cdn = await SimulatedCdn.start({ world: { edges: 2, mids: 0, cachegroups: 1, intervals } });
    t.after(() => cdn.close());
    const folder = await MonitorFolder.create(t, cdn);
    folder.write({ monitor: { stat_polling: true } });
    await folder.untilOpen(folder.start(t, [process.execPath, main]));

    moveToTinycache(cdn, await startTinycache(t, recipe.response));
    const read = async (route: string) => {
      const { status, text } = await folder.get(route);
      return status === 200 ? JSON.parse(text) : null;
    };
    for (const { name } of cdn.world.caches) {
      await until(`${name} is available, with the load and statistics of the example`, async () => {
        const status = (await read('/api/cache-statuses'))?.[name];
        const hits = (await read('/publish/CacheStats?stats=ats.hits'))?.caches[name]?.['ats.hits']?.[0];
        return (
          status?.combined_available === true && status.load_average === 0.3 && String(hits?.value) === '12'
        );
      });
    }
  });
});
