import { messageOf } from '../../../common/log.ts';
import { type ReportRequest, readReportRequest } from '../../fleet/reports/report-format.ts';
import type { Sender } from '../../fleet/reports/senders.ts';
import { badRequest, json, type Reply, textError } from '../http/reply.ts';
import type { Query } from '../http/url.ts';
import type { ServedGroups } from '../served.ts';

/** Most reports are smaller. They fit into one packet, and compressing them only costs time. */
const MIN_GZIP_BYTES = 1200;

/**
 * Serves `/api/observations`: what this monitor and those that it hears have seen (docs/internals/distributed-mode.md).
 */
export function observationsReply(
  query: Query,
  groups: Pick<ServedGroups, 'report'> | null,
  sender: Sender,
): Reply {
  if (groups === null) return textError(404, 'this monitor is not in distributed mode');
  let request: ReportRequest;
  try {
    request = readReportRequest(query.get('request')?.[0]);
  } catch (error) {
    return badRequest(`the parameter request cannot be read: ${messageOf(error)}`);
  }
  const defaults = sender === 'site port' && { site: { split: '', cursorOf: '' } };
  const report = groups.report({ ...defaults, ...request }, sender);
  if (report === null) return textError(503, 'this monitor has no snapshot or no assignment yet');
  const body = JSON.stringify(report);
  return body.length < MIN_GZIP_BYTES ? { ...json(body), isPlain: true } : json(body);
}
