import assert from 'node:assert/strict';
import { spawnSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { join, posix } from 'node:path';
import { describe, it, type TestContext } from 'node:test';
import { gunzipSync } from 'node:zlib';
import { parseSync } from 'rolldown/utils';
import { projectFolder } from '../../../common/program-info.ts';
import { testFolder } from '../../../common/testing/folders.ts';
import { ask, type TestRequest } from '../../testing/asking.ts';
import { httpServer } from '../../testing/servers.ts';
import { createApp } from './app.ts';
import { RequestCounters } from './request-counters.ts';
import { readStaticPages } from './static-pages.ts';

async function serve(t: TestContext, directory: string | null) {
  const errors: string[] = [];
  const pages = await readStaticPages(directory, (message) => errors.push(message));
  const app = createApp({
    requestCounters: new RequestCounters(),
    routes: [],
    streams: new Map(),
    pages: () => pages,
    gateClosedReason: () => null,
    notReadyReason: () => null,
    metrics: async () => ({ status: 200, contentType: 'text/plain', body: '' }),
    onError: () => {},
    accessLog: () => null,
    writeTimeoutMs: () => 0,
  });
  const { port } = await httpServer(t, app);
  return {
    pages,
    errors,
    get: (path: string, question: Omit<TestRequest, 'port' | 'path'> = {}) =>
      ask({ port, path, ...question }),
  };
}

const withGzip = { headers: { 'Accept-Encoding': 'gzip' } };

describe('the built-in web UI', () => {
  it('is compressed, and not sent again to a client that has it', async (t) => {
    const { get } = await serve(t, null);
    const { status, headers, body } = await get('/', withGzip);
    assert.deepEqual([status, headers['content-type']], [200, 'text/html; charset=utf-8']);
    assert.match(gunzipSync(body).toString(), /^<!doctype html>/);
    assert.equal(headers['cache-control'], 'no-cache');
    const again = await get('/', { headers: { 'If-None-Match': String(headers['etag']) } });
    assert.deepEqual([again.status, again.text], [304, '']);
  });

  it('may load nothing from other hosts and run no inline scripts', async (t) => {
    const { get } = await serve(t, null);
    const policy = String((await get('/')).headers['content-security-policy']);
    assert.match(policy, /default-src 'none'/);
    assert.match(policy, /script-src 'self'(;|$)/);
    assert.doesNotMatch(policy, /unsafe/);
  });

  it('serves its modules with their content types, and no other files', async (t) => {
    const { pages, get } = await serve(t, null);
    for (const [route, { contentType }] of pages) {
      assert.match(
        route,
        /^\/($|script\.js$|style\.css$|page\/[a-z-]+\.(js|css|svg)$|map\/[\w-]+\.js(on)?$|runbooks\/([\w-]+\.md)?$)/,
      );
      assert.notEqual(contentType, 'application/octet-stream');
    }
    assert.equal((await get('/page/../package.json')).status, 301);
    assert.equal((await get('/index.html')).status, 404);
  });
});

describe('the scripts of the built-in web UI', () => {
  it('are served as JavaScript, with every module that they import', async (t) => {
    const { pages, get } = await serve(t, null);
    const tags = (await get('/')).text.matchAll(/<script src="([^"]+)"/g);
    const routes = new Set([...tags].map(([, file]) => `/${file}`));
    for (const route of routes) {
      const { status, headers, text } = await get(route);
      assert.deepEqual([status, headers['content-type']], [200, 'text/javascript; charset=utf-8'], route);
      const { errors, module } = parseSync(route, text, { lang: 'js', sourceType: 'module' });
      assert.deepEqual(errors, [], route);
      const reexports = module.staticExports.flatMap(({ entries }) => entries);
      for (const { moduleRequest } of [...module.staticImports, ...reexports])
        if (moduleRequest !== null) routes.add(posix.join(posix.dirname(route), moduleRequest.value));
    }
    const own = [...pages.keys()].filter((route) => route.endsWith('.js') && !route.startsWith('/map/'));
    assert.deepEqual(routes, new Set(own));
  });

  it('are compressed, and not sent again to a client that has them', async (t) => {
    const { get } = await serve(t, null);
    const { headers, body } = await get('/script.js', withGzip);
    assert.equal(gunzipSync(body).toString(), (await get('/script.js')).text);
    const again = await get('/script.js', { headers: { 'If-None-Match': String(headers['etag']) } });
    assert.equal(again.status, 304);
  });

  it('do not include sources, types or tests', async (t) => {
    const { get } = await serve(t, null);
    for (const route of [
      '/script.ts',
      '/page/dom.ts',
      '/types.ts',
      '/types.js',
      '/csv.test.ts',
      '/csv.test.js',
    ])
      assert.equal((await get(route)).status, 404, route);
  });

  it('are converted without a warning', () => {
    const converter = JSON.stringify(import.meta.resolve('./browser-script.ts'));
    const program = `import(${converter}).then(({ browserScript }) => console.log(browserScript('1 as 1')))`;
    const { stdout, stderr } = spawnSync(process.execPath, ['--eval', program], { encoding: 'utf8' });
    assert.deepEqual([stdout.trim(), stderr], ['1', '']);
  });

  it('are all written in TypeScript', () => {
    const names = readdirSync(join(projectFolder, 'monitor/ui'), { recursive: true, encoding: 'utf8' });
    assert.deepEqual(
      names.filter((name) => /\.[cm]?js$/.test(name)),
      [],
    );
  });
});

describe('the runbooks', () => {
  it('are served as HTML', async (t) => {
    const { get } = await serve(t, null);
    const { status, headers, text } = await get('/runbooks/TrafficMonitorCutOff.md');
    assert.deepEqual([status, headers['content-type']], [200, 'text/html; charset=utf-8']);
    assert.match(text, /<h1>TrafficMonitorCutOff<\/h1>/);
    assert.match((await get('/runbooks/operations-troubleshooting.md')).text, /<h2 id="/);
    assert.equal((await get('/runbooks/Unknown.md')).status, 404);
  });
});

describe('a page in static_file_dir', () => {
  function folder(t: TestContext, files: readonly string[]): string {
    const place = testFolder(t);
    for (const file of files) writeFileSync(join(place, file), `this is ${file}`);
    return place;
  }

  it('is served as the Go monitor serves it: three files, uncompressed', async (t) => {
    const { get } = await serve(t, folder(t, ['index.html', 'script.js', 'style.css', 'more.js']));
    for (const [path, file, type] of [
      ['/', 'index.html', 'text/html; charset=utf-8'],
      ['/script.js', 'script.js', 'text/javascript; charset=utf-8'],
      ['/style.css', 'style.css', 'text/css; charset=utf-8'],
    ]) {
      const { status, text, headers } = await get(path ?? '', withGzip);
      assert.deepEqual([status, text, headers['content-type']], [200, `this is ${file}`, type]);
      assert.equal(headers['permissions-policy'], 'interest-cohort=()');
      for (const header of ['etag', 'content-encoding', 'content-security-policy', 'cache-control'])
        assert.equal(headers[header], undefined, header);
    }
    assert.equal((await get('/more.js')).status, 404);
    assert.equal((await get('/runbooks/')).status, 200);
  });

  it('that is incomplete is an error, and the built-in web UI is served instead', async (t) => {
    const { get, errors } = await serve(t, folder(t, ['index.html', 'script.js']));
    assert.match((await get('/')).text, /^<!doctype html>/);
    assert.equal(errors.length, 1);
    assert.match(
      errors.join(),
      /^static_file_dir cannot be read: .*style\.css'; the built-in web UI is served/,
    );
  });
});
