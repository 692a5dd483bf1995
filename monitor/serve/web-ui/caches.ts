import { cacheName, type DeliveryServiceId } from '../../../common/ids.ts';
import type { NetworkInterface } from '../../../common/snapshot/monitoring.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import {
  type CacheDetail,
  type CacheHistory,
  type CacheIndexDocument,
  type CacheRow,
  type CacheTableDocument,
  cacheTableFields,
  type PollerSource,
} from '../../api/cache-routes.ts';
import type { Limit, MonitorVerdict, Since } from '../../api/shared-schemas.ts';
import { type CacheValues, isAnswered } from '../../fleet/values/cache-values.ts';
import type { PollerDetails } from '../../fleet/values/details-format.ts';
import { limitKbpsOf } from '../../fleet/values/traffic-limit.ts';
import { isPolledLocally } from '../../health/cache-state.ts';
import { type Cause, HEALTHY } from '../../health/cause.ts';
import { explain } from '../../health/explain.ts';
import type { PollerState } from '../../health/local-polls.ts';
import { shortError } from '../../health/parse-status-text.ts';
import { wholeMs } from '../../health/parsed-poll.ts';
import { statusText } from '../../health/status-text.ts';
import { interfaceVitals } from '../../health/vitals.ts';
import type { CdnHistory } from '../../history/cdn-history.ts';
import { type CacheView, judgedBy, upFromOf } from '../../peers/cache-view.ts';
import type { PeerState } from '../../peers/peer-states.ts';
import type { RecentPolls } from '../../stats/recent-polls.ts';
import { cacheFilter, tableState } from '../cache-filter.ts';
import {
  currentVitals,
  interfaceStatus,
  localCause,
  localStatusText,
  soleInterfaceKbps,
} from '../cache-statuses.ts';
import type { ShownValues } from '../cache-values.ts';
import { withShortError } from '../failed-polls.ts';
import { type ResponseBody, responseBody } from '../http/cached-response.ts';
import { arrayParts, coalesced } from '../http/pieces.ts';
import { json, type Reply, textError } from '../http/reply.ts';
import type { Query } from '../http/url.ts';
import { type Marks, type MarksOf, roundedShare } from '../protection-marks.ts';

export interface CacheTableSource {
  readonly caches: readonly CacheView[];
  /** Returns the verdict that routers get. */
  readonly isAvailable: (state: CacheView) => boolean;
  /** Returns the time since which routers get this verdict or it is kept, or null if there is no verdict yet. */
  readonly sinceOf: (state: CacheView) => Since | null;
  /** Returns true if monitors or groups disagree about the cache. Default: false. */
  readonly isDisputed?: (state: CacheView) => boolean;
  readonly marksOf: MarksOf;
  readonly valuesOf: (state: CacheView) => ShownValues;
  /** Returns the IP family over which routers get an available cache as down, if it is polled. */
  readonly downFamilyOf?: (state: CacheView) => Family | null;
  /** Returns true if the verdict is only the last known state, or routers do not get it. */
  readonly isUnconfirmed?: (state: CacheView) => boolean;
  /** Returns the start of an available cache's trouble, except that of a lost IP family. */
  readonly troubleSinceOf?: (state: CacheView, isUnconfirmed: boolean) => Since | null;
  /** Returns the cause that routers get if a peer takes the cache down, and otherwise null. */
  readonly peerCauseOf?: (state: CacheView) => Cause | null;
}

export interface CacheDetailSource extends CacheTableSource {
  readonly limitsOf?: (state: CacheView) => readonly Limit[];
  readonly peers?: readonly PeerState<string>[];
}

/** The result of asking the monitor that polls a cache. All members are null if no other monitor does. */
export type FromPoller = PollerSource & { readonly details: PollerDetails | null };

export const NOT_FORWARDED: FromPoller = { details: null, polledBy: null, pollerError: null };

/**
 * Writes `/api/caches`: a row per configured cache, sorted by name. Rows are arrays, and the cachegroup is an
 * index into a list, so 5,000 caches take half a megabyte and a browser parses them in milliseconds.
 */
