import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import path from 'node:path';

export const clusterLock = 'cluster';

export type OwnerMessage = 'keep';
export type GuardMessage = 'yours';

/** The owner's handle on the process of `guard.ts`, which cleans up after it. */
export class ClusterGuard {
  readonly #guard: ChildProcess;

  private constructor(guard: ChildProcess) {
    this.#guard = guard;
  }

  /** Starts the guard and waits until no other process on this host has a cluster. */
  static async begin(): Promise<ClusterGuard> {
    const guard = spawn(process.execPath, [path.join(import.meta.dirname, 'guard.ts')], {
      // Shared output makes a caller that reads it wait for the cleanup too.
      stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
      detached: true,
    });
    const [answer] = (await Promise.race([once(guard, 'message'), once(guard, 'exit')])) as [unknown];
    if (answer !== ('yours' satisfies GuardMessage))
      throw new Error('the cluster guard exited; see its output above');
    // The guard must not keep this program alive.
    guard.unref();
    guard.channel?.unref();
    return new ClusterGuard(guard);
  }

  /** Keeps the cluster without an owner. */
  async keep(): Promise<void> {
    this.#guard.send('keep' satisfies OwnerMessage);
    await this.#end();
  }

  /** Stops and removes the cluster. Throws if something is left; the details are on stderr. */
  async cleanUp(): Promise<void> {
    await this.#end();
    if (this.#guard.exitCode !== 0)
      throw new Error('the guard could not remove the whole cluster; see its output above');
  }

  async #end(): Promise<void> {
    if (this.#guard.exitCode !== null) return;
    this.#guard.ref();
    const ended = once(this.#guard, 'exit');
    this.#guard.disconnect();
    await ended;
  }
}
