/** The statistics that the monitor reads from a health poll. A format may leave out all others. */
import { RESPONSE_TIME_STAT, TIMESTAMP_STAT } from './timestamp.ts';

export const CONNECTIONS_STAT = 'proxy.process.http.current_client_connections';
export const RESPONSES_STAT = 'proxy.process.http.completed_requests';
export const ERRORS_STAT = 'proxy.process.http.5xx_responses';

export const HEALTH_STATS: readonly string[] = [
  RESPONSE_TIME_STAT,
  TIMESTAMP_STAT,
  CONNECTIONS_STAT,
  RESPONSES_STAT,
  ERRORS_STAT,
];