export function cacheTable(source: CacheTableSource): string {
  const { caches, isDisputed } = source;
  const cachegroups = cachegroupIndexes(caches);
  return JSON.stringify({
    fields: cacheTableFields,
    cachegroups: [...cachegroups.keys()],
    rows: caches.map((state) => rowOf(state, source, cachegroups)),
    disputed: caches.filter((state) => isDisputed?.(state)).map(({ monitored }) => monitored.name),
  } satisfies CacheTableDocument);
}

const tableEnd = (ignored: readonly string[]): string =>
  ignored.length === 0 ? '}' : `,"ignoredParameters":${JSON.stringify(ignored)}}`;

/** Serves the shared result of `cacheTable`. A parameter that bypasses HTTP caches does not rebuild it. */
export async function wholeCacheTable(table: ResponseBody, ignored: readonly string[]): Promise<Reply> {
  if (ignored.length === 0) return json(table);
  const start = (await table.plain()).subarray(0, -1);
  return json(responseBody(Buffer.concat([start, Buffer.from(tableEnd(ignored))]), table.etag));
}

/**
 * Serves `/api/caches` with a query. The rows are those of the whole table, so `cachegroups` stays complete. The
 * response is streamed and never cached, because clients choose the queries.
 */
export function filteredCacheTable(
  query: Query,
  source: CacheTableSource,
  ignored: readonly string[] = [],
): Reply {
  const passes = cacheFilter(query, (state) => tableState(state, source.isAvailable(state)));
  if (typeof passes === 'string') return textError(400, passes);
  const disputed: string[] = [];
  const selected = function* (): Generator<CacheView> {
    for (const state of source.caches) {
      if (!passes(state)) continue;
      if (source.isDisputed?.(state)) disputed.push(state.monitored.name);
      yield state;
    }
  };
  function* parts(): Generator<string> {
    const cachegroups = cachegroupIndexes(source.caches);
    yield `{"fields":${JSON.stringify(cacheTableFields)},"cachegroups":${JSON.stringify([...cachegroups.keys()])},"rows":`;
    yield* arrayParts(selected(), (state) => rowOf(state, source, cachegroups));
    yield `,"disputed":${JSON.stringify(disputed)}${tableEnd(ignored)}`;
  }
  return json({ pieces: coalesced(parts()) });
}

function cachegroupIndexes(caches: readonly CacheView[]): ReadonlyMap<string, number> {
  const indexes = new Map<string, number>();
  for (const { monitored } of caches)
    indexes.getOrInsertComputed(monitored.server.cachegroup, () => indexes.size);
  return indexes;
}

function rowOf(state: CacheView, source: CacheTableSource, cachegroups: ReadonlyMap<string, number>) {
  const { monitored, verdict } = state;
  const values = source.valuesOf(state);
  const since = source.sinceOf(state);
  const marks = source.marksOf(state);
  const families = marks.kept?.verdict ?? verdict;
  const { errorShare, typicalErrorShare } = errorShares(state, marks);
  const downFamily = source.downFamilyOf?.(state) ?? null;
  const failure = downFamily && state.polls.failing[downFamily];
  const [cause, peerCause] = [localCause(state, marks), source.peerCauseOf?.(state) ?? null];
  const [isAvailable, isUnconfirmed] = [source.isAvailable(state), source.isUnconfirmed?.(state) ?? false];
  const familySince = failure && { timeMs: failure.timeMs, isLonger: failure.isLonger };
  const row: CacheRow = {
    name: monitored.name,
    cachegroup: cachegroups.get(monitored.server.cachegroup) ?? 0,
    type: monitored.server.type,
    status: monitored.server.status,
    state: tableState(state, isAvailable),
    own: verdict?.isAvailable ?? null,
    sinceMs: since?.timeMs ?? null,
    isLonger: since?.isLonger ?? false,
    ipv4: monitored.hasIpv4 ? (families?.ipv4Available ?? false) : null,
    ipv6: monitored.hasIpv6 ? (families?.ipv6Available ?? false) : null,
    loadAverage: values.loadAverage,
    kbps: values.kbps,
    capacityKbps: values.capacityKbps,
    connections: values.connections,
    healthMs: values.healthMs,
    lastPollMs: state.lastPollMs,
    reason: statusText({ cause }),
    upFrom: upFromOf(state),
    keptBy: marks.kept?.pool.scope ?? null,
    heldFor: marks.hold?.reason ?? null,
    errorShare,
    typicalErrorShare,
    downFamily,
    isUnconfirmed,
    peerReason: peerCause && statusText({ cause: peerCause }),
    familyFailure: failure && withShortError(failure),
    limitKbps: limitKbpsOf(monitored, values),
    cause: cause === HEALTHY ? null : explain(cause),
    peerCause: peerCause && explain(peerCause),
    troubleSince: isAvailable ? (source.troubleSinceOf?.(state, isUnconfirmed) ?? familySince) : null,
    responseMs: ((values.isAnswered ?? isAnswered(values)) && values.healthMs) || null,
  };
  return cacheTableFields.map((field) => row[field]);
}

