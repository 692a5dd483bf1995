import { monotonicNow } from '../../../common/time.ts';
import type { Loss } from '../../health/explanation.ts';
import { reasonOf, Unreadable } from '../../parse/unreadable.ts';
import { badStatus, type FetchFailure, fetchFailure } from '../../poll/fetch-failure.ts';
import { isUnknownRoute, type MonitorClient, StatusError } from '../links/monitor-client.ts';
import { CertificateError } from '../links/site-client.ts';
import {
  isReport,
  type Report,
  type ReportRequest,
  readReport,
  reportPath,
} from '../reports/report-format.ts';

export type ReportOutcome = FetchedReport | ReportFailure;

export interface FetchedReport {
  readonly kind: 'report';
  readonly report: Report;
  readonly isWhole: boolean;
  /** The times of the request and of the response's first byte, on the monotonic clock. */
  readonly sentMs: number;
  readonly arrivedMs: number;
}

export interface ReportFailure {
  readonly kind: 'failure';
  readonly failure: FetchFailure;
  readonly isUnknownRoute: boolean;
  /** True if another site was reached, but one side does not accept the other's certificate. */
  readonly isCertificate?: boolean;
  /** True if the report is not from the expected sender. */
  readonly isOtherMonitor?: boolean;
  /** Set if `failure` alone would give the wrong code. */
  readonly loss?: Loss | undefined;
}

/** The sender that a report must have. */
interface Expected {
  readonly cdn: string;
  readonly site?: string | undefined;
  /** Without it, any monitor may answer. */
  readonly monitor?: string | undefined;
}

class OtherMonitorError extends Error {}

/** A report of 100,000 caches from 20 monitors would fit. */
const MAX_BYTES = 128 * 2 ** 20;

/** A transfer that makes progress is cut off only when its observations have expired anyway. */
const MAX_TRANSFER_MS = 60_000;

/** Fetches `/api/observations`. Never rejects. `timeoutMs` limits the wait for the response, and each pause in its body. */
export async function fetchReport(
  client: MonitorClient,
  monitorUrl: string,
  request: Partial<ReportRequest>,
  { cdn, site, monitor }: Expected,
  timeoutMs: number,
): Promise<ReportOutcome> {
  const url = new URL(reportPath(request), monitorUrl);
  const sentMs = monotonicNow();
  let arrivedMs = null as number | null;
  // What it means if the next step fails.
  let loss: Loss | undefined;
  try {
    const text = await client.text(url.href, {
      timeoutMs,
      maxTransferMs: MAX_TRANSFER_MS,
      maxBytes: MAX_BYTES,
      // The test for the route may meet a proxy's error page, and its connection must not be used again.
      keepAlive: request.monitor !== undefined,
      onResponse: () => {
        arrivedMs = monotonicNow();
      },
    });
    loss = 'unreadable';
    const report = parseReport(text);
    loss = 'unusable';
    if (report.cdn !== cdn) throw new OtherMonitorError(`it monitors CDN "${report.cdn}", not "${cdn}"`);
    const sender = report.monitors[0]?.[1];
    if (monitor !== undefined && sender !== monitor)
      throw new OtherMonitorError(`monitor "${sender}" has this address, not "${monitor}"`);
    if (report.site?.name !== site)
      throw new Error(
        `this is the URL of site "${report.site?.name}", not of "${site}"; correct it in Traffic Ops`,
      );
    return {
      kind: 'report',
      report,
      isWhole: request.isWhole !== false,
      sentMs,
      arrivedMs: arrivedMs ?? sentMs,
    };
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
      isOtherMonitor: error instanceof OtherMonitorError,
      // The load balancer of a dead site responds too.
      loss: site !== undefined && error instanceof StatusError && error.status >= 500 ? 'silent' : loss,
    };
  }
}

/** @throws Unreadable if the response is another kind of document, and Error if it is a malformed report */
function parseReport(text: string): Report {
  try {
    const value: unknown = text.startsWith('{') ? JSON.parse(text) : null;
    if (isReport(value)) return readReport(value);
  } catch (error) {
    throw new Error(`its report is malformed: ${reasonOf(error)}`);
  }
  throw new Unreadable('the response is no report');
}
