import fs from 'node:fs';
import path from 'node:path';
import { runRpmbuild } from '../../packages/rpm.ts';

const place = '/opt/traffic_monitor';
const logs = '/var/log/traffic_monitor';

/** The Go monitor's init script, minus the functions that Debian lacks. */
const initScript = `#!/bin/sh
### BEGIN INIT INFO
# Provides:          traffic_monitor
# Required-Start:    $network $local_fs
# Required-Stop:     $network $local_fs
# Default-Start:     3 4 5
# Default-Stop:      0 1 2 6
# Short-Description: start and stop Traffic Monitor
### END INIT INFO
case "$1" in
  start) ${place}/bin/traffic_monitor >/dev/null 2>&1 & echo $! >/run/traffic_monitor.pid ;;
  stop) kill "$(cat /run/traffic_monitor.pid)" ;;
esac
`;

/** The package brings its own Node.js, because the machine may not see the tests' copy. */
const node = `${place}/bin/node`;

/**
 * A fake Go monitor: it runs as root, writes a log and a backup, and listens on port 80. It relays the shadow
 * monitor's verdicts.
 */
const program = `#!${node}
const fs = require('node:fs');
fs.appendFileSync('${place}/var/log/traffic_monitor.log', 'the Go monitor has started\\n');
fs.writeFileSync('${place}/crconfig.backup', '');
require('node:http').createServer(async ({ url }, answer) => {
  const isStates = url.startsWith('/publish/CrStates');
  answer.end(isStates ? await (await fetch('http://127.0.0.1:8080' + url)).text() : 'the Go monitor');
}).listen(80);
`;

/** Some of the settings in `conf/traffic_monitor.cfg` of the Go monitor's package. */
const settings = {
  short_hostname_override: 'tm-01',
  log_location_error: `${logs}/traffic_monitor.log`,
  // Goes through the symlink, as the config of older Go monitors does.
  log_location_warning: `${place}/var/log/traffic_monitor.log`,
  static_file_dir: `${place}/static/`,
};

/** Builds a fake Go monitor package with this `traffic_ops.cfg`, and returns its path. */
export function buildGoMonitor(folder: string, opsCfg: string): string {
  const files = {
    [`${place}/conf/traffic_monitor.cfg`]: JSON.stringify(settings),
    [`${place}/conf/traffic_ops.cfg`]: opsCfg,
    [`${place}/static/index.html`]: 'the page of the Go monitor',
    [`${place}/static/script.js`]: '',
    [`${place}/static/style.css`]: '',
    [`${place}/bin/traffic_monitor`]: program,
    '/etc/init.d/traffic_monitor': initScript,
    '/etc/logrotate.d/traffic_monitor': `${logs}/traffic_monitor.log {\n        copytruncate\n}\n`,
  };
  const staged = path.join(folder, 'go-monitor');
  for (const [name, text] of Object.entries(files)) {
    fs.mkdirSync(path.dirname(path.join(staged, name)), { recursive: true });
    fs.writeFileSync(path.join(staged, name), text);
  }
  fs.copyFileSync(process.execPath, path.join(staged, node));
  fs.mkdirSync(path.join(staged, logs), { recursive: true });
  fs.mkdirSync(path.join(staged, place, 'var'));
  fs.symlinkSync(logs, path.join(staged, place, 'var/log'));
  return runRpmbuild(path.join(import.meta.dirname, 'go-monitor.spec'), folder, {
    staged,
    _binary_payload: 'w0.ufdio',
  });
}