/** Only outliers and ejected caches have a typical share. */
const errorShares = ({ errorShare }: CacheView, { outlier }: Marks) => ({
  errorShare: outlier === null ? errorShare && roundedShare(errorShare) : roundedShare(outlier.share),
  typicalErrorShare: outlier && roundedShare(outlier.typicalShare),
});

/**
 * Writes `/api/cache-index` for the search: FQDN, addresses and delivery services of each cache. It changes
 * only with the snapshot. `services` is an index into `serviceLists`, because many caches share one list.
 */
export function* cacheIndexParts(caches: readonly CacheView[]): Generator<string> {
  const lists = new Map<readonly DeliveryServiceId[], number>();
  yield '{"caches":';
  yield* arrayParts(caches, ({ monitored: { name, server, deliveryServices } }) => {
    const services = lists.getOrInsertComputed(deliveryServices, () => lists.size);
    const addresses = server.interfaces.flatMap((each) => each.addresses.map(({ address }) => address));
    return { name, fqdn: server.fqdn, addresses, services } satisfies CacheIndexDocument['caches'][number];
  });
  yield ',"serviceLists":';
  yield* arrayParts(lists.keys(), (list) => list);
  yield '}';
}

/** Serves `/api/cache?name=NAME`: everything known about one cache. */
export function cacheDetail(query: Query, source: CacheDetailSource, from = NOT_FORWARDED): Reply {
  const name = query.get('name')?.[0];
  if (name === undefined) return textError(400, 'name the cache: /api/cache?name=NAME');
  const state = source.caches.find(({ monitored }) => monitored.name === name);
  if (state === undefined) return textError(404, `no cache is called "${name}"`);
  const { monitored, verdict } = state;
  const { server } = monitored;
  const values = source.valuesOf(state);
  const measured = from.details?.measured ?? measuredDetail(state, values, source.limitsOf?.(state) ?? []);
  const marks = source.marksOf(state);
  return json(
    JSON.stringify({
      name: monitored.name,
      fqdn: server.fqdn,
      port: server.port,
      cachegroup: server.cachegroup,
      profile: server.profile,
      type: server.type,
      status: server.status,
      deliveryServices: monitored.deliveryServices,
      // The combined verdict, as routers get it. `own` is this monitor's verdict.
      isAvailable: source.isAvailable(state) || (verdict === null ? null : false),
      since: source.sinceOf(state),
      own:
        verdict === null
          ? null
          : {
              isAvailable: verdict.isAvailable,
              ipv4Available: verdict.ipv4Available,
              ipv6Available: verdict.ipv6Available,
              reason: localStatusText(state),
              cause: explain(localCause(state)),
              poller: judgedBy(state),
              timeMs: state.lastPollMs,
              // The monitor that reported the verdict, or null if it comes from a local poll or the config.
              from: state.source?.kind === 'received' ? state.source.from : null,
              receivedMs: state.source?.kind === 'received' ? state.source.receivedMs : null,
            },
      isPolledHere: isPolledLocally(state),
      hasIpv4: monitored.hasIpv4,
      hasIpv6: monitored.hasIpv6,
      ...measured,
      health: withShortError(measured.health),
      stat: withShortError(measured.stat),
      capacityKbps: measured.capacityKbps || values.capacityKbps,
      polledBy: from.polledBy,
      pollerError: from.pollerError,
      pollerVerdicts: from.details?.verdicts ?? [],
      thresholds: [...monitored.computedThresholds, ...monitored.rawThresholds],
      peers: peerVerdicts(source.peers ?? [], state),
      protection: monitored.protection ?? null,
      keptBy: marks.kept?.pool.scope ?? null,
      hold: marks.hold,
      ...errorShares(state, marks),
    } satisfies CacheDetail),
  );
}

