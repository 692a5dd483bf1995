/** The statistics that Traffic Server 10 has renamed, by their names in version 9. */
const RENAMED: ReadonlyMap<string, string> = new Map([
  ['proxy.node.config.draining', 'proxy.process.proxy.draining'],
  ['proxy.node.config.reconfigure_required', 'proxy.process.proxy.reconfigure_required'],
  ['proxy.node.config.reconfigure_time', 'proxy.process.proxy.reconfigure_time'],
  ['proxy.node.config.restart_required.proxy', 'proxy.process.proxy.restart_required'],
  ['proxy.node.restarts.proxy.cache_ready_time', 'proxy.process.proxy.cache_ready_time'],
  ['proxy.node.restarts.proxy.start_time', 'proxy.process.proxy.start_time'],
  ['proxy.process.http.dead_server.no_requests', 'proxy.process.http.down_server.no_requests'],
]);

/** Returns the name that a statistic has in Traffic Server 10. That version also drops the suffix `_stat`. */
export const nameInVersion10 = (stat: string): string =>
  RENAMED.get(stat) ?? stat.replace(/^(proxy\.process\..*)_stat$/, '$1');
