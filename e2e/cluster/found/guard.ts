/**
 * Removes what a test run created on an external cluster, however the run ends. Usage: `guard.ts RUN
 * NAMESPACE`, with the run's KUBECONFIG.
 */
import { findCluster } from '../../../operator/kube/kube-config.ts';
import { Rest } from '../../api/rest.ts';
import type { GuardMessage } from '../guarding.ts';
import { removeTraces } from './traces.ts';

const [id = '', namespace = ''] = process.argv.slice(2);
const ownerGone = new Promise<void>((resolve) => {
  process.once('disconnect', resolve);
});
// Ctrl-C is meant for the test process.
for (const signal of ['SIGINT', 'SIGTERM', 'SIGHUP'] as const) process.on(signal, () => {});

if (process.connected) {
  const admin = new Rest((await findCluster(process.env)).credentials);
  if (process.connected) process.send?.('yours' satisfies GuardMessage);
  await ownerGone;
  await removeTraces(admin, { id, namespace });
  await admin.close();
}