/** Returns the members of `/api/cache` that come from polls. */
export const measuredDetail = (
  state: CacheView,
  values: CacheValues,
  limits: readonly Limit[],
): PollerDetails['measured'] => ({
  loadAverage: values.loadAverage,
  kbps: values.kbps,
  capacityKbps: values.capacityKbps,
  connections: values.connections,
  health: pollerDetail(state.polls.health),
  stat: pollerDetail(state.polls.stat),
  familyFailures: state.polls.failing,
  limits,
  interfaces: state.monitored.server.interfaces.map((each) => interfaceDetail(each, state, values)),
});

/** Serves `/api/cache-history?cache=NAME`: the latest health polls and the trend of a cache, oldest first. */
export function cacheHistory(
  query: Query,
  recent: RecentPolls,
  history?: CdnHistory,
  { details, ...poller } = NOT_FORWARDED,
): Reply {
  const name = query.get('cache')?.[0];
  if (name === undefined) return textError(400, 'name the cache: /api/cache-history?cache=NAME');
  const past = history?.ofCache(name, Date.now());
  const polls = details?.polls ?? recent.of(cacheName(name));
  return json(JSON.stringify({ cache: name, polls, ...poller, ...past } satisfies Partial<CacheHistory>));
}

/** Lists the peers that have a verdict on the cache, and those that do not answer. */
export const peerVerdicts = (
  peers: readonly PeerState<string>[],
  { monitored }: CacheView,
): MonitorVerdict[] =>
  peers.flatMap(({ name, answer, error }) => {
    const opinion = answer.caches.get(monitored.name);
    if (opinion === undefined && error === null) return [];
    return {
      name,
      isAvailable: opinion?.isAvailable ?? null,
      ipv4Available: opinion?.ipv4Available ?? null,
      ipv6Available: opinion?.ipv6Available ?? null,
      reason: error ?? statusText(opinion),
      cause: error === null ? explain(opinion?.cause) : { summary: shortError(error) },
    };
  });

const pollerDetail = ({ last, spanMs, goodDurationMs, serviceMs, goodPolls }: PollerState) => ({
  lastMs: last?.endMs ?? null,
  error: last?.error ?? null,
  spanMs: Math.round(spanMs),
  goodDurationMs: Math.round(wholeMs(goodDurationMs, serviceMs)),
  ...(serviceMs !== undefined && { serviceMs: Math.round(serviceMs) }),
  goodPolls,
});

function interfaceDetail(networkInterface: NetworkInterface, state: CacheView, values: CacheValues) {
  const { name, monitor, maxBandwidth, addresses } = networkInterface;
  const { vitals } = state.polls.health;
  const speedKbps = vitals === null ? 0 : (interfaceVitals(vitals, name)?.maxKbps ?? 0);
  const { status, available, bandwidth_kbps } = interfaceStatus(networkInterface, state, values);
  return {
    name,
    isMonitored: monitor,
    status,
    isAvailable: available,
    kbps: currentVitals(state) === null ? soleInterfaceKbps(networkInterface, state, values) : bandwidth_kbps,
    speedKbps: speedKbps > 0 ? speedKbps : null,
    maxBandwidthKbps: maxBandwidth,
    addresses: addresses.map(({ address, serviceAddress }) => ({ address, isService: serviceAddress })),
  };
}
