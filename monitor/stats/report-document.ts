import { type CdnName, cdnName, type MonitorName, monitorName } from '../../common/ids.ts';
import { messageOf } from '../../common/message-of.ts';
import type { CacheReport } from './cache-report.ts';
import { REPORT_VERSION, ReportError, reportLine } from './report-lines.ts';

/** Which monitor made the document, and when. */
export interface ReportHead {
  readonly cdn: CdnName;
  readonly monitor: MonitorName;
  /** When the document was made, by the same clock as the times of the polls in it. */
  readonly nowMs: number;
}

/** End of the first line. The reports follow, one in each line. */
const OPEN = '"caches":[';
const CLOSE = ']}';

/**
 * Makes the body of `/api/group-statistics`, one report at a time. It is JSON with one report in each line,
 * so that it can be read in parts. docs/distributed.md describes it.
 */
export function* reportDocument(
  { cdn, monitor, nowMs }: ReportHead,
  reports: Iterable<CacheReport>,
): Generator<string> {
  const head = JSON.stringify({ version: REPORT_VERSION, cdn, monitor, nowMs });
  yield `${head.slice(0, -1)},${OPEN}\n`;
  let separator = '';
  for (const report of reports) {
    yield separator + reportLine(report);
    separator = ',\n';
  }
  yield `\n${CLOSE}\n`;
}

/** Such a body: its head, and its reports as lines for `readReportLine`. */
export interface ReadDocument {
  readonly head: ReportHead;
  readonly lines: readonly string[];
}

/** @throws ReportError with the reason, if the text is no such body */
export function readReportDocument(text: string): ReadDocument {
  const { head, lines } = readReportBody(Buffer.from(text));
  return { head, lines: [...lines] };
}

const LF = 0x0a;

/** The report of a cache with 10,000 delivery services has 2 MB. */
const LONGEST_LINE_BYTES = 4 * 2 ** 20;

/** Like `readReportDocument`, but each line is decoded when it is read, and may throw then. */
export function readReportBody(body: Buffer): {
  readonly head: ReportHead;
  readonly lines: Iterable<string>;
} {
  const tail = body.toString('latin1', Math.max(0, body.length - 1024));
  const end = body.length - (tail.length - tail.trimEnd().length) - CLOSE.length;
  const firstEnd = body.indexOf(LF);
  const first = body.toString('utf8', 0, Math.min(firstEnd, LONGEST_LINE_BYTES));
  if (!tail.trimEnd().endsWith(`\n${CLOSE}`) || !first.endsWith(OPEN)) {
    throw new ReportError('not the statistics of a monitor: the first or the last line is wrong');
  }
  return { head: readHead(first), lines: linesOf(body, firstEnd + 1, end) };
}

function* linesOf(body: Buffer, from: number, to: number): Generator<string> {
  for (let start = from; start < to; ) {
    const end = body.indexOf(LF, start);
    if (end - start > LONGEST_LINE_BYTES)
      throw new ReportError(`a line has more than ${LONGEST_LINE_BYTES} bytes`);
    const line = body.toString('utf8', start, end);
    if (line !== '') yield line.endsWith(',') ? line.slice(0, -1) : line;
    // Only a document without reports has an empty line.
    else if (start > from) throw new ReportError('not the statistics of a monitor: it has empty lines');
    start = end + 1;
  }
}

function readHead(line: string): ReportHead {
  let head: unknown;
  try {
    head = JSON.parse(line + CLOSE);
  } catch (error) {
    throw new ReportError(`not the statistics of a monitor: ${messageOf(error)}`);
  }
  const field = (name: string): unknown =>
    Object.hasOwn(Object(head), name) ? Object(head)[name] : undefined;
  const [version, cdn, monitor, nowMs] = ['version', 'cdn', 'monitor', 'nowMs'].map(field);
  if (version !== REPORT_VERSION) {
    throw new ReportError(
      `statistics of version ${JSON.stringify(version)}, this monitor reads version ${REPORT_VERSION}: run the same version on all monitors`,
    );
  }
  if (typeof cdn !== 'string' || typeof monitor !== 'string' || typeof nowMs !== 'number') {
    throw new ReportError('statistics must name their CDN, their monitor and their time');
  }
  return { cdn: cdnName(cdn), monitor: monitorName(monitor), nowMs };
}
