import { KubeApi } from '../../kube/api.ts';
import { watchConfigMap } from '../../kube/config-map-watch.ts';
import { InClusterCredentials, ownNamespace } from '../../kube/credentials.ts';
import { CONFIG_MAPS, type ConfigMap } from '../../kube/objects.ts';
import type { Reflector } from '../../kube/reflector.ts';
import { KubeTransport } from '../../kube/transport.ts';
import type { Log } from '../../log.ts';
import { decodeText } from '../../text-encoding.ts';
import type { CdnFile, FileVersion } from './cdn-file.ts';

/** The key of the CDN file in its ConfigMap. */
const KEY = 'cdn.yaml';

export interface FileInConfigMapOptions {
  readonly api: KubeApi;
  readonly namespace: string;
  readonly name: string;
  readonly log: Log;
  /** Releases what `api` needs. */
  readonly onClose?: () => Promise<void>;
}

/**
 * A CDN file in a ConfigMap. It is watched through the API, because a mounted ConfigMap lags by a minute or more.
 * While the API server is unreachable, the last version stays.
 */
export class FileInConfigMap implements CdnFile {
  readonly name: string;
  readonly #options: FileInConfigMapOptions;
  readonly #reflector: Reflector<ConfigMap>;
  #version: FileVersion | null = null;

  constructor(options: FileInConfigMapOptions) {
    this.name = `ConfigMap ${options.namespace}/${options.name}`;
    this.#options = options;
    this.#reflector = watchConfigMap({ ...options, onChange: () => {} });
    this.#reflector.start();
  }

  async read(): Promise<FileVersion | null> {
    if (!this.#reflector.isSynced) return null;
    const { namespace, name } = this.#options;
    const map = this.#reflector.store.get(`${namespace}/${name}`);
    if (map === undefined) return { problem: `it does not exist; create it with the key ${KEY}` };
    // kubectl stores a file that is not UTF-8 as binary data.
    const binary = map.binaryData?.[KEY];
    const text = binary === undefined ? map.data?.[KEY] : decodeText(Buffer.from(binary, 'base64'));
    if (text === undefined) return { problem: `it has no key ${KEY}; add it` };
    if (this.#version === null || !('text' in this.#version) || this.#version.text !== text)
      this.#version = { text, changedMs: await this.#changedMs() };
    return this.#version;
  }

  async close(): Promise<void> {
    await this.#reflector.stop();
    await this.#options.onClose?.();
  }

  /** The API server's time of the last change gives the operator and all monitors the same date. */
  async #changedMs(): Promise<number> {
    const { api, namespace, name } = this.#options;
    const found = await api.getManagers(CONFIG_MAPS, { namespace, name }).catch(() => null);
    const times = (found?.managedFields ?? [])
      .map(({ time = '' }) => Date.parse(time))
      .filter(Number.isFinite);
    return times.length > 0 ? Math.max(...times) : Date.now();
  }
}

/**
 * Opens a ConfigMap in this pod's namespace, with the service account whose files are in `directory`.
 *
 * @throws Error if this is not a pod with a service account
 */
export async function openInPod(
  name: string,
  {
    directory,
    userAgent,
    log,
  }: { readonly directory: string; readonly userAgent: string; readonly log: Log },
): Promise<CdnFile> {
  const credentials = new InClusterCredentials(process.env, directory);
  const namespace = await ownNamespace(directory);
  const transport = new KubeTransport({ credentials, userAgent });
  const api = new KubeApi({ transport, limit: null });
  return new FileInConfigMap({ api, namespace, name, log, onClose: () => transport.close() });
}
