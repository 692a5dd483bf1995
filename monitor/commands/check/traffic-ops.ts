import { cdnName } from '../../../common/ids.ts';
import { messageOf } from '../../../common/log.ts';
import { crConfigProblem } from '../../../common/snapshot/cr-config.ts';
import { CdnFinder } from '../../../common/snapshot/feed/cdn-finder.ts';
import type { TrafficOpsFeedOptions } from '../../../common/snapshot/feed/feed-options.ts';
import { FeedReport } from '../../../common/snapshot/feed/feed-report.ts';
import { FeedState } from '../../../common/snapshot/feed/feed-state.ts';
import { loadCrConfig, loadMonitoring } from '../../../common/snapshot/feed/load-documents.ts';
import type { Snapshot } from '../../../common/snapshot/monitoring.ts';
import { TrafficOpsClient } from '../../../common/traffic-ops/client.ts';
import { refusesCredentials, TrafficOpsError } from '../../../common/traffic-ops/errors.ts';
import { withoutCredentials } from '../../../common/url-credentials.ts';
import { buildFeedOptions } from '../../config/feed-settings.ts';
import type { Settings } from '../../config/settings.ts';
import type { Failure, Report } from './report.ts';

/** Covers all requests together. Each of them also has the monitor's usual timeout. */
const DEADLINE_MS = 60_000;

const ADVICE: Readonly<Partial<Record<Failure, string>>> = {
  unreachable: 'check "url", the network and Traffic Ops',
  login: "check the credentials and the user's role",
  snapshot: 'check the CDN in Traffic Ops, and take a new snapshot',
};

/** Logs in and fetches the snapshot once, with the steps of a start. Returns null after reporting a failure. */
export async function fetchSnapshot(
  settings: Settings,
  { userAgent, deadlineMs = DEADLINE_MS }: { readonly userAgent: string; readonly deadlineMs?: number },
  report: Report,
): Promise<Snapshot | null> {
  const options = buildFeedOptions(settings, { userAgent, log: report.log, onSnapshot: () => {} });
  const client = new TrafficOpsClient(options);
  const signal = AbortSignal.timeout(deadlineMs);
  const url = withoutCredentials(settings.ops.url);
  let step = 'log in to Traffic Ops';
  try {
    await client.login(signal);
    report.ok(`logged in to Traffic Ops at ${url}`);
    step = 'get a snapshot from Traffic Ops';
    return await fetchDocuments(client, options, signal);
  } catch (error) {
    const failure = signal.aborted ? 'unreachable' : failureOf(error);
    const reason = signal.aborted ? `no answer from ${url} within ${deadlineMs / 1000} s` : messageOf(error);
    report.fail(failure, `cannot ${step}: ${reason}; ${ADVICE[failure]}`);
    return null;
  } finally {
    client.close();
  }
}

async function fetchDocuments(
  client: TrafficOpsClient,
  { log, configuredCdn, monitorName }: TrafficOpsFeedOptions,
  signal: AbortSignal,
): Promise<Snapshot> {
  const report = new FeedReport(log, Date.now);
  const finder = new CdnFinder({
    client: () => client,
    state: new FeedState(1),
    report,
    configuredCdn: configuredCdn === '' ? undefined : cdnName(configuredCdn),
    monitorName,
    holdBackMs: 0,
    now: Date.now,
  });
  const cdn = await finder.refresh(signal);
  const { value: monitoring } = await client.fetchMonitoring(cdn, loadMonitoring, signal);
  const { value: crConfig } = await client.fetchSnapshot(cdn, loadCrConfig, signal);
  const problem = crConfigProblem(crConfig.stats, undefined, Date.now());
  if (problem !== undefined) throw new Error(problem);
  const snapshot: Snapshot = { cdn, monitoring, crConfig, source: 'traffic-ops' };
  report.accepted(snapshot);
  return snapshot;
}

/** A server error or a proxy's page says nothing about the credentials, so it counts as unreachable. */
function failureOf(error: unknown): Failure {
  if (!(error instanceof TrafficOpsError)) return 'snapshot';
  const { kind, status = 0 } = error;
  if (status === 403 || refusesCredentials(error)) return 'login';
  if (kind === 'login' || kind === 'config') return 'unreachable';
  return kind === 'network' || status === 429 || status >= 500 ? 'unreachable' : 'snapshot';
}
