import { writeProblem } from '../../../common/files.ts';
import { requestProblem } from '../../../common/http/connections.ts';
import { type Log, messageOf } from '../../../common/log.ts';
import { isSiteUrl } from '../../../common/sites/site-names.ts';
import { Slicer, withPauses } from '../../../common/slicer.ts';
import { oneStep } from '../../../common/work.ts';
import { HISTORY_ROUTE } from '../../api/paths.ts';
import type { Links } from '../../fleet/links/links.ts';
import { isUnknownRoute, StatusError } from '../../fleet/links/monitor-client.ts';
import { monitorUrl } from '../../fleet/links/peer-targets.ts';
import type { GroupsView, GroupView } from '../../peers/groups-view.ts';
import { dateText } from '../causes/texts.ts';
import { type Caches, type CdnHistory, type HistoryData, OVERLAP_MS } from '../cdn-history.ts';
import { HistoryReader, historyLines, NoHistoryError } from '../history-format.ts';
import { type Period, WatchedTime } from '../watched-time.ts';
import { readHistoryFile, writeHistoryFile } from './history-file.ts';

/** The file is read when the monitor is ready, so that it takes no time from the start, or after this long. */
const LOAD_WAIT_MS = 30_000;

/** The file is written soon after a change, otherwise every five minutes, and at this average rate at most. */
const SAVE_MS = { afterChange: 5000, afterFailure: 30_000, always: 300_000 };
const SAVE_BYTES_PER_MS = 100;

/** The pauses between the rounds in which other monitors are asked, and the transfers in one round. */
const RETRY_MS = [6000, 10_000, 30_000, 120_000];
const MAX_TRANSFERS = 3;
const MAX_TRANSFER_MS = 600_000;

/** A transfer fails after this long without data. */
const MAX_SILENCE_MS = 15_000;

/** How far another monitor's clock may be ahead. */
const CLOCK_SLACK_MS = 60_000;

const NO_DATA: HistoryData = {
  watched: [],
  states: [],
  changes: [],
  cacheChanges: [],
  omitted: new Map(),
  points: [],
  weekPoints: [],
  hours: [],
  samples: [],
  periods: { full: [], unconfirmed: [] },
};

const revisionOf = ({ log, periods }: CdnHistory): number => log.revision + periods.full.revision;

export interface KeeperOptions {
  readonly history: CdnHistory;
  readonly caches: Caches;
  /** Returns the CDN, or null before the first snapshot. */
  readonly cdn: () => string | null;
  readonly self: () => string;
  /** Returns the path of the monitoring config's backup. The history is saved beside it. */
  readonly backupFile: () => string;
  readonly groups: () => Pick<GroupsView, 'groups' | 'failovers'>;
  readonly isTrafficOpsReachable: () => boolean;
  readonly links: Pick<Links, 'client' | 'missing'>;
  /** While this is true, no history is fetched, and a change is not saved early. */
  readonly isShortOfCpu: () => boolean;
  /** Called after each write, with its problem or null. */
  readonly onWrite?: (problem: string | null) => void;
  readonly log: Log;
  /** The time in ms since the epoch. */
  readonly now: () => number;
}

/** The time that this monitor has missed, and the state of the search for a monitor that has watched it. */
interface Gap {
  fromMs: number;
  round: number;
  /** On the monotonic clock. */
  nextMs: number;
}

/** Saves the history, and fills its gaps from the file and from other monitors. Nothing else waits for it. */
export class HistoryKeeper {
  readonly #options: KeeperOptions;
  readonly #slicer = new Slicer({ isSerial: true });
  readonly #stopped = new AbortController();
  #gap: Gap | null = { fromMs: 0, round: 0, nextMs: 0 };
  #firstTickMs: number | null = null;
  #loading: Promise<void> | null = null;
  #isLoaded = false;
  #asking: Promise<void> | null = null;
  #saving: Promise<void> | null = null;
  #saved = { atMs: Number.NEGATIVE_INFINITY, revision: -1, bytes: 0, problem: null as string | null };

  constructor(options: KeeperOptions) {
    this.#options = options;
  }

