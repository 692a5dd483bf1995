import path from 'node:path';
import { MAX_ANSWER_BYTES } from '../../common/traffic-ops/answer-body.ts';
import { SHRINK_HOLD_MS } from '../../common/traffic-ops/shrink-guard.ts';
import {
  flag,
  healthProtocol,
  logLocation,
  milliseconds,
  protocol,
  signed,
  text,
  textAs,
  whole,
} from './key-kinds.ts';
import { MONITOR_RULE, type MonitorAddress, monitorAddress } from './monitor-address.ts';
import type { StatsdAddress } from './settings.ts';
import { STATSD_RULE, statsdAddress } from './statsd-address.ts';
import { typedNames } from './typed-names.ts';
import { WEB_ADDRESS_RULE, webAddress } from './web-address.ts';

/** The default in the config file of the Go monitor's package, so it does not mean that a user chose it. */
const GO_PAGE = '/opt/traffic_monitor/static';

const anyIfEmpty = (name: string): string => (name === '' ? '*' : name);

/**
 * The keys of `traffic_monitor.cfg`: reference 1.2. The table of docs/configuration.md is generated from the
 * `meaning` texts; a test compares them.
 */
export const MONITOR_KEYS = {
  alertmanager_url: textAs<string | null>('', null, {
    type: 'URL',
    rule: WEB_ADDRESS_RULE,
    secret: true,
    as: webAddress,
    meaning:
      'Address at which people open Alertmanager in their browser. The web UI then links a failed cache, cachegroup or delivery service to a new silence: [page.md](page.md#silences). The monitor itself never connects to it.',
    differs: 'Not in Go.',
  }),
  assignment_config_map: textAs<string | null>('', null, {
    as: (name) => (name === '' ? null : name),
    meaning:
      "Name of a ConfigMap in the pod's namespace whose key `assignment.json` holds an assignment document: [distributed.md](distributed.md). The monitor follows it through the Kubernetes API. If `assignment_file` is set too, the document with the higher revision counts. The monitor also renews a Lease of its own name. Turns on distributed mode.",
    differs: 'Not in Go.',
  }),
  assignment_file: textAs<string | null>('', null, {
    type: 'path',
    as: (file) => (file === '' ? null : file),
    meaning:
      'Assignment document, which says which group polls what: [distributed.md](distributed.md). YAML if its name ends in `.yaml` or `.yml`, otherwise JSON. The monitor follows changes while it runs. Turns on distributed mode.',
    differs: 'Not in Go.',
  }),
  bandwidth_history_polls: whole(0, {
    meaning:
      'The bandwidth of a cache, which thresholds see, is the mean over this many polls. With fewer polls, an overload shows sooner, but a short burst can take a cache down. 0: `history.count` of its profile.',
    differs: 'Not in Go, which always uses `history.count`.',
  }),
  cache_polling_ca_file: textAs<string | null>('', null, {
    type: 'path',
    as: (file) => (file === '' ? null : file),
    meaning:
      'Certificates (PEM) of authorities that may sign the certificates of caches, if `health.polling.url` is an https URL. Those that the system trusts may sign them too. The monitor does not start if the file cannot be used. When it is replaced, the monitor uses the new one within seconds; if that is broken, the last good one stays in use. Does not apply to peers.',
    differs: 'Not in Go, which accepts only authorities that the system trusts.',
  }),
  cache_polling_protocol: protocol('both', {
    meaning:
      'IP family over which caches are polled; with `both` in turn. Over a family that is not polled, no cache is available, so routers answer no DNS queries for its addresses. With `ipv4forboth` and `ipv6forboth`, the result over the one family counts for the other too: use them if the network of the monitors lacks a family that clients have. Does not apply to peers.',
    differs: '`ipv4forboth` and `ipv6forboth` are not in Go, which does not start with them.',
  }),
  crconfig_backup_file: text('/opt/traffic_monitor/crconfig.backup', {
    type: 'path',
    meaning:
      'Copy of the CDN snapshot (CRConfig) on disk, used at a start while Traffic Ops cannot be reached.',
  }),
  crconfig_history_count: whole(100, {
    min: 1,
    meaning: 'How many snapshots `/api/crconfig-history` keeps.',
    differs: '0 is refused; Go accepts it, and exits later.',
  }),
  developer_caches: textAs<readonly string[]>('', [], {
    rule: 'empty, or names in one string, e.g. "edge-1, edge-2"',
    as: (text) => {
      const names = typedNames(text);
      // As if it were empty, this monitor would poll the whole CDN.
      return names.length === 0 && text !== '' ? undefined : names;
    },
    meaning:
      'For development: poll only these caches of a running CDN, and get the verdicts on all others from its monitors: [distributed.md](distributed.md#a-developers-monitor). The name of a cachegroup stands for all of its caches. Turns on distributed mode.',
    differs: 'Not in Go. To turn it on or off needs a restart.',
  }),
  developer_monitor: textAs<MonitorAddress | null>('', null, {
    type: 'host:port',
    rule: MONITOR_RULE,
    as: (address) => (address === '' ? null : monitorAddress(address)),
    meaning:
      'The monitor to ask; needs `developer_caches`. Empty: the `ONLINE` Traffic Monitors of the CDN in Traffic Ops, in turn.',
    differs: 'Not in Go.',
  }),
  distributed_polling: flag(false, {
    meaning:
      'Poll only the cachegroups of the own group, and get the other verdicts from the other groups: [distributed.md](distributed.md). The groups are computed from the Traffic Monitors of the snapshot, unless there is an `assignment_file`.',
    differs: 'A change needs a restart.',
  }),
  drain_ms: milliseconds(5000, {
    meaning: 'How long the monitor still answers after SIGTERM. `/readyz` already fails during this time.',
    differs: 'Not in Go, which stops at once.',
  }),
  group_failover_ms: milliseconds(60_000, {
    meaning:
      "If no monitor of another group answers for this long, this monitor polls that group's caches itself, until the group is back. Somewhat later it does the same with a single cache that no group reports. 0: never.",
    differs: 'Not in Go, which serves their last states forever.',
  }),
  handover_timeout_ms: milliseconds(60_000, {
    min: 1,
    meaning:
      'A cache that has moved to another group is still polled here until that group reports it. If that group answers for this long without reporting the cache, a warning names the cache.',
    differs: 'Not in Go, which stops polling at once.',
  }),
  health_flush_interval_ms: milliseconds(200, {
    min: 1,
    meaning: 'Longest time until a health result appears in the answers.',
    differs: '0 is refused; Go crashes on the first health result.',
  }),
  health_protocol: healthProtocol('optimistic', {
    meaning:
      'How the verdicts of this monitor and its peers are combined. `optimistic`: a cache is up if any of them sees it up. `pessimistic`: a cache is up only if all that see it see it up.',
    differs: 'Not in Go, which is always optimistic.',
  }),
  http_polling_format: text('text/json', { meaning: '`Accept` header of polls of caches and peers.' }),
  http_timeout_ms: milliseconds(2000, {
    min: 1,
    meaning:
      'Time limit for a poll of a peer, from connecting to the last byte. Does not apply to caches: each uses the `health.connection.timeout` of its profile.',
    differs: '0 is refused.',
  }),
  lease_duration_ms: milliseconds(10_000, {
    min: 1000,
    meaning:
      'The operator treats a monitor as dead if it has not renewed its Lease for this long. The monitor renews it five times as often, and at least every 2 s. The operator sets this key for its monitors. A change needs a restart.',
    differs: 'Not in Go.',
  }),
  log_location_access: logLocation('null', { meaning: 'The access log.' }),
  log_location_debug: logLocation('null', { meaning: 'The debug log.' }),
  log_location_error: logLocation('stderr', { meaning: 'The error log.' }),
  log_location_event: logLocation('stdout', { meaning: 'The log of availability changes.' }),
  log_location_info: logLocation('null', { meaning: 'The info log.' }),
  log_location_warning: logLocation('stdout', { meaning: 'The warning log.' }),
  max_body_bytes: whole(16_777_216, {
    min: 1,
    unit: 'bytes',
    meaning: 'If the answer of a cache is larger than this, compressed or uncompressed, the poll fails.',
    differs: 'Not in Go, which reads without a limit.',
  }),
  max_events: whole(200, {
    min: 1,
    meaning: 'How many events `/publish/EventLog` keeps.',
    differs: '0 is refused; Go crashes on the first event.',
  }),
  metrics_per_cache: flag(false, {
    meaning: '`/metrics` and statsd report each single cache too, not only cachegroups.',
    differs: 'Not in Go.',
  }),
  monitor_config_polling_interval_ms: milliseconds(5000, {
    min: 1,
    meaning:
      'How often to ask Traffic Ops for a new config, until its parameter `tm.polling.interval` sets this.',
    differs: '0 is refused; Go crashes at start.',
  }),
  peer_optimistic_quorum_min: signed(0, {
    meaning:
      'Needs two or more peers. While fewer than this many peers are available, `/publish/CrStates` answers 503 (`?raw` does not). `/readyz` fails too, but for a minute at most. Peers are the other monitors of the CDN; in distributed mode only those of the own group. Do not require all peers: then every restart of one makes all the others answer 503. 0 or negative: off.',
    differs: 'Only peers of the config with a recent good answer count, and the result does not flap.',
  }),
  second_opinion_ms: milliseconds(1000, {
    meaning:
      'In distributed mode: before a cache is reported as down because this monitor cannot reach it, monitors of other groups poll it too, and may take this long to answer. The cache stays available while any of them sees it healthy: [distributed.md](distributed.md#a-second-opinion). 0: others are not asked, as with the `health_protocol` `pessimistic`.',
    differs: 'Not in Go.',
  }),
  serve_read_timeout_ms: milliseconds(10_000, {
    meaning: 'Longest time to receive a request. 0: no limit.',
  }),
  serve_write_timeout_ms: milliseconds(10_000, {
    meaning: 'Longest time to send an answer, or one piece of an answer that is sent in chunks. 0: no limit.',
    differs: 'Go cuts off every answer after this time.',
  }),
  service_account_dir: text('/var/run/secrets/kubernetes.io/serviceaccount', {
    type: 'path',
    meaning:
      'Directory with `token`, `ca.crt` and `namespace`, as Kubernetes mounts it. Used for `assignment_config_map`.',
    differs: 'Not in Go.',
  }),
  short_hostname_override: text('', {
    meaning:
      "This monitor's name in Traffic Ops. Empty: the host name of the operating system, up to the first dot.",
    differs: 'In distributed mode a change needs a restart.',
  }),
  snapshot_seed_dir: textAs<string | null>('', null, {
    type: 'path',
    as: (dir) => (dir === '' ? null : dir),
    meaning:
      'Directory with a compressed snapshot: `tmconfig.json.gz` and `crconfig.json.gz`. At a start, the monitor makes the backup files from it if they are missing, unreadable or older.',
    differs: 'Not in Go.',
  }),
  snapshot_shrink_hold_ms: milliseconds(SHRINK_HOLD_MS, {
    meaning:
      'If a new snapshot lacks ten or more of the caches in force, and more than a quarter of them, it is used only after Traffic Ops has served it for this long. If monitors could not poll more than a quarter of them, it is not used: [traffic-ops.md](traffic-ops.md). 0: every snapshot is used at once.',
    differs: 'Not in Go, which uses it at once.',
  }),
  stat_buffer_interval_ms: milliseconds(0, {
    meaning: 'Added to `stat_flush_interval_ms`. Raise it if many clients request large statistics.',
    differs: 'Go collects stat results for this long before it processes them, which delays verdicts too.',
  }),
  stat_flush_interval_ms: milliseconds(200, {
    meaning:
      'How long an answer with statistics is reused for the same request. Together with `stat_buffer_interval_ms`, this is the longest time until a stat result appears in the answers.',
    differs: 'In Go: the longest time to collect one batch of stat results.',
  }),
  stat_polling: flag(true, {
    meaning: 'Poll the stat URL of each cache too, which has all statistics, not only the health URL.',
    differs: 'A change needs a restart. Go refuses true with `distributed_polling`.',
  }),
  statsd_address: textAs<StatsdAddress | null>('', null, {
    type: 'host:port',
    rule: `empty (off), ${STATSD_RULE}`,
    as: (address) => (address === '' ? null : statsdAddress(address)),
    meaning: 'Where to send all metrics by UDP, for statsd with DogStatsD tags.',
    differs: 'Not in Go.',
  }),
  statsd_interval_ms: milliseconds(10_000, {
    min: 100,
    meaning: 'How often metrics are sent to `statsd_address` and `statsd_mdm_socket`.',
    differs: 'Not in Go.',
  }),
  statsd_mdm_account: textAs('*', '*', {
    as: anyIfEmpty,
    meaning: 'Account in Geneva for the metrics that are sent to `statsd_mdm_socket`. Empty: `*`.',
    differs: 'Not in Go.',
  }),
  statsd_mdm_namespace: textAs('*', '*', {
    as: anyIfEmpty,
    meaning: 'Namespace in Geneva for these metrics. Empty: `*`.',
    differs: 'Not in Go.',
  }),
  statsd_mdm_socket: textAs<string | null>('', null, {
    type: 'path',
    as: (socket) => (socket === '' ? null : socket),
    meaning:
      "Unix socket of mdm, the metrics agent of Azure's Geneva, usually `/var/etw/mdm_statsd.socket`. All metrics are sent there in its own form of statsd: [metrics.md](metrics.md#mdm). Works with and without `statsd_address`.",
    differs: 'Not in Go.',
  }),
  static_file_dir: textAs<string | null>('', null, {
    type: 'path',
    as: (dir) => (dir === '' || path.resolve(dir) === GO_PAGE ? null : dir),
    meaning:
      'Directory with `index.html`, `script.js` and `style.css`. Empty or unreadable: the built-in page.',
    differs:
      'Default in Go: `/opt/traffic_monitor/static/`. The config file of its package names this directory too; here it means the built-in page.',
  }),
  tmconfig_backup_file: text('/opt/traffic_monitor/tmconfig.backup', {
    type: 'path',
    meaning: 'Copy of the monitoring config on disk, used at a start while Traffic Ops cannot be reached.',
  }),
  traffic_ops_disk_retry_max: whole(2, {
    meaning:
      'The backup files are used after this many failed logins, not counting the first, if both files exist.',
  }),
  traffic_ops_max_bytes: whole(MAX_ANSWER_BYTES, {
    min: 1,
    unit: 'bytes',
    meaning:
      'If an answer of Traffic Ops is larger than this, compressed or uncompressed, it is refused, and the next poll is a minute later.',
    differs: 'Not in Go, which reads without a limit.',
  }),
  traffic_ops_max_retry_interval_ms: milliseconds(60_000, {
    meaning:
      'Longest pause between logins. If it is not more than the shortest pause, the pause is always 30 s.',
  }),
  traffic_ops_min_retry_interval_ms: milliseconds(100, {
    meaning: 'Shortest pause between logins; it doubles with each failure. 0: the pause is always 30 s.',
  }),
};
