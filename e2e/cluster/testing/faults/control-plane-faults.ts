import { setTimeout as sleep } from 'node:timers/promises';
import { type Fault, noFailures } from './fault.ts';

export const controlPlaneFaults: readonly Fault[] = [
  {
    name: 'operator down',
    about: 'its Deployment is scaled to 0 for 15 s (full: 3 min), then back to 2',
    async run(stage, length) {
      await stage.scaleOperator(0);
      try {
        // No monitor timer that depends on the operator is longer than a minute.
        await stage.keepFault(length === 'full' ? 180_000 : 15_000);
      } finally {
        await stage.scaleOperator(2);
      }
      return noFailures;
    },
  },
  {
    name: 'API server down',
    about: 'it is stopped for 20 s (full: 80 s)',
    async run(stage, length) {
      const cluster = stage.fixture.cluster.local;
      await cluster.stopApiServer();
      try {
        await stage.keepFault(length === 'full' ? 80_000 : 20_000);
      } finally {
        await cluster.startApiServer();
        stage.apiServerIsBack();
      }
      return noFailures;
    },
  },
  {
    name: 'etcd restarted',
    about: 'the API server refuses every write for a moment',
    async run(stage) {
      const cluster = stage.fixture.cluster.local;
      await cluster.restartEtcd();
      await sleep(5000);
      return noFailures;
    },
  },
  {
    name: 'DNS down',
    about: 'the DNS of the cluster is stopped for 10 s (full: 30 s)',
    async run(stage, length) {
      const cluster = stage.fixture.cluster.local;
      await cluster.stopDns();
      try {
        await stage.keepFault(length === 'full' ? 30_000 : 10_000);
      } finally {
        cluster.startDns();
      }
      return noFailures;
    },
  },
];
