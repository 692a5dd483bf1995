import type { Dashboard } from './dashboard.ts';

/** Calls the Prometheus API and returns the `data` of the response. */
export type QueryPrometheus = (route: string) => Promise<unknown>;

/** The time range to query. */
export interface Span {
  readonly startSeconds: number;
  readonly endSeconds: number;
  /** The scrape interval, which is also the step of range queries. */
  readonly scrapeSeconds: number;
}

/** Variable values by name, formatted as Grafana inserts them into expressions. */
type Variables = ReadonlyMap<string, string>;

/**
 * Runs the queries of all panels as Grafana would.
 * @returns the titles of the panels that have neither data nor a `noValue` text
 */
export async function queryDashboard(
  dashboard: Dashboard,
  prometheus: QueryPrometheus,
  span: Span,
): Promise<{ readonly emptyPanels: readonly string[] }> {
  const variables = await resolveVariables(dashboard, prometheus, span);
  const emptyPanels: string[] = [];
  for (const panel of dashboard.panels) {
    if (panel.type === 'row') continue;
    let series = 0;
    for (const { expr, instant = false } of panel.targets) {
      const route = queryRoute(resolveExpression(expr, variables, span), instant, span);
      series += ((await prometheus(route)) as { readonly result: readonly unknown[] }).result.length;
    }
    if (series === 0 && panel.fieldConfig.defaults.noValue === undefined) emptyPanels.push(panel.title);
  }
  return { emptyPanels };
}

/** Returns the default of each variable: "All" if it offers that, otherwise its first value. */
export async function resolveVariables(
  { templating }: Pick<Dashboard, 'templating'>,
  prometheus: QueryPrometheus,
  span: Span,
): Promise<Variables> {
  const variables = new Map<string, string>();
  for (const variable of templating.list) {
    if (variable.type === 'datasource') continue;
    const { query } = variable.query;
    const [, selector, label] = /^label_values\((.+), *(\w+)\)$/.exec(substitute(query, variables)) ?? [];
    if (selector === undefined || label === undefined) throw new Error(`invalid variable query: ${query}`);
    const parameters = new URLSearchParams({
      'match[]': selector,
      start: String(span.startSeconds),
      end: String(span.endSeconds),
    });
    const values = (await prometheus(`label/${label}/values?${parameters}`)) as readonly string[];
    const escaped = values.map((value) => value.replace(/[\\^$*+?.()|{}[\]]/g, '\\\\$&'));
    variables.set(variable.name, variable.includeAll ? `(${escaped.join('|')})` : (values[0] ?? ''));
  }
  return variables;
}

/** Fills in the dashboard's variables and Grafana's built-in ones. Throws on an unknown variable. */
export function resolveExpression(expr: string, variables: Variables, span: Span): string {
  const builtIn = [
    ['__rate_interval', `${4 * span.scrapeSeconds}s`],
    ['__range', `${span.endSeconds - span.startSeconds}s`],
  ] as const;
  return substitute(expr, new Map([...variables, ...builtIn]));
}

function substitute(text: string, variables: Variables): string {
  return text.replace(/\$(\w+)|\$\{(\w+)\}/g, (whole, bare?: string, braced?: string) => {
    const value = variables.get(bare ?? braced ?? '');
    if (value === undefined) throw new Error(`unknown variable ${whole}: ${text}`);
    return value;
  });
}

function queryRoute(query: string, instant: boolean, span: Span): string {
  if (instant) return `query?${new URLSearchParams({ query, time: String(span.endSeconds) })}`;
  const step = span.scrapeSeconds;
  const aligned = (seconds: number): string => String(Math.floor(seconds / step) * step);
  const range = { start: aligned(span.startSeconds), end: aligned(span.endSeconds), step: String(step) };
  return `query_range?${new URLSearchParams({ query, ...range })}`;
}
