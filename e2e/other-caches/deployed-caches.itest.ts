/** Two groups poll Debian's nginx by a name that moves, and a protected node_exporter. Their only resolver is a file. */

import assert from 'node:assert/strict';
import { execFile, spawnSync } from 'node:child_process';
import { X509Certificate } from 'node:crypto';
import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { after, before, describe, it } from 'node:test';
import { issueCertificate } from '../../common/testing/issue-certificate.ts';
import { programFile } from '../../common/testing/programs.ts';
import { until } from '../../common/testing/waiting.ts';
import { ask } from '../../monitor/testing/asking.ts';
import { freePort } from '../../sim/listening.ts';
import { BackgroundProgram } from '../api/background-program.ts';
import {
  missingPrograms,
  nginx,
  nodeExporter,
  RECIPE_COLLECTORS,
  recipeParameter,
} from './cache-programs.ts';

const MAIN = programFile('monitor/main');
const LIMIT_MS = 180_000;
const [OLD, NEW, STEADY, MANAGEMENT] = ['127.68.4.1', '127.68.4.2', '127.68.4.3', '127.68.104.1'];

/** node_exporter takes a password as a bcrypt hash. */
const PASSWORD = { text: 'p@ss:w/rd', hash: '$2b$04$abcdefghijklmnopqrstuuN97fd6EA/p32TVpg5ldcQZGGJqxtc.e' };

/** `$0` is the folder. */
const WITH_OWN_FILES = `set -e
for file in hosts nsswitch.conf; do mount --bind "$0/$file" "/etc/$file"; done
mount --bind "$0/cdn.yaml" "$0/mounted.yaml"
exec "$@"`;

const skip = missingPrograms ?? (spawnSync('unshare', ['-rm', 'true']).status !== 0 && 'needs unshare');

