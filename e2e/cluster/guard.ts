/**
 * Cleans up the cluster when its owning process exits, unless the owner asked to keep it. The IPC channel
 * closes on any kind of exit, including SIGKILL. The guard also holds the host-wide cluster lock.
 */
import { withLock } from '../tools/tool-cache.ts';
import { cleanUp } from './clean-up.ts';
import { clusterLock, type GuardMessage, type OwnerMessage } from './guarding.ts';

let kept = false;
const ownerGone = new Promise<void>((resolve) => {
  process.once('disconnect', resolve);
});
process.on('message', (message: OwnerMessage) => {
  if (message === 'keep') kept = true;
});
// Ctrl-C is meant for the owner.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => {});

function send(message: GuardMessage): void {
  // The owner may have ended already.
  if (process.connected) process.send?.(message);
}

await withLock(
  clusterLock,
  () => console.log('waiting for another process that owns a cluster'),
  async () => {
    if (!process.connected) return;
    send('yours');
    await ownerGone;
    if (!kept) await cleanUp();
  },
);
