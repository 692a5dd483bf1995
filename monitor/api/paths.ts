/** The routes that monitors ask each other for. */

export const OBSERVATIONS_ROUTE = '/api/observations';
export const VALUES_ROUTE = '/api/cache-values';
export const DETAILS_ROUTE = '/api/cache-polls';
export const HISTORY_ROUTE = '/api/history';
export const SNAPSHOT_STATE_ROUTE = '/api/snapshot-state';
export const SECOND_OPINION_ROUTE = '/api/second-opinion';
export const NEWS_ROUTE = '/api/verdict-news';