describe('caches as they are deployed', { skip }, () => {
  const cleanUp = new AsyncDisposableStack();
  const programs: BackgroundProgram[] = [];
  const issuer = issueCertificate({ subject: '/CN=ca', isAuthority: true });
  const served = issueCertificate({ subject: '/CN=edge', names: 'DNS:edge-1.test', issuer, days: 5 });
  let folder: string;
  let ports: Record<'cache' | 'exporter' | 'near' | 'far', number>;
  let [near, far, oldServer]: BackgroundProgram[] = [];

  const at = (name: string): string => path.join(folder, name);

  /** It writes in place, so that a mount of the file shows the change. */
  function write(name: string, text: string): string {
    fs.writeFileSync(at(name), text);
    return at(name);
  }

  function start(program: BackgroundProgram): BackgroundProgram {
    program.start();
    programs.push(program);
    cleanUp.defer(() => program.stop(0));
    return program;
  }

  const get = (monitor: 'near' | 'far', route: string) =>
    ask({ port: ports[monitor], path: route }).catch(() => ({ status: 0, text: '' }));

  async function untilText(read: () => string | Promise<string>, wanted: RegExp): Promise<void> {
    let found = '';
    const matches = async (): Promise<boolean> => {
      found = await read();
      return wanted.test(found);
    };
    await until(String(wanted), matches, LIMIT_MS).catch((error: unknown) => {
      throw new Error(
        [error, found, ...programs.map(({ name, logTail }) => `${name}: ${logTail}`)].join('\n'),
      );
    });
  }

  async function untilBoth(route: string, wanted: RegExp): Promise<void> {
    for (const monitor of ['near', 'far'] as const)
      await untilText(async () => (await get(monitor, route)).text, wanted);
  }

  const untilHealth = (name: string, wanted: RegExp) => untilBoth(`/api/cache-health/${name}`, wanted);
  const untilLog = (wanted: RegExp) => untilText(() => fs.readFileSync(at('near.log'), 'utf8'), wanted);

  function startCache(address: string): BackgroundProgram {
    fs.mkdirSync(at(address));
    const server = `ssl_certificate ${at('edge.pem')}; ssl_certificate_key ${at('edge.pem')}; root ${folder};
      if (-f ${at('maintenance')}) { return 302 /maintenance; }
      if (-f ${at('slow')}) { set $limit_rate 1000; }`;
    return start(nginx(at(address), ports.cache, address, server, 'ssl'));
  }

  function startMonitor(name: 'near' | 'far', settings: object = {}): BackgroundProgram {
    const config = {
      ...{
        short_hostname_override: name,
        distributed_polling: true,
        stat_polling: false,
        metrics_per_cache: true,
      },
      ...{ cache_polling_ca_file: at('ca.pem'), cache_polling_cert_file: at('client.pem') },
      ...settings,
    };
    const args = [
      ...['--cdn', at(name === 'near' ? 'mounted.yaml' : 'cdn.yaml'), '--data', at(name)],
      ...['--config', write(`${name}.cfg`, JSON.stringify(config)), '--listen', `127.0.0.1:${ports[name]}`],
    ];
    const command = ['env', `TM_SECRET_EXPORTER=${PASSWORD.text}`, process.execPath, MAIN, ...args];
    return start(
      new BackgroundProgram(name, 'unshare', ['-rm', 'sh', '-c', WITH_OWN_FILES, folder, ...command], folder),
    );
  }

  async function restartNear(settings: object = {}): Promise<void> {
    await near?.stop(0);
    near = startMonitor('near', settings);
  }

  const cdnFile = (): string => `name: my-cdn
parameters: { health.polling.interval: 500ms, peers.polling.interval: 500ms, health.min.available.percent: 0 }
profiles:
  default:
    health.polling.format: prometheus
    health.polling.url: https://tm:\${TM_SECRET_EXPORTER}@${recipeParameter('health.polling.url').slice(7).replace('9100', `${ports.exporter}`)}
    health.service.url: https://\${hostname}/page
    health.service.status: [200]
    health.service.body: all is well
    health.threshold.serviceTime: 1s
    health.connection.timeout: 6s
  steady: { health.service.url: "http://\${hostname}:${ports.cache}/cache-health" }
cachegroups:
  london:
    latitude: 51.5
    longitude: -0.1
    monitors: { near: { ip: 127.0.0.1, port: ${ports.near} } }
    caches:
      edge-1: &edge { fqdn: edge-1.test, port: ${ports.cache}, interface: lo, managementAddress: ${MANAGEMENT} }
      unknown: { fqdn: unknown.test, profile: steady }
      steady-1: &steady { ip: ${STEADY}, profile: steady }
      mistyped: { <<: *edge, interface: lo9 }
  paris:
    latitude: 48.9
    longitude: 2.4
    monitors: { far: { ip: 127.0.0.1, port: ${ports.far} } }
    caches:
      edge-2: *edge
      steady-2: *steady
`;

  const PAGE = `${'x'.repeat(3500)} all is well`;

  before(async () => {
    folder = cleanUp.use(fs.mkdtempDisposableSync(path.join(os.tmpdir(), 'tm-deployed-'))).path;
    ports = {
      cache: await freePort(),
      exporter: await freePort(),
      near: await freePort(),
      far: await freePort(),
    };
    const client = issueCertificate({ subject: '/CN=tm', usage: 'clientAuth', issuer });
    const web = {
      tls_server_config: {
        ...{ cert_file: write('edge.pem', served.cert + served.key), key_file: at('edge.pem') },
        ...{ client_auth_type: 'RequireAndVerifyClientCert', client_ca_file: write('ca.pem', issuer.cert) },
      },
      basic_auth_users: { tm: PASSWORD.hash },
    };
    write('client.pem', client.cert + client.key);
    write('hosts', `${OLD} edge-1.test\n`);
    write('nsswitch.conf', 'hosts: files\n');
    write('page', PAGE);
    write('cdn.yaml', cdnFile());
    write('mounted.yaml', '');
    const options = [...RECIPE_COLLECTORS, `--web.config.file=${write('web.yml', JSON.stringify(web))}`];
    start(nodeExporter(folder, ports.exporter, options, MANAGEMENT));
    oldServer = startCache(OLD);
    startCache(NEW);
    // A monitor that no cache answers in time counts as cut off.
    start(nginx(folder, ports.cache, STEADY));
    [near, far] = [startMonitor('near'), startMonitor('far')];
  });
  after(() => cleanUp.disposeAsync());

  it('are found by name, and an unknown name affects no other', async () => {
    for (const name of ['edge-1', 'edge-2', 'Edge-1.test.', OLD]) await untilHealth(name, /is available/);
    await untilHealth('unknown', /is unavailable: .*ENOTFOUND unknown\.test/);
    await untilLog(/cannot look up 1 host name \(unknown\.test\)/);
  });

  it('have their exporter named in /api/targets', () =>
    untilBoth('/api/targets?name=edge-1', new RegExp(`"targets":\\["${MANAGEMENT}:${ports.exporter}"\\]`)));

  it('list their interfaces if a wrong one is configured', async () => {
    await untilHealth('mistyped', /lacks interface lo9 \(the cache reports \w/);
    await untilLog(/mistyped down since the first poll: /);
  });

  it('show when their certificate expires', () => {
    const seconds = new X509Certificate(served.cert).validToDate.getTime() / 1000;
    return untilBoth(
      '/metrics',
      new RegExp(`^tm_cachegroup_certificate_expiry_timestamp_seconds\\{cache="edge-.*\\} ${seconds}$`, 'm'),
    );
  });

  it('go down for a redirect, and for another page', async () => {
    write('maintenance', '');
    await untilHealth('edge-1', /bad HTTP status: 302 \(health\.service\.status is 200\)/);
    write('page', 'closed');
    fs.rmSync(at('maintenance'));
    await untilHealth('edge-1', /lacks the text of health\.service\.body/);
    write('page', PAGE);
    await untilHealth('edge-1', /is available/);
  });

  it('go down when they are slow, and show the time', async () => {
    write('slow', '');
    await untilHealth('edge-1', /serviceTime too high/);
    await untilBoth('/metrics', /^tm_cachegroup_service_duration_max_seconds\{.*\} [1-9]/m);
    await untilBoth('/api/cache?name=edge-1', /"goodDurationMs":\d{4},[^}]*"serviceMs":\d{4}/);
    const args = [MAIN, 'status', 'edge-1', '--url', `127.0.0.1:${ports.far}`, '--timeout', '120'];
    const status = () =>
      new Promise<string>((resolve) => execFile(process.execPath, args, (_, stdout) => resolve(stdout)));
    await untilText(status, /^Service URL: +answered in \d+,\d{3} ms$/m);
    fs.rmSync(at('slow'));
    await untilHealth('edge-1', /is available/);
  });

  it('follow their name to another address', async () => {
    write('hosts', `${NEW} edge-1.test\n`);
    await untilHealth(NEW, /is available/);
    await untilHealth(OLD, /no cache has the name or address/);
    await oldServer?.stop(0);
    await untilBoth('/api/changes?only=all', new RegExp(`service addresses: ${OLD} → ${NEW}.*from DNS`));
    for (const name of ['edge-1', 'edge-2']) await untilHealth(name, /is available/);
  });

  it('keep their address while the name is unknown, also after a restart', async () => {
    write('hosts', '');
    await untilLog(/\(edge-1\.test\).*the last addresses stay in use/);
    await restartNear();
    await untilHealth(NEW, /is available/);
  });

  it('stay up on a monitor that has never resolved their name', async () => {
    await near?.stop(0);
    fs.rmSync(at('near'), { recursive: true });
    await restartNear();
    await untilText(async () => (await get('near', '/api/overview')).text, /ENOTFOUND edge-1\.test/);
    for (const name of ['edge-1', 'edge-2', NEW]) await untilHealth(name, /is available/);
    write('hosts', `${NEW} edge-1.test\n`);
  });

  it('lead to the missing setting, and follow a password file', async () => {
    await far?.stop(0);
    const untilError = (wanted: RegExp) =>
      untilText(async () => (await get('near', '/api/cache?name=edge-1')).text, wanted);
    await restartNear({ cache_polling_ca_file: '' });
    await untilError(/certificate \(add its CA to cache_polling_ca_file/);
    await restartNear({ cache_polling_cert_file: '' });
    await untilError(/\(set cache_polling_cert_file to /);
    write('TM_SECRET_EXPORTER', 'wrong\n');
    await restartNear({ cache_polling_secrets_dir: folder });
    await untilError(/bad HTTP status: 401/);
    write('TM_SECRET_EXPORTER', `${PASSWORD.text}\n`);
    await untilError(/"health":\{"lastMs":\d+,"error":null/);
    const stored = ['near.log', 'near/tmconfig.backup'].map((name) => fs.readFileSync(at(name), 'utf8'));
    assert.ok(!stored.join().includes(PASSWORD.text));
  });

  it('get a warning if their file is mounted alone, and is replaced', async () => {
    await untilLog(/mounted\.yaml is mounted alone/);
    fs.renameSync(write('new.yaml', cdnFile()), at('cdn.yaml'));
    await untilLog(/mounted\.yaml: it is mounted alone and was replaced outside/);
  });
});
