import fs from 'node:fs';
import os from 'node:os';
import path from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { messageOf } from '../../../../common/log.ts';
import { type Filling, fillIn } from '../../../documents/placeholders.ts';
import { commandsOf } from '../../../documents/runners.ts';
import { runCommands, type Shell } from '../../../documents/shell.ts';
import { programSets } from '../../../tools/programs.ts';
import { findTools } from '../../../tools/tools.ts';
import type { LocalCluster } from '../local-cluster.ts';

const retryIntervalMs = 500;

/** Real values for the placeholders in the docs. */
export interface Placeholders {
  /** Names in the examples. */
  readonly names: readonly (readonly [written: string, here: string])[];
  readonly filling: Filling;
  /** Hosts without a DNS entry, in curl's format: HOST:PORT:ADDRESS */
  readonly hosts?: readonly string[];
}

/** An administrator's shell with kubectl and helm, set to the namespace of a release. */
export class AdminShell {
  readonly shell: Shell;
  readonly #placeholders: Placeholders;

  private constructor(shell: Shell, placeholders: Placeholders) {
    this.shell = shell;
    this.#placeholders = placeholders;
  }

  /** Opens the shell and sets its namespace with the command from the docs. */
  static async open(cluster: LocalCluster, placeholders: Placeholders): Promise<AdminShell> {
    const { tools, missing } = findTools(programSets.clients);
    if (tools === null) throw new Error(missing);
    const folder = fs.mkdtempSync(path.join(os.tmpdir(), 'tmo-desk-'));
    const kubeconfig = path.join(folder, 'kubeconfig');
    const text = await cluster.kubectl('config', 'view', '--raw', '--minify', '--flatten');
    fs.writeFileSync(kubeconfig, text, { mode: 0o600 });
    for (const [name, file] of Object.entries(tools)) fs.symlinkSync(file, path.join(folder, name));
    // curl must fail if the answer has an error status.
    const curl = ['fail', ...(placeholders.hosts ?? []).map((host) => `resolve = ${host}`)];
    fs.writeFileSync(path.join(folder, '.curlrc'), `${curl.join('\n')}\n`);
    const adminShell = new AdminShell(
      { folder, environment: environmentOf(folder, kubeconfig) },
      placeholders,
    );
    const advice = commandsOf('e2e/cluster/faults.itest.ts').find(({ text }) => text.includes('set-context'));
    if (advice === undefined) throw new Error('no document says how to set the namespace of the context');
    await runCommands(adminShell.resolve(advice.text), adminShell.shell);
    return adminShell;
  }

  /** Returns the command with real values filled in. */
  resolve(command: string): string {
    const { names, filling } = this.#placeholders;
    return fillIn(
      names.reduce((text, [written, here]) => text.replaceAll(written, here), command),
      filling,
    );
  }

  /**
   * Runs a command until it succeeds and prints something, for at most `timeoutMs`.
   * @returns the problem, or null on success
   */
  async attempt(command: string, timeoutMs = 0): Promise<string | null> {
    const endMs = performance.now() + timeoutMs;
    for (;;) {
      const problem = await this.#run(command);
      if (problem === null) return null;
      if (performance.now() >= endMs) return `${command}: ${problem}`;
      await sleep(retryIntervalMs);
    }
  }

  async #run(command: string): Promise<string | null> {
    try {
      const printed = await runCommands(this.resolve(command), this.shell);
      return printed.trim() === '' || /^items: \[\]$/m.test(printed) ? 'finds nothing' : null;
    } catch (error) {
      return messageOf(error);
    }
  }

  close(): void {
    fs.rmSync(this.shell.folder, { recursive: true, force: true });
  }
}

/** Inherits the variables that credential plugins may need, but keeps caches and settings in `folder`. */
function environmentOf(folder: string, kubeconfig: string): Readonly<Record<string, string>> {
  const inherited = Object.entries(process.env).filter(
    (entry): entry is [string, string] => entry[1] !== undefined,
  );
  return {
    ...Object.fromEntries(inherited),
    PATH: `${folder}:${process.env['PATH']}`,
    KUBECONFIG: kubeconfig,
    CURL_HOME: folder,
    KUBECACHEDIR: path.join(folder, 'cache'),
    ...Object.fromEntries(
      ['CACHE', 'CONFIG', 'DATA'].map((kind) => [`HELM_${kind}_HOME`, path.join(folder, kind)]),
    ),
  };
}
