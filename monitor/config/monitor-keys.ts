import path from 'node:path';
import { LISTEN_RULE, listenAddress } from '../../common/listen-address.ts';
import { SHRINK_HOLD_MS } from '../../common/snapshot/guards/shrink-guard.ts';
import { MAX_RESPONSE_BYTES } from '../../common/traffic-ops/response-body.ts';
import { typedNames } from '../../common/typed-names.ts';
import {
  type HostPort,
  MONITOR_RULE,
  monitorAddress,
  STATSD_RULE,
  statsdAddress,
  WEB_ADDRESS_RULE,
  webAddress,
} from './addresses.ts';
import {
  boolean,
  choice,
  integer,
  logLocation,
  milliseconds,
  optionalString,
  parsedString,
  protocol,
  signedInteger,
  string,
} from './key-kinds.ts';

/** The config file in the Go monitor's package has this value, so it does not mean that a user chose it. */
const GO_STATIC_DIR = '/opt/traffic_monitor/static';

export const MEMBER_HOST_NAME = /^(?=.*\{member\})(?:[\w.-]|\{member\}|\{group\})+$/;

const anyIfEmpty = (name: string): string => (name === '' ? '*' : name);

/**
 * The keys of `traffic_monitor.cfg`. documentation.test.ts generates the table in docs/reference/configuration.md from
 * them.
 */
