import fs from 'node:fs';
import http from 'node:http';
import type { AddressInfo } from 'node:net';
import os from 'node:os';
import path from 'node:path';
import { closeServer } from '../../sim/listening.ts';
import { SimulatedTrafficOps } from '../../sim/traffic-ops.ts';
import { buildWorld } from '../../sim/world.ts';
import { ControlPlane } from '../api/control-plane.ts';
import { SimulatedKubelets } from '../api/simulated-kubelets.ts';
import { SimulatedMembers } from '../api/simulated-members.ts';
import { runCommands, type Shell } from '../documents/shell.ts';
import { programSets } from '../tools/programs.ts';
import { findTools, type Tools, whyMissing } from '../tools/tools.ts';
import { ReleaseOperators } from './release-operators.ts';
import { ReleasePods } from './release-pods.ts';

const needed = [...programSets.api, ...programSets.chart];
const root = path.join(import.meta.dirname, '../..');
/**
 * The parts of the project that commands need. Commands run in a separate folder, so that they leave no files
 * in the project.
 */
const linked = 'helm monitor common node_modules package.json package-lock.json scripts'.split(' ');

/** The reason why the commands in the docs cannot be tested here, or null. */
export const whyNoDocumentGround = (): string | null => whyMissing(needed);

/** The same snapshot as this monitor serves it and as the Go monitor serves it: the bytes differ. */
const readJson = (file: string) =>
  JSON.parse(fs.readFileSync(path.join(root, 'e2e/conformance', file, 'publish_CrConfig.json'), 'utf8'));
const ourCrConfig: unknown = readJson('differences/api-routes').expected.json;
const theirCrConfig: unknown = readJson('scenarios/api-routes/expected').json;

/** A server that gives routers the answers of a monitor. */
async function startMonitor(crConfig: unknown): Promise<{ server: http.Server; url: string }> {
  const answers: Readonly<Record<string, unknown>> = {
    '/publish/CrStates': { caches: { a: { isAvailable: true } }, deliveryServices: {} },
    '/publish/CrConfig': crConfig,
  };
  const server = http.createServer(({ url = '' }, response) =>
    response.end(JSON.stringify(answers[url.replace(/\?.*/, '')] ?? '')),
  );
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  return { server, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}` };
}

/** Names in the documents, and the names here that replace them. */
export type Names = readonly (readonly [written: string, here: string])[];

export const withNames = (text: string, names: Names): string =>
  names.reduce((all, [written, here]) => all.replaceAll(written, here), text);

/** Copies `crds/` into a folder, and edits the samples as their reader would. */
export function copyManifests(folder: string, names: Names): void {
  fs.cpSync(path.join(root, 'crds'), path.join(folder, 'crds'), { recursive: true });
  for (const file of fs.globSync(path.join(folder, 'crds/samples/*')))
    fs.writeFileSync(file, withNames(fs.readFileSync(file, 'utf8'), names));
}

/**
 * The environment of a person who follows the documents: a cluster, but without nodes, a Traffic Ops, and two
 * monitors.
 */
export class DocumentGround {
  readonly plane: ControlPlane;
  readonly shell: Shell;
  readonly #monitorUrl: string;
  readonly #names: Names;
  readonly #pods: ReleasePods[] = [];
  readonly #closing: (() => Promise<unknown>)[];

  private constructor(
    plane: ControlPlane,
    shell: Shell,
    monitorUrl: string,
    names: Names,
    closing: (() => Promise<unknown>)[],
  ) {
    this.plane = plane;
    this.shell = shell;
    this.#monitorUrl = monitorUrl;
    this.#names = names;
    this.#closing = closing;
  }

  static async open(): Promise<DocumentGround> {
    const { tools, missing } = findTools(needed);
    if (tools === null) throw new Error(missing);
    const plane = await ControlPlane.start();
    const world = buildWorld({
      cdn: 'my-cdn',
      cachePort: 1,
      cachegroups: 6,
      edges: 6,
      intervals: { trafficOps: 500 },
    });
    const trafficOps = await SimulatedTrafficOps.start(world);
    const [ours, theirs] = [await startMonitor(ourCrConfig), await startMonitor(theirCrConfig)];
    const places = world.cachegroups.map(({ cachegroup }) => cachegroup);
    const names: Names = [
      ['https://traffic-ops.example.net', trafficOps.url],
      ["'the password'", trafficOps.password],
      ['=USER', `=${trafficOps.username}`],
      ['=PASSWORD', `=${trafficOps.password}`],
      ['NAME-OF-A-CACHEGROUP', places[0] ?? ''],
      ['cg-london', places[0] ?? ''],
      ['cg-denver', places[1] ?? ''],
      ['cg-frankfurt', places[4] ?? ''],
      ['cg-tokyo', places[2] ?? ''],
      ['http://NEW', ours.url],
      ['http://OLD', theirs.url],
    ];
    const shell = shellWith(tools, plane.kubeconfigFile('admin'));
    copyManifests(shell.folder, names);
    return new DocumentGround(plane, shell, ours.url, names, [
      () => trafficOps.close(),
      () => Promise.all([ours.server, theirs.server].map(closeServer)),
      () => plane.stop(),
      async () => fs.rmSync(shell.folder, { recursive: true, force: true }),
    ]);
  }

  /** Replaces names in the text of a document by the names here. */
  here(text: string): string {
    return withNames(text, this.#names);
  }

  /** Runs a block of commands; only names are replaced. @returns its output */
  run(commands: string): Promise<string> {
    return runCommands(this.here(commands), this.shell).catch((error: Error) => {
      const lastLogs = this.#pods.map(({ logs }) => [...logs.values()].at(-1) ?? '');
      error.message += `\nThe last log of a hook:\n${lastLogs.join('')}`;
      throw error;
    });
  }

  /** Replaces the nodes of a namespace: runs its Jobs and operators, and simulates its monitors. */
  attend(namespace: string): ReleasePods {
    const pods = new ReleasePods(this.plane, namespace);
    pods.replaced.set('ROUTER_URL', `${this.#monitorUrl}/publish/CrStates`);
    pods.start();
    this.#pods.push(pods);
    const members = new SimulatedMembers(this.plane.admin, namespace);
    members.start();
    const operators = new ReleaseOperators(this.plane, namespace, pods);
    operators.follow();
    const kubelets = new SimulatedKubelets(this.plane, namespace);
    this.#closing.unshift(
      () => kubelets.stop(),
      () => operators.close(),
      () => members.stop(),
      () => pods.stop(),
    );
    return pods;
  }

  async close(): Promise<void> {
    for (const close of this.#closing) await close();
  }
}

/** A shell in a folder that looks like a clone of this project. */
export function shellWith(tools: Tools<'helm' | 'kubectl'>, kubeconfig: string): Shell {
  const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-documents-'));
  for (const name of linked) fs.symlinkSync(path.join(root, name), path.join(folder, name));
  const bin = path.join(folder, 'bin');
  fs.mkdirSync(bin);
  const programs = { helm: tools.helm, kubectl: tools.kubectl, node: process.execPath };
  for (const [name, file] of Object.entries(programs)) fs.symlinkSync(file, path.join(bin, name));
  return {
    folder,
    environment: {
      PATH: `${bin}:${process.env['PATH']}`,
      HOME: folder,
      KUBECONFIG: kubeconfig,
      NODE_COMPILE_CACHE: process.env['NODE_COMPILE_CACHE'] ?? path.join(folder, 'compiled'),
    },
  };
}
