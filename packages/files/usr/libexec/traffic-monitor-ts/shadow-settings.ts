/**
 * Writes the settings of the shadow monitor: those in use on this host, but with an address, logs and backup
 * files of its own.
 */
import fs from 'node:fs';

const source = '/opt/traffic_monitor/conf';
const folder = '/run/traffic-monitor-ts-shadow';

const changes = {
  'traffic_ops.cfg': { httpListener: process.env['LISTEN'] || '127.0.0.1:8080', httpsListener: '' },
  'traffic_monitor.cfg': {
    log_location_error: 'stderr',
    log_location_warning: 'stderr',
    log_location_info: 'null',
    log_location_debug: 'null',
    log_location_event: 'stdout',
    log_location_access: 'null',
    crconfig_backup_file: `${folder}/crconfig.backup`,
    tmconfig_backup_file: `${folder}/tmconfig.backup`,
  },
};

/**
 * Adds keys at the end of a settings file, because the monitor uses the last value of a repeated key. All
 * lines keep their numbers, so its errors name the right ones.
 */
export function withKeys(text: string, keys: object): string {
  const members = JSON.stringify(keys).slice(1);
  return text.replace(/(\{\s*)?\}\s*$/, (_, empty?: string) => `${empty ?? ', '}${members}`);
}

if (import.meta.main) {
  const { uid, gid } = fs.statSync(folder);
  for (const [name, keys] of Object.entries(changes)) {
    // During a reload the running monitor must not see half a file.
    const temporary = `${folder}/${name}.new`;
    fs.rmSync(temporary, { force: true });
    // `wx` follows no link that the user of the monitor may have put there.
    const file = fs.openSync(temporary, 'wx', 0o600);
    fs.writeFileSync(file, withKeys(fs.readFileSync(`${source}/${name}`, 'utf8'), keys));
    fs.fchownSync(file, uid, gid);
    fs.closeSync(file);
    fs.renameSync(temporary, `${folder}/${name}`);
  }
}
