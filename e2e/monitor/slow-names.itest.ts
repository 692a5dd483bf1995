/** Runs the real thread pool against a resolver that never returns for some names. No query leaves the process. */

import assert from 'node:assert/strict';
import { execFileSync, spawn, spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { it } from 'node:test';
import { testFolder } from '../../common/testing/folders.ts';
import { until } from '../../common/testing/waiting.ts';
import { httpServer } from '../../monitor/testing/servers.ts';

const RESOLVER = `
#define _GNU_SOURCE
#include <dlfcn.h>
#include <netdb.h>
#include <string.h>
#include <unistd.h>
int getaddrinfo(const char *name, const char *service, const struct addrinfo *hints, struct addrinfo **out) {
  int (*real)(const char *, const char *, const struct addrinfo *, struct addrinfo **) = dlsym(RTLD_NEXT, "getaddrinfo");
  while (strstr(name, ".slow.test")) sleep(60);
  if (!strstr(name, ".fast.test")) return EAI_NONAME;
  struct addrinfo numeric = { .ai_flags = AI_NUMERICHOST, .ai_family = AF_INET, .ai_socktype = SOCK_STREAM };
  return real("127.0.0.1", service, &numeric, out);
}`;

const source = (file: string): string => JSON.stringify(import.meta.resolve(`../../${file}`));

/** Each client first requests twenty slow names, and then a healthy and an unknown one. */
const programFor = (port: number): string => `
  import { HttpClient } from ${source('common/http/client.ts')};
  import { HttpExchange } from ${source('common/traffic-ops/exchange.ts')};
  import { PeerConnection } from ${source('monitor/fleet/peering/peer-connection.ts')};
  const { signal } = new AbortController();
  const options = { intervalMs: 1000, timeoutMs: 600000, keepAlive: true, accept: '*/*', maxBodyBytes: 100 };
  const clients = {
    peers: (url) => new Promise((resolve) => new PeerConnection(url, 'tm', options, 2)
      .fetch((outcome) => resolve(outcome.body ?? outcome.failure.text))),
    kubernetes: (url) => new HttpClient({ connectTimeoutMs: 0 }).get(url, { signal }).then(({ body }) => body.text()),
    ops: (url) => new HttpExchange(options).send({ method: 'GET', url, headers: {}, signal }).then(({ body }) => body),
  };
  for (const [kind, get] of Object.entries(clients)) {
    for (let far = 0; far < 20; far++) get('http://' + kind + far + '.slow.test:${port}/');
    for (const zone of ['fast', 'unknown'])
      console.log(kind, String(await get('http://' + kind + '.' + zone + '.test:${port}/').catch(String)));
  }`;

const skip = spawnSync('cc', ['--version']).status !== 0 && 'cc is missing: apt-get install gcc libc6-dev';

it('names that never resolve delay no other name, in any client', { skip }, async (t) => {
  const folder = testFolder(t);
  const library = join(folder, 'resolver.so');
  execFileSync('cc', ['-shared', '-fPIC', '-o', library, '-xc', '-', '-ldl'], { input: RESOLVER });
  const { port } = await httpServer(t, (_, response) => response.end('ok'));
  const child = spawn(process.execPath, ['--input-type=module', '-e', programFor(port)], {
    env: { LD_PRELOAD: library },
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  t.after(() => child.kill('SIGKILL'));
  let output = '';
  child.stdout.on('data', (text) => {
    output += text;
  });
  await until('all clients have their results', () => output.split('\n').length > 6);
  for (const kind of ['peers', 'kubernetes', 'ops'])
    assert.match(
      output,
      new RegExp(`^${kind} ok\n${kind} .*getaddrinfo ENOTFOUND ${kind}.unknown.test`, 'm'),
    );

  const processes = readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8').trim().split(' ');
  assert.equal(processes.length, 1, 'one helper serves all names');
  child.kill('SIGKILL');
  await until('the helper has ended with its parent', () => {
    try {
      return /^State:\s+Z/m.test(readFileSync(`/proc/${processes[0]}/status`, 'utf8'));
    } catch {
      return true;
    }
  });
});