export const MONITOR_KEYS = {
  alertmanager_url: parsedString<string | null>('', null, {
    type: 'URL',
    rule: WEB_ADDRESS_RULE,
    secret: true,
    as: webAddress,
    meaning: "Alertmanager's URL, for [links in the web UI](../operations/web-ui.md#silences).",
    isNew: true,
  }),
  assignment_config_map: optionalString({
    meaning:
      "ConfigMap in the pod's namespace with `assignment.json`. Turns on distributed mode. With `assignment_file` too, the higher revision wins.",
    isNew: true,
  }),
  assignment_file: optionalString({
    type: 'path',
    meaning:
      '[Assignment document](../guides/distributed-mode-on-servers.md#groups-from-a-file) in JSON, or YAML if named `.yaml` or `.yml`. Turns on distributed mode.',
    isNew: true,
  }),
  bandwidth_history_polls: integer(0, {
    meaning:
      "Polls over which bandwidth is averaged. Fewer detect overload sooner, but a burst can mark a cache down. 0 means the profile's `history.count`.",
    isNew: true,
  }),
  cache_polling_ca_file: optionalString({
    type: 'path',
    meaning: 'File of extra CA certificates for HTTPS polls of caches, not peers.',
    isNew: true,
  }),
  cache_polling_cert_file: optionalString({
    type: 'path',
    meaning: 'Client certificate for caches and exporters that ask for one, with any intermediate ones.',
    isNew: true,
  }),
  cache_polling_key_file: optionalString({
    type: 'path',
    meaning: 'The key of `cache_polling_cert_file`, unless that file has it.',
    isNew: true,
  }),
  cache_polling_protocol: protocol({
    meaning:
      'IP family for polling caches: `both` (alternating), `ipv4only`, `ipv6only`, `ipv4forboth` or `ipv6forboth`. With `…only`, caches are unavailable over the other family, so routers answer no DNS queries for it. `…forboth` applies one result to both families. Unset, it is `both`, or `…forboth` while [the host lacks a family](../internals/own-network.md#a-missing-ip-family).',
    inGo: '`…forboth` is refused, and unset is `both`.',
  }),
  cache_polling_secrets_dir: optionalString({
    type: 'path',
    meaning: 'Directory with the [passwords that URLs name](../operations/security.md#passwords-in-urls).',
    isNew: true,
  }),
  crconfig_backup_file: string('/opt/traffic_monitor/crconfig.backup', {
    type: 'path',
    meaning: 'Copy of the CRConfig, for starting without Traffic Ops.',
  }),
  crconfig_history_count: integer(100, { min: 1, meaning: 'Snapshots in `/api/crconfig-history`.' }),
  developer_caches: parsedString<readonly string[]>('', [], {
    rule: 'empty, or names in one string, e.g. "edge-1, edge-2"',
    as: (text) => {
      const names = typedNames(text);
      // Refuse a list of only separators: treating it as empty would poll the whole CDN.
      return names.length === 0 && text !== '' ? undefined : names;
    },
    meaning:
      '[For development](../guides/distributed-mode-on-servers.md#a-developers-monitor): poll only these caches or cachegroups (comma-separated).',
    isNew: true,
  }),
  developer_monitor: parsedString<HostPort | null>('', null, {
    type: 'host:port',
    rule: MONITOR_RULE,
    as: (address) => (address === '' ? null : monitorAddress(address)),
    meaning:
      "The monitor (`host:port`) that gives the other verdicts. Empty means the CDN's `ONLINE` monitors.",
    isNew: true,
  }),
  distributed_polling: boolean(false, {
    meaning: "[Poll only this group's cachegroups](../concepts/distributed-mode.md).",
  }),
  drain_ms: milliseconds(5000, { meaning: 'Time to keep serving after SIGTERM.', isNew: true }),
  group_failover_ms: milliseconds(60_000, {
    meaning:
      'If another group is silent or does not report a cache for this long, [one group takes over](../internals/distributed-mode.md#when-something-fails). With 0, this group never takes over, even if an owner has lost its path.',
    isNew: true,
  }),
  handover_timeout_ms: milliseconds(60_000, {
    min: 1,
    meaning:
      'A reassigned cache is polled until its new group reports it. A warning is logged if that group is reachable for this long, but does not report the cache.',
    isNew: true,
  }),
  health_flush_interval_ms: milliseconds(200, {
    min: 1,
    meaning:
      'Maximum delay until a health result is served. In distributed mode, a new `lastPoll` alone [can take longer](../internals/distributed-mode.md#what-travels-between-groups).',
  }),
  health_protocol: choice(['optimistic', 'pessimistic'], {
    meaning:
      '`optimistic`: a cache is up if this monitor or any peer sees it up. `pessimistic`: it is down if any of them sees it down.',
    isNew: true,
  }),
  http_polling_format: string('text/json', { meaning: '`Accept` header for polls of caches and peers.' }),
  http_timeout_ms: milliseconds(2000, {
    min: 1,
    meaning: 'Timeout for a whole poll of a peer. Caches use `health.connection.timeout`.',
  }),
  lease_duration_ms: milliseconds(10_000, {
    min: 1000,
    meaning: 'The operator sets this, and considers a monitor dead after this long without a Lease renewal.',
    isNew: true,
  }),
  log_format: choice(['text', 'json'], {
    meaning: '`text`, or `json` for [JSON lines](#json-lines) in all logs.',
    isNew: true,
  }),
  log_location_access: logLocation('null', { meaning: 'Access log.' }),
  log_location_debug: logLocation('null', { meaning: 'Debug log.' }),
  log_location_error: logLocation('stderr', { meaning: 'Error log.' }),
  log_location_event: logLocation('stdout', { meaning: 'Availability changes.' }),
  log_location_info: logLocation('null', { meaning: 'Info log.' }),
  log_location_warning: logLocation('stdout', { meaning: 'Warning log.' }),
  max_body_bytes: integer(16_777_216, {
    min: 1,
    meaning: 'A larger cache response, compressed or not, fails the poll.',
    isNew: true,
  }),
  max_events: integer(200, { min: 1, meaning: 'Events in `/publish/EventLog`.' }),
  member_host_name: parsedString<string | null>('', null, {
    rule: 'empty, or a host name that contains {member} and may contain {group}',
    as: (value) => (value === '' ? null : MEMBER_HOST_NAME.test(value) ? value : undefined),
    meaning:
      'Host name of each member in an assignment document, such as `{member}.{group}.example.net`. It is [looked up](../concepts/host-names.md#members-of-groups) if the member fails at its listed address. The operator sets it.',
    isNew: true,
  }),
  metrics_per_cache: boolean(false, {
    meaning: 'Report metrics per cache, not only per cachegroup.',
    isNew: true,
  }),
  monitor_config_polling_interval_ms: milliseconds(5000, {
    min: 1,
    meaning: 'Interval for polling Traffic Ops, until `tm.polling.interval` overrides it.',
  }),
  peer_optimistic_quorum_min: signedInteger(0, {
    meaning:
      'Peers that this monitor must reach. With fewer, `/publish/CrStates` (except `?raw`) returns 503 and `/readyz` fails for up to a minute. Needs two or more peers; in distributed mode only the own group counts. Never require all peers: one restart would fail the others. 0 or less disables this.',
    inGo: 'stale and removed peers count, and the result flaps.',
  }),
  second_opinion_ms: milliseconds(1000, {
    meaning:
      'Time that other groups get for a [second opinion](../concepts/distributed-mode.md#a-second-opinion) on an unreachable cache, beyond the measured delays. 0 or `pessimistic` disables this.',
    isNew: true,
  }),
  serve_read_timeout_ms: milliseconds(10_000, { meaning: 'Timeout for receiving a request; 0 means none.' }),
  serve_write_timeout_ms: milliseconds(10_000, {
    meaning: 'Timeout for sending a response, or one chunk of it; 0 means none.',
    inGo: 'always the whole response.',
  }),
  service_account_dir: string('/var/run/secrets/kubernetes.io/serviceaccount', {
    type: 'path',
    meaning: 'Directory with `token`, `ca.crt` and `namespace` for `assignment_config_map`.',
    isNew: true,
  }),
  short_hostname_override: string('', {
    meaning: "This monitor's name in Traffic Ops. Empty means the hostname up to the first dot.",
  }),
  site: optionalString({
    meaning:
      "This monitor's [site](../concepts/sites.md), named after a cachegroup. Turns on distributed mode, and needs the three `site_…_file` keys.",
    isNew: true,
  }),
  site_ca_file: optionalString({
    type: 'path',
    meaning: 'The only authorities trusted between sites.',
    isNew: true,
  }),
  site_cert_file: optionalString({
    type: 'path',
    meaning: "This site's certificate, as server and as client, with any intermediate ones.",
    isNew: true,
  }),
  site_failover_ms: milliseconds(15_000, {
    meaning:
      'If another site is silent for this long, the nearest sites poll its caches until it returns. 0 disables this.',
    isNew: true,
  }),
  site_key_file: optionalString({ type: 'path', meaning: 'The key of `site_cert_file`.', isNew: true }),
  site_listener: parsedString(':8443', ':8443', {
    type: 'listen address',
    rule: LISTEN_RULE,
    as: (value) => (listenAddress(value) ? value : undefined),
    meaning: 'The listen address for other sites, used only with `site`.',
    isNew: true,
  }),
  snapshot_seed_dir: optionalString({
    type: 'path',
    meaning:
      'Directory with `tmconfig.json.gz` and `crconfig.json.gz`. They apply if they are newer than the backup files, at startup and while Traffic Ops fails.',
    isNew: true,
  }),
  snapshot_shrink_hold_ms: milliseconds(SHRINK_HOLD_MS, {
    meaning:
      'Time to [hold back](../guides/traffic-ops.md#snapshots-that-are-held-back) a snapshot that drops many caches. With 0, no snapshot is held back for any reason, and none gets a trial.',
    isNew: true,
  }),
  stat_buffer_interval_ms: milliseconds(0, {
    meaning: 'Added to `stat_flush_interval_ms`. Raise it if many clients request large statistics.',
    inGo: 'delays verdicts too.',
  }),
  stat_flush_interval_ms: milliseconds(200, {
    meaning: 'Time for which statistics responses up to 256 KiB are cached.',
    inGo: 'the time to collect a batch.',
  }),
  stat_polling: boolean(true, {
    meaning: 'Also poll all statistics.',
    inGo: 'refused with `distributed_polling`.',
  }),
  stat_polling_on_demand: boolean(false, {
    meaning:
      'If `stat_polling` is false, still poll statistics [while a limit needs them](../guides/traffic-router.md#statistics).',
    isNew: true,
  }),
  statsd_address: parsedString<HostPort | null>('', null, {
    type: 'host:port',
    rule: `empty (off), ${STATSD_RULE}`,
    as: (address) => (address === '' ? null : statsdAddress(address)),
    meaning: 'UDP `host:port` of statsd (DogStatsD tags).',
    isNew: true,
  }),
  statsd_interval_ms: milliseconds(10_000, {
    min: 100,
    meaning: 'Interval for sending to statsd and mdm.',
    isNew: true,
  }),
  statsd_mdm_account: parsedString('*', '*', {
    as: anyIfEmpty,
    meaning: 'Geneva account.',
    isNew: true,
  }),
  statsd_mdm_namespace: parsedString('*', '*', {
    as: anyIfEmpty,
    meaning: 'Geneva namespace.',
    isNew: true,
  }),
  statsd_mdm_socket: optionalString({
    type: 'path',
    meaning: "Unix socket of Azure's [mdm agent](metrics.md#mdm), usually `/var/etw/mdm_statsd.socket`.",
    isNew: true,
  }),
  static_file_dir: parsedString<string | null>('', null, {
    type: 'path',
    as: (dir) => (dir === '' || path.resolve(dir) === GO_STATIC_DIR ? null : dir),
    meaning:
      "Directory whose `index.html`, `script.js` and `style.css` replace the web UI. Go's default `/opt/traffic_monitor/static/` is ignored.",
  }),
  tmconfig_backup_file: string('/opt/traffic_monitor/tmconfig.backup', {
    type: 'path',
    meaning:
      'Copy of the monitoring config, for starting without Traffic Ops. Holds and the history are saved beside it.',
  }),
  traffic_ops_disk_retry_max: integer(2, {
    meaning: 'Failed login retries before the backup files are used, if both exist.',
  }),
  traffic_ops_max_bytes: integer(MAX_RESPONSE_BYTES, {
    min: 1,
    meaning: 'A larger Traffic Ops response, compressed or not, is refused; the next poll is a minute later.',
    isNew: true,
  }),
  traffic_ops_max_retry_interval_ms: milliseconds(60_000, {
    meaning: 'Maximum pause between logins. Unless it exceeds the minimum, every pause is 30 s.',
  }),
  traffic_ops_min_retry_interval_ms: milliseconds(100, {
    meaning: 'First pause between logins; doubles with each failure. With 0, every pause is 30 s.',
  }),
  uplink: optionalString({
    meaning:
      "A name for this monitor's [uplink](../concepts/distributed-mode.md#groups-that-share-an-uplink), such as its data centre. Monitors with the same name share one, and those with different names do not. If either has none, [they guess](../internals/own-network.md#what-is-beyond-the-uplink).",
    isNew: true,
  }),
};
