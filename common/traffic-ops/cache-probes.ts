// The released recipe in monitor/parse/README.md edits this file, so it must keep its path.

/** The supported values of `health.polling.format`. Empty means `astats`. */
export const POLLING_FORMATS: ReadonlySet<string> = new Set([
  '',
  'astats',
  'astats-dsnames',
  'stats_over_http',
  'vstats',
  'prometheus',
  'noop',
  'none',
]);