  /** Starts what is due at this monotonic time. Resolves when that is done. */
  async tick(nowMs: number): Promise<void> {
    const { history, cdn, isShortOfCpu, now } = this.#options;
    const { watched } = history;
    if (cdn() === null) return;
    this.#firstTickMs ??= nowMs;
    if (!watched.isWatching) {
      const fromMs = this.#gap?.fromMs ?? watched.lastMs;
      // A clock that was set back leaves no hint at what is missing.
      this.#gap = { fromMs: fromMs > now() ? 0 : fromMs, round: 0, nextMs: 0 };
    }
    const isOverdue = nowMs - this.#firstTickMs >= LOAD_WAIT_MS;
    if (this.#loading === null && (watched.isWatching || isOverdue)) {
      this.#loading = this.#load();
      await this.#loading;
    }
    const gap = this.#gap;
    // A disk that hangs must not keep the monitor from asking the others.
    if (watched.isWatching && (this.#isLoaded || isOverdue) && this.#asking === null)
      if (gap !== null && nowMs >= gap.nextMs && !isShortOfCpu()) {
        this.#asking = this.#ask(gap, nowMs).finally(() => {
          this.#asking = null;
        });
        await this.#asking;
      }
    const { atMs, revision, bytes, problem } = this.#saved;
    const hasFailed = problem !== null;
    const isBehind = hasFailed || revision !== revisionOf(history);
    const soonMs = hasFailed ? SAVE_MS.afterFailure : SAVE_MS.afterChange;
    const waitMs = isBehind && !isShortOfCpu() ? soonMs : SAVE_MS.always;
    if (this.#saving === null && nowMs - atMs >= Math.max(waitMs, bytes / SAVE_BYTES_PER_MS))
      await this.#save(nowMs);
  }

  /**
   * Writes the history, or only what is newer than `afterMs`.
   *
   * @param missing the time that the reader lacks. Monitors that start together have nothing for each other.
   */
  async *lines(afterMs = 0, missing: Period | null = null): AsyncGenerator<string | Buffer> {
    const { history, caches, cdn, self, now } = this.#options;
    const head = { cdn: cdn() ?? '', monitor: self(), isComplete: !this.#gap };
    const fills = ([fromMs, toMs]: Period): boolean =>
      history.watched.periods.some(([a, b]) => a < toMs && b > fromMs);
    const isUseful = head.isComplete || missing === null || fills(missing);
    const data = isUseful ? await this.#slicer.run(history.data(caches, now())) : NO_DATA;
    yield* withPauses(historyLines(head, data, afterMs));
  }

  /** Ends all transfers, and saves the history. */
  async stop(): Promise<void> {
    this.#stopped.abort();
    await this.#saving;
    await this.#save(Number.POSITIVE_INFINITY);
  }

  get #file(): string | null {
    const backup = this.#options.backupFile();
    return backup === '' || backup === '/dev/null' ? null : `${backup}.history`;
  }

  async #load(): Promise<void> {
    const { log, now } = this.#options;
    const file = this.#file;
    try {
      const lines = file === null ? null : await readHistoryFile(file);
      if (lines !== null) {
        const { isComplete, watched } = await this.#inherit(lines, true);
        if (this.#gap !== null && isComplete) this.#gap.fromMs = watched.endBefore(now());
        log.info(`read the history in ${file}`);
        const endMs = watched.periods.at(-1)?.[1] ?? 0;
        if (endMs > now() + CLOCK_SLACK_MS)
          log.warning(
            `the history in ${file} ends in the future, at ${dateText(endMs)}: this clock is or was wrong; all entries are kept; check the time synchronization`,
          );
      }
    } catch (error) {
      log.warning(
        `cannot read the history in ${file}: ${messageOf(error)}; verdicts are not affected, the history comes from another monitor or starts now, and the file is replaced`,
      );
    }
    this.#isLoaded = true;
  }

  /** Does nothing until the old file is read, because the new one replaces it. */
  #save(nowMs: number): Promise<void> {
    const { history, log, onWrite } = this.#options;
    const file = this.#file;
    if (file === null || !this.#isLoaded) return Promise.resolve();
    const attempt = { atMs: nowMs, revision: revisionOf(history) };
    this.#saving = writeHistoryFile(file, this.lines())
      .then(
        (bytes) => ({ bytes, problem: null }),
        (error: unknown) => {
          if (this.#saved.problem === null)
            log.warning(
              `cannot write the history to ${file}: ${messageOf(error)}; it stays in memory, but after a restart only other monitors can pass it on; make the folder writable, or free space there`,
            );
          return { bytes: this.#saved.bytes, problem: writeProblem(file, error) };
        },
      )
      .then((result) => {
        this.#saved = { ...attempt, ...result };
        this.#saving = null;
        onWrite?.(result.problem);
      });
    return this.#saving;
  }

  /** Asks one monitor after the other, until one has watched the gap and has no gap to fill itself. */
  async #ask(gap: Gap, nowMs: number): Promise<void> {
    const { history, groups, links, log } = this.#options;
    const gapEndMs = history.watched.resumedMs;
    const others = otherMonitors(groups().groups).filter(
      ({ url }) => !links.missing.isPaused(url, HISTORY_ROUTE),
    );
    let [transfers, isFilled] = [0, others.length === 0];
    for (const { name, url } of others.filter(({ isLive }) => isLive)) {
      if (transfers === MAX_TRANSFERS) break;
      const ended = new AbortController();
      const signal = AbortSignal.any([
        ended.signal,
        this.#stopped.signal,
        AbortSignal.timeout(MAX_TRANSFER_MS),
      ]);
      try {
        const missing = history.watched.gapBefore(gapEndMs).map(Math.trunc).join('-');
        const address = `${url}${HISTORY_ROUTE}?after=${Math.trunc(gap.fromMs)}&missing=${missing}`;
        const { isComplete, watched } = await this.#inherit(
          links.client.lines(address, signal, { timeoutMs: MAX_SILENCE_MS, keepAlive: false }),
        );
        transfers++;
        log.info(`got the history of monitor ${name}`);
        if (!isComplete || !watched.includes(gapEndMs)) continue;
        // A history that is fetched right after the gap lacks the overlap. The next round fetches only that.
        gap.fromMs = gapEndMs - OVERLAP_MS;
        isFilled = watched.includes(gapEndMs + OVERLAP_MS);
        break;
      } catch (error) {
        if (this.#stopped.signal.aborted) return;
        if (error instanceof NoHistoryError || (error instanceof StatusError && isUnknownRoute(error)))
          links.missing.refused(url, HISTORY_ROUTE);
        else log.info(`cannot get the history of monitor ${name}: ${requestProblem(error)}; trying others`);
      } finally {
        ended.abort();
      }
    }
    const pauseMs = RETRY_MS[gap.round++];
    gap.nextMs = nowMs + (pauseMs ?? 0);
    // If the monitor was cut off meanwhile, it has a new gap.
    if (this.#gap === gap && (isFilled || pauseMs === undefined)) this.#gap = null;
  }

  /** Takes nothing unless the whole text is valid. */
  async #inherit(
    lines: AsyncIterable<string>,
    isEarlierRun = false,
  ): Promise<{ isComplete: boolean; watched: WatchedTime }> {
    const { history, caches, cdn, groups, isTrafficOpsReachable, now } = this.#options;
    const self = this.#options.self();
    const reader = new HistoryReader({
      cdn: cdn() ?? '',
      self,
      latestMs: isEarlierRun ? Number.POSITIVE_INFINITY : now() + CLOCK_SLACK_MS,
      caches: caches.sorted.length,
    });
    for await (const line of lines) await this.#slicer.run(oneStep(() => reader.read(line)));
    const { head, data } = reader.end();
    if (isEarlierRun || data.watched.length > 0)
      await this.#slicer.run(history.inherit(data, caches, now(), isEarlierRun));
    history.logRecoveries(working(self, groups(), isTrafficOpsReachable()), now());
    return { isComplete: head.isComplete, watched: new WatchedTime(data.watched) };
  }
}

/**
 * Lists what this monitor knows to work. Another one may not have seen yet that it is back, and an earlier run
 * may have ended during an outage.
 */
function working(
  self: string,
  { groups, failovers }: ReturnType<KeeperOptions['groups']>,
  hasTrafficOps: boolean,
) {
  const { name: group = '', cachegroups = [] } = groups.find(({ own }) => own) ?? {};
  const moved = new Set(failovers.map(({ cachegroup }) => cachegroup));
  return [
    { subject: 'peer', name: self, reason: 'it is running again' } as const,
    { subject: 'group', name: group, reason: `${self} is running` } as const,
    ...cachegroups
      .filter((name) => !moved.has(name))
      .map((name) => ({ subject: 'cachegroup', name, reason: `back to ${group}` }) as const),
    ...(hasTrafficOps
      ? [{ subject: 'traffic-ops', name: 'Traffic Ops', reason: `it answers ${self}` } as const]
      : []),
  ];
}

/** Returns the other monitors, nearest first: the own group, other groups, other sites. */
function otherMonitors(
  groups: readonly GroupView[],
): readonly { name: string; url: string; isLive: boolean }[] {
  const distance = ({ own, site }: GroupView): number => (own ? 0 : site ? 2 : 1);
  return groups
    .toSorted((a, b) => distance(a) - distance(b))
    .flatMap(({ members, reachable, own }) =>
      members.flatMap(({ name, host, port, self, live }) => {
        const url = isSiteUrl(name) ? name.replace(/\/$/, '') : monitorUrl(host, port);
        // The members of another group are polled in turn, so some have not been asked yet.
        return self || url === null ? [] : { name, url, isLive: live || (reachable && !own) };
      }),
    );
}
