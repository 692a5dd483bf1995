/** The routes that monitors ask each other for. */

export const OBSERVATIONS_ROUTE = '/api/observations';
export const DETAILS_ROUTE = '/api/cache-polls';
export const STATISTICS_ROUTE = '/api/group-statistics';
export const HISTORY_ROUTE = '/api/history';
export const SNAPSHOT_STATE_ROUTE = '/api/snapshot-state';
export const SECOND_OPINION_ROUTE = '/api/second-opinion';
export const NEWS_ROUTE = '/api/verdict-news';

/** The own verdicts of a monitor, so that none returns to its source. */
export const RAW_VERDICTS = '/publish/CrStates?raw';

/** Asks for findings in `/publish/CrStates`. It is a header, so that the URL stays that of the Go monitor. */
export const FINDINGS_HEADER = 'tm-findings';

/** The value that a monitor gives that header. It shows a peer that the monitor is running. */
export const senderText = (cdn: string, monitor: string): string =>
  new URLSearchParams({ cdn, monitor }).toString();

/** The routes that a Go monitor lacks. One in legacy mode has only some. */
const IN_BOTH_MODES = [HISTORY_ROUTE, SNAPSHOT_STATE_ROUTE, SECOND_OPINION_ROUTE];
export const OPTIONAL_ROUTES = [OBSERVATIONS_ROUTE, ...IN_BOTH_MODES];

/** In each response on such a route, this header announces those that the monitor has. */
export const ROUTES_HEADER = 'tm-routes';

export const announcementOf = (isDistributed: boolean): string =>
  (isDistributed ? OPTIONAL_ROUTES : IN_BOTH_MODES).join().replaceAll('/api/', '');

export const announcedRoutes = (header: string): readonly string[] =>
  header.split(',').map((name) => `/api/${name.trim()}`);
