import { type CacheName, type CdnName, cdnName, type MonitorName, monitorName } from '../../../common/ids.ts';
import { read } from '../../api/reader.ts';
import { groupStatistics } from '../../api/transfer-routes.ts';
import { Unreadable } from '../../parse/unreadable.ts';
import type { CacheReport } from '../../stats/received-reports.ts';
import type { SummedReports } from '../../stats/received-sums.ts';
import { parsed, readReportLine, readSumLine, reportLine, sumLine } from '../../stats/report-lines.ts';

/** The other monitors of a CDN, which have the statistics of the caches that they poll. */
export interface OtherMonitors {
  /** Returns true if this monitor reports the cache to other groups on behalf of its own. */
  hasGroupVerdict(cache: CacheName): boolean;
  /** Returns the name of the group that should poll a cache, for messages. */
  groupOf(cache: CacheName): string;
  cachegroupOf(cache: CacheName): string | undefined;
  /** Returns a monitor's base URL without a trailing slash, or null if it is not in the CDN. */
  urlOf(monitor: MonitorName): string | null;
  lines(url: string, signal: AbortSignal): AsyncIterable<string>;
  onFailure(message: string): void;
}

/** The sender and time of a document. */
export interface ReportHead {
  readonly cdn: CdnName;
  readonly monitor: MonitorName;
  /** The time at which the document was written, on the same clock as the poll times in it. */
  readonly nowMs: number;
}

/** Readers reject any other version. */
const REPORT_VERSION = 1;

/** The end of the first line. The reports follow, one per line. */
const OPEN = '"caches":[';
const CLOSE = ']}';

/**
 * Writes the body of `/api/group-statistics`, one report at a time. It is JSON with one report per line, so
 * that it can be parsed in parts. The format is described in common/assignment/README.md.
 */
export function* reportDocument(
  { cdn, monitor, nowMs }: ReportHead,
  entries: Iterable<CacheReport | SummedReports>,
): Generator<string> {
  const head = JSON.stringify({ version: REPORT_VERSION, cdn, monitor, nowMs });
  yield `${head.slice(0, -1)},${OPEN}\n`;
  let separator = '';
  for (const entry of entries) {
    yield separator + ('sum' in entry ? sumLine(entry) : reportLine(entry));
    separator = ',\n';
  }
  yield `\n${CLOSE}\n`;
}

/** The report of a cache with 10,000 delivery services takes 2 MB. */
const MAX_LINE_LENGTH = 4 * 2 ** 20;

/** Reads a document line by line, as it arrives. Its methods throw Unreadable if it is malformed. */
export class ReportReader {
  readonly #cdn: CdnName | undefined;
  #head: ReportHead | null = null;
  #isClosed = false;

  /** @param cdn the CDN that the document must be for */
  constructor(cdn: CdnName | undefined) {
    this.#cdn = cdn;
  }

  /** @param receivedMs the time of the first line, on this monitor's clock */
  read(line: string, receivedMs: number): CacheReport | SummedReports | null {
    if (line.length > MAX_LINE_LENGTH) throw new Unreadable(`a line has more than ${MAX_LINE_LENGTH} bytes`);
    if (this.#head === null) {
      this.#head = readHead(line);
      if (this.#head.cdn === this.#cdn) return null;
      throw new Unreadable(`they are for CDN "${this.#head.cdn}", this monitor is in CDN "${this.#cdn}"`);
    }
    if (line === '') return null;
    this.#isClosed = line === CLOSE;
    if (this.#isClosed) return null;
    const readLine = line.startsWith('{') ? readSumLine : readReportLine;
    return readLine(line.endsWith(',') ? line.slice(0, -1) : line, this.#head.nowMs, receivedMs);
  }

  end(): void {
    if (!this.#isClosed) throw new Unreadable('not the statistics of a monitor: the last line is wrong');
  }
}

function readHead(line: string): ReportHead {
  if (!line.endsWith(OPEN)) throw new Unreadable('not the statistics of a monitor: the first line is wrong');
  const head = parsed(line + CLOSE);
  const { version }: Record<string, unknown> = Object(head);
  if (version !== REPORT_VERSION) {
    throw new Unreadable(
      `statistics of version ${JSON.stringify(version)}, this monitor reads version ${REPORT_VERSION}: run the same version on all monitors`,
    );
  }
  const { cdn, monitor, nowMs } = read(groupStatistics, head);
  return { cdn: cdnName(cdn), monitor: monitorName(monitor), nowMs };
}
