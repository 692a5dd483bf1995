/** Runs one API server for many jobs, and only while they run. Even an idle one takes a sixth of a slow core. */
import type { SharedControlPlane } from '../e2e/api/shared-control-plane.ts';
import type { Job } from './jobs.ts';
import { isInterrupted } from './run-program.ts';

/** Its modules take seconds to load, and most runs do not need them. */
async function startApiServer(): Promise<SharedControlPlane> {
  const { startSharedControlPlane } = await import('../e2e/api/shared-control-plane.ts');
  return startSharedControlPlane();
}

/**
 * Returns the same jobs. The server starts with the first of `users`, and stops after the last. In a second run, a job
 * starts its own server.
 */
export function withSharedServer(
  jobs: readonly Job[],
  users: readonly Job[],
  start = startApiServer,
): readonly Job[] {
  const unfinished = new Set(users);
  let starting: Promise<SharedControlPlane> | undefined;
  return jobs.map((job) => ({
    ...job,
    async run(options, onResult) {
      if (!unfinished.has(job)) return job.run(options, onResult);
      if (!isInterrupted()) starting ??= start();
      const server = await starting;
      try {
        const environment = { ...options.environment, ...server?.environment };
        return await job.run({ ...options, environment }, onResult);
      } finally {
        unfinished.delete(job);
        if (unfinished.size === 0) await server?.stop();
      }
    },
  }));
}
