import { finished } from 'node:stream/promises';
import { gunzipSync } from 'node:zlib';
import { Deadline } from '../../common/http/client.ts';
import { monotonicNow } from '../../common/time.ts';
import { reasonOf, Unreadable } from '../parse/unreadable.ts';
import { badStatus, DeadlineError, type FetchFailure, fetchFailure } from '../poll/fetch-failure.ts';
import { requestMonitor, StatusError } from './monitor-client.ts';
import type { SitePem } from './sites/certificate.ts';
import { CertificateError, MonitorClients } from './sites/site-client.ts';
import {
  isReport,
  type Report,
  type ReportRequest,
  readReport,
  reportPath,
} from './verdicts/report-format.ts';

export type ReportOutcome =
  /** The times are those of the request and of the response's first byte, on the monotonic clock. */
  | {
      readonly kind: 'report';
      readonly report: Report;
      readonly isWhole: boolean;
      readonly sentMs: number;
      readonly arrivedMs: number;
    }
  | ReportFailure;

export interface ReportFailure {
  readonly kind: 'failure';
  readonly failure: FetchFailure;
  readonly isUnknownRoute: boolean;
  /** True if another site was reached, but one side does not accept the other's certificate. */
  readonly isCertificate?: boolean;
}

/** A report of 100,000 caches from 20 monitors would fit. */
const MAX_BYTES = 128 * 2 ** 20;

/** A transfer that makes progress is cut off only when its observations have expired anyway. */
const MAX_TRANSFER_MS = 60_000;

/** Returns true if a monitor lacks the route. A Go monitor may answer with its web page. */
export const isUnknownRoute = (error: unknown): boolean =>
  error instanceof Unreadable || (error instanceof StatusError && error.status < 500);

/** Fetches `/api/observations` from other monitors. */
export class ReportClient {
  readonly #clients: MonitorClients;
  readonly #headers: Readonly<Record<string, string>>;

  constructor(userAgent: string, sitePem?: () => SitePem) {
    this.#clients = new MonitorClients({ maxBodyBytes: MAX_BYTES, idleTimeoutMs: 60_000 }, sitePem);
    this.#headers = { 'user-agent': userAgent, 'accept-encoding': 'gzip' };
  }

  /** Never rejects. `timeoutMs` limits the wait for the response, and each pause in its body. */
  async fetch(
    monitorUrl: string,
    request: Partial<ReportRequest>,
    { cdn, site }: { readonly cdn: string; readonly site: string | undefined },
    timeoutMs: number,
  ): Promise<ReportOutcome> {
    const deadline = new Deadline(() => new DeadlineError());
    const url = new URL(reportPath(request), monitorUrl);
    const sentMs = monotonicNow();
    let arrivedMs: number | null = null;
    try {
      deadline.start(timeoutMs);
      const { headers, body } = await requestMonitor(this.#clients.for(monitorUrl), url.href, {
        headers: this.#headers,
        // The test for the route may meet a proxy's error page, and its connection must not be used again.
        keepAlive: request.monitor !== undefined,
        signal: deadline.signal,
      });
      arrivedMs = monotonicNow();
      const chunks: Buffer[] = [];
      deadline.start(timeoutMs);
      body.on('data', (chunk: Buffer) => {
        chunks.push(chunk);
        if (monotonicNow() - sentMs < MAX_TRANSFER_MS) deadline.start(timeoutMs);
      });
      await finished(body);
      const bytes = Buffer.concat(chunks);
      const isGzipped = headers['content-encoding'] === 'gzip';
      const plain = isGzipped ? gunzipSync(bytes, { maxOutputLength: MAX_BYTES }) : bytes;
      const report = parseReport(plain.toString());
      if (report.cdn !== cdn) throw new Error(`it monitors CDN "${report.cdn}", not "${cdn}"`);
      if (report.site?.name !== site)
        throw new Error(
          `this is the URL of site "${report.site?.name}", not of "${site}"; correct it in Traffic Ops`,
        );
      return { kind: 'report', report, isWhole: request.isWhole !== false, sentMs, arrivedMs };
    } catch (error) {
      const cause = error instanceof Error ? error : new Error(reasonOf(error));
      const phase = arrivedMs === null ? 'before-headers' : 'body';
      const failure =
        error instanceof StatusError
          ? badStatus(error.status)
          : fetchFailure(cause, url.origin + url.pathname, phase);
      return {
        kind: 'failure',
        failure,
        isUnknownRoute: site === undefined && isUnknownRoute(error),
        isCertificate: error instanceof CertificateError,
      };
    } finally {
      deadline.release();
    }
  }

  close(): Promise<void> {
    return this.#clients.close();
  }
}

/** @throws Unreadable */
function parseReport(json: string): Report {
  let value: unknown = null;
  try {
    value = JSON.parse(json);
  } catch {
    // The next line names the problem.
  }
  if (!isReport(value)) throw new Unreadable('the response is no report');
  return readReport(value);
}
