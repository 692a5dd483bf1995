import type { Log } from '../../common/log.ts';
import { monotonicNow } from '../../common/time.ts';
import { HISTORY_ROUTE } from '../api/paths.ts';
import { HistoryKeeper, type KeeperOptions } from '../history/recording/keeper.ts';
import { HistoryRecorder, type RecorderSource, TICK_MS } from '../history/recording/recorder.ts';
import { shownValues } from './cache-values.ts';
import { failedPolls } from './failed-polls.ts';
import type { Route } from './http/app.ts';
import { textError } from './http/reply.ts';
import { refusalOf } from './refusal.ts';
import type { Served } from './served.ts';
import { fullCachegroupsOf, usageOf } from './usage.ts';

/** A slow disk delays the end of the process by at most this long. */
const MAX_STOP_MS = 5000;

export interface HistoryServiceOptions extends Pick<KeeperOptions, 'links' | 'isShortOfCpu'> {
  readonly served: Served;
  readonly log: Log;
  readonly onFault: (error: unknown) => void;
}

/** Runs the recorder and the keeper of the history, and serves it to other monitors. */
export class HistoryService {
  readonly #keeper: HistoryKeeper;
  readonly #timer: NodeJS.Timeout;

  constructor({ served, log, links, isShortOfCpu, onFault }: HistoryServiceOptions) {
    this.#keeper = new HistoryKeeper({
      history: served.cdnHistory,
      caches: served.combined,
      cdn: () => served.snapshot()?.cdn ?? null,
      self: served.monitorName,
      backupFile: () => served.settings().monitor.tmConfigBackupFile,
      groups: () => served.groupsView(Date.now()).view,
      isTrafficOpsReachable: () => served.trafficOps().trafficOpsReachable,
      links,
      isShortOfCpu,
      onWrite: (problem) => served.disk.historyWritten(problem),
      log,
      now: Date.now,
    });
    const source: RecorderSource = {
      ...served,
      failedPolls: () => failedPolls(served.views.sorted),
      valuesOf: ({ state }) => shownValues(served, state),
      usage: () => usageOf(served),
      fullCachegroups: (usage) => fullCachegroupsOf(served, usage),
      refusalReason: () => refusalOf(served)?.reason ?? null,
      // Statistics bring the traffic of all caches with every stat interval.
      valuesIntervalMs: () =>
        served.settings().monitor.statPolling ? 0 : (served.groups?.values.othersIntervalMs ?? 0),
    };
    const recorder = new HistoryRecorder(source, log);
    const tick = async (): Promise<void> => {
      recorder.record(Date.now(), monotonicNow());
      await this.#keeper.tick(monotonicNow());
    };
    this.#timer = setInterval(() => void tick().catch(onFault), TICK_MS).unref();
  }

  get route(): Route {
    return {
      path: HISTORY_ROUTE,
      isUngated: true,
      answer: ({ query }) => {
        const after = query.get('after')?.[0] ?? '';
        if (!/^\d*$/.test(after)) return textError(400, '"after" must be a time in ms since 1970');
        const [, fromMs, toMs] = /^(\d+)-(\d+)$/.exec(query.get('missing')?.[0] ?? '') ?? [];
        const missing = fromMs === undefined ? null : ([Number(fromMs), Number(toMs)] as const);
        const body = { pieces: this.#keeper.lines(Number(after), missing) };
        return { status: 200, contentType: 'application/x-ndjson', body, isPaced: true };
      },
    };
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    const limit = new Promise((resolve) => setTimeout(resolve, MAX_STOP_MS).unref());
    await Promise.race([this.#keeper.stop(), limit]);
  }
}
