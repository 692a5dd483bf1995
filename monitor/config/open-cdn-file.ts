import { setTimeout } from 'node:timers/promises';
import { type Log, messageOf } from '../../common/log.ts';
import { type CdnFile, CdnFileError, type FileVersion } from '../../common/snapshot/cdn-file/cdn-file.ts';
import { FileOnDisk } from '../../common/snapshot/cdn-file/file-on-disk.ts';
import { loadCdnFile } from '../../common/snapshot/feed/load-cdn-file.ts';
import type { Snapshot } from '../../common/snapshot/monitoring.ts';
import { SettingsError } from './read-keys.ts';
import { cdnFileName, type Settings, shortHostname } from './settings.ts';

interface Client {
  readonly userAgent: string;
  readonly log: Log;
}

const ATTEMPTS = 100;
const PAUSE_MS = 200;

/**
 * Opens the CDN file that the settings name.
 *
 * @throws Error for a ConfigMap, if this is not a pod with a service account
 */
export async function openCdnFile({ monitor, ops }: Settings, client: Client): Promise<CdnFile> {
  if (ops.cdnConfigMap === '') return new FileOnDisk(ops.cdnFile);
  // Only a monitor in a cluster needs this module.
  const { openInPod } = await import('../../common/snapshot/cdn-file/file-in-config-map.ts');
  return openInPod(ops.cdnConfigMap, { directory: monitor.serviceAccountDir, ...client });
}

/** Reads the CDN file once, for a start or a check. @throws {SettingsError} if it is unusable */
export async function readCdnFile(settings: Settings, client: Client): Promise<Snapshot> {
  try {
    const file = await openCdnFile(settings, client);
    const version = await firstVersion(file).finally(() => file.close());
    if ('problem' in version) throw new CdnFileError([version.problem]);
    const { cdn, monitoring, crConfig, source } = await loadCdnFile(version.text, {
      date: Math.floor(version.changedMs / 1000),
      configuredCdn: settings.ops.cdnName,
      monitorName: shortHostname(settings),
    });
    return { cdn, monitoring: monitoring.value, crConfig, source };
  } catch (error) {
    const problems = error instanceof CdnFileError ? error.problems : [messageOf(error)];
    throw new SettingsError(cdnFileName(settings.ops) ?? '', problems, { cause: error });
  }
}

async function firstVersion(file: CdnFile): Promise<FileVersion> {
  for (let attempt = 0; attempt < ATTEMPTS; attempt++) {
    const version = await file.read();
    if (version !== null) return version;
    await setTimeout(PAUSE_MS);
  }
  return { problem: `it could not be read within ${(ATTEMPTS * PAUSE_MS) / 1000} s` };
}
