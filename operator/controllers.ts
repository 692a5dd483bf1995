import { type CdnName, cdnName } from '../common/ids.ts';
import { GROUPS } from './kube/kinds.ts';
import type { LeaderElection } from './kube/leader-election.ts';
import { CdnController } from './reconcile/cdn-controller.ts';
import { Controller, type ControllerOptions } from './reconcile/controller.ts';
import { GroupController } from './reconcile/group/group-controller.ts';
import { cdnKey, type OperatorContext, queueStatusUpdate } from './reconcile/operator-context.ts';
import { StatusController } from './reconcile/status/status-controller.ts';
import { WorkQueue } from './reconcile/work-queue.ts';
import type { OperatorMetrics } from './serve/metrics.ts';

const RECONCILE_TIMEOUT_MS = 60_000;

/** The monitors of a group report one after another, so a status update waits this long for more reports. */
const REPORT_BATCH_MS = 500;

export type Queues = Pick<OperatorContext, 'cdnQueue' | 'cdnObjectsQueue' | 'groupQueue' | 'statusQueue'>;

type Work = Omit<ControllerOptions, 'timeoutMs' | 'observer'>;

/** The controllers that run only in the leader. */
export class Controllers {
  readonly cdns: CdnController;
  readonly context: OperatorContext;
  readonly #controllers: readonly Controller[];

  constructor(
    partial: Omit<OperatorContext, keyof Queues>,
    metrics: OperatorMetrics,
    election: LeaderElection,
  ) {
    const queueOf = (controller: string): WorkQueue => {
      const queue = new WorkQueue({
        observer: metrics.queueObserver(controller),
        retryFirstMs: 100,
        retryMaxMs: 30_000,
      });
      metrics.showQueue(controller, queue);
      return queue;
    };
    this.context = {
      ...partial,
      cdnQueue: queueOf('cdn'),
      cdnObjectsQueue: queueOf('cdn-objects'),
      groupQueue: queueOf('group'),
      statusQueue: queueOf('status'),
    };
    const { cdnQueue, cdnObjectsQueue, groupQueue, statusQueue, log, settings } = this.context;
    const cdns = new CdnController(this.context);
    const groups = new GroupController(this.context, cdns);
    const statuses = new StatusController(this.context, cdns, groups);
    const started = (work: Work): Controller => {
      const controller = new Controller({
        ...work,
        reconcile: async (key, signal) => {
          if (!election.isLeader) throw new Error('lost the leadership: nothing is written');
          return work.reconcile(key, signal);
        },
        timeoutMs: RECONCILE_TIMEOUT_MS,
        observer: metrics.controllerObserver(work.name, work.workers),
      });
      controller.start();
      return controller;
    };
    const ofCdn = { logOf: (key: string) => log.about('CDN', cdnKey(settings.namespace, cdnName(key))) };
    const ofGroup = { logOf: (key: string) => log.about(GROUPS.kind, key) };
    this.cdns = cdns;
    this.#controllers = [
      started({
        ...ofCdn,
        name: 'cdn',
        queue: cdnQueue,
        workers: 1,
        reconcile: (key) => cdns.reconcile(key),
      }),
      started({
        ...ofCdn,
        name: 'cdn-objects',
        queue: cdnObjectsQueue,
        workers: 2,
        reconcile: (key, signal) => cdns.keepObjects(key, signal),
      }),
      started({
        ...ofGroup,
        name: 'group',
        queue: groupQueue,
        workers: 4,
        reconcile: (key, signal) => groups.reconcile(key, signal),
      }),
      started({
        ...ofGroup,
        name: 'status',
        queue: statusQueue,
        workers: 2,
        reconcile: (key, signal) => statuses.reconcile(key, signal),
      }),
    ];
  }

  enqueue(groupKey: string, cdn: CdnName): void {
    this.cdns.enqueue(cdn);
    this.context.groupQueue.add(groupKey);
  }

  /** A monitor has reported something new. That may change the plan and the status, but no objects. */
  onReport(groupKey: string, cdn: CdnName): void {
    this.cdns.enqueue(cdn);
    queueStatusUpdate(this.context, groupKey, REPORT_BATCH_MS);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#controllers.map((controller) => controller.stop()));
    await this.cdns.stop();
  }
}
