/** Tells a cache from a machine that merely answers, by the response to the service URL. */
import type { SecureContext } from 'node:tls';
import { passesStatus } from '../../../common/snapshot/service-statuses.ts';
import { CacheConnection } from '../../poll/cache-connection.ts';
import type { FetchOutcome } from '../../poll/fetch-outcome.ts';
import type { PollTarget } from '../../poll/poll-targets.ts';

/** A status that passes, and with 200 the media type: `204`, `302` or `200 text/html`. */
export type ServiceAnswer = string;

/** The answer is saved and logged, and comes from an unknown machine. */
const MEDIA_TYPE = /^[\w.+-]{1,40}\/[\w.+-]{1,60}/;

/** Parking services and default hosts give any URL a web page or a redirect. */
export const isPage = (answer: ServiceAnswer): boolean => /^3|html/.test(answer);

/**
 * Returns the answers that a cache may give at a new address. Without any, nothing speaks against `answer`.
 *
 * @param own its answer at the address in use, or null if that is unknown
 * @param usual returns the answers of all caches with this service URL
 */
export async function expectedAnswers(
  answer: ServiceAnswer,
  own: ServiceAnswer | null,
  usual: () => Promise<readonly ServiceAnswer[]>,
): Promise<readonly ServiceAnswer[]> {
  if (own !== null && (own === answer || isPage(answer))) return [own];
  const all = [...new Set([own ?? [], await usual()].flat())];
  // A monitor that has started on a parking page must be able to leave it.
  return isPage(answer) ? all : all.filter((one) => !isPage(one));
}

export interface AskOptions {
  readonly userAgent: string;
  readonly secureContext: () => SecureContext | undefined;
  readonly signal: AbortSignal;
}

/** Requests the service URL of a target's first probe. Returns null if there is none, or if it fails. */
export async function askService(target: PollTarget, options: AskOptions): Promise<ServiceAnswer | null> {
  const service = target.probes[0]?.service;
  if (service === undefined || options.signal.aborted) return null;
  const connection = new CacheConnection({
    ...{ ...options, ...service, accept: '*/*', keepAlive: false, maxBodyBytes: 0, asksForGzip: () => false },
    fqdn: service.host?.replace(/:\d+$/, '') ?? target.fqdn,
    ...{ timeoutMs: target.timeoutMs, idleMs: target.timeoutMs },
    // Only a failure has the status.
    expects: { statuses: ['200'] },
  });
  const { promise, resolve } = Promise.withResolvers<FetchOutcome | null>();
  const [ended, stop] = [AbortSignal.any([options.signal]), () => resolve(null)];
  ended.addEventListener('abort', stop);
  connection.fetch(resolve);
  const outcome = await promise;
  ended.removeEventListener('abort', stop);
  connection.close();
  if (outcome === null) return null;
  const status = outcome.kind === 'answer' ? 200 : outcome.failure.status;
  if (status === undefined || !passesStatus(service.statuses, status)) return null;
  if (outcome.kind === 'failure') return status === 200 ? null : String(status);
  return `200 ${MEDIA_TYPE.exec(outcome.contentType.toLowerCase()) ?? ''}`.trim();
}
