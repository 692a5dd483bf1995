import type { Work } from '../../../common/work.ts';
import type { CacheState } from '../../health/cache-state.ts';
import type { Route } from '../http/app.ts';
import { PreparedBody } from '../http/prepared-body.ts';
import { json } from '../http/reply.ts';
import { answerSlicer } from '../http/stream-pieces.ts';
import { bytesOf } from '../http/text-pieces.ts';
import type { Served } from '../served.ts';
import { cacheDetail, cacheHistory } from './cache-detail.ts';
import { type CacheTableSource, cacheTableParts } from './cache-table.ts';
import { overviewInSteps } from './overview.ts';
import { serviceTableParts } from './service-table.ts';

/** The tables are made at most once a second, however many pages are open. */
const SETTLE_MS = 1000;

/** Values that the routes of the Go monitor and those of the page share, so that both show the same. */
export interface SharedFigures {
  readonly isAvailable: (state: CacheState) => boolean;
  readonly capacityOf: (state: CacheState) => number;
  readonly bandwidthKbps: () => string | Work<string>;
  readonly capacityKbps: () => string | Work<string>;
}

function* numberOf(figure: string | Work<string>): Work<number> {
  return Number(typeof figure === 'string' ? figure : yield* figure);
}

/** Routes for the page, in addition to those of the Go monitor; docs/page.md. Other programs may use them. */
export function pageRoutes(served: Served, figures: SharedFigures): readonly Route[] {
  const { identity, states, combined, statistics } = served;
  const { isAvailable, capacityOf: capacityKbps } = figures;
  const boot = `p${identity.startedMs.toString(36)}`;
  const ofStates = (parts: () => Iterable<string>): (() => ReturnType<PreparedBody['current']>) => {
    const urgent = (): number => states.verdictRevision + combined.revision + served.events.revision;
    const body = new PreparedBody({
      urgent,
      revision: () => states.revision,
      build: () => bytesOf(parts()),
      settleMs: () => SETTLE_MS,
      boot,
    });
    return () => body.current(performance.now());
  };
  const kbpsElsewhere = ({ subject }: CacheState): number | null => {
    const { isReporting, outBytesPerSecond } = statistics.traffic.of(subject.name);
    return isReporting ? outBytesPerSecond / 125 : null;
  };
  const tableSource = (): CacheTableSource => ({
    caches: states.configured,
    isAvailable,
    sinceOf: ({ subject }) => combined.get(subject.name)?.since ?? null,
    capacityKbps,
    kbpsElsewhere,
  });
  const caches = ofStates(() => cacheTableParts(tableSource()));
  const services = ofStates(() =>
    serviceTableParts({
      ids: combined.deliveryServices.sorted,
      caches: states.sorted,
      isCacheAvailable: isAvailable,
      isAvailable: (id) => combined.deliveryServices.isAvailable(id),
      statistics: (id) => (served.settings().monitor.statPolling ? statistics.services.get(id) : undefined),
    }),
  );
  function* tell(): Work<string> {
    const bandwidthKbps = yield* numberOf(figures.bandwidthKbps());
    const totalKbps = yield* numberOf(figures.capacityKbps());
    return yield* overviewInSteps({
      identity,
      monitor: served.monitorName(),
      settings: served.settings(),
      snapshot: served.snapshot(),
      trafficOps: served.trafficOps(),
      closedBecause: served.closedBecause(),
      quorumProblem: served.peering.quorumProblem(),
      healthIntervalMs: served.healthIntervalMs(),
      caches: states.sorted,
      isAvailable,
      bandwidthKbps,
      capacityKbps: totalKbps,
      nowMs: Date.now(),
    });
  }
  const open = (path: string, answer: Route['answer']): Route => ({ path, answer, isUngated: true });
  return [
    open('/api/overview', async () => json(await answerSlicer.run(tell()))),
    open('/api/caches', () => json(caches())),
    open('/api/cache', ({ query }) => cacheDetail(query, tableSource())),
    open('/api/cache-history', ({ query }) => cacheHistory(query, served.recent)),
    open('/api/delivery-services', () => json(services())),
  ];
}
