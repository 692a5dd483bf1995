import { readFile } from 'node:fs/promises';
import path from 'node:path';
import type { TlsOptions } from '../http/client.ts';
import { messageOf } from '../log.ts';
import { type Clock, monotonicClock } from '../time.ts';

/** The headers and TLS settings for requests to the API server. */
export interface Access {
  readonly headers: Readonly<Record<string, string>>;
  /** Must stay the same object while it is unchanged, because a new object causes new connections. */
  readonly tls: TlsAccess;
}

export type TlsAccess = TlsOptions;

/** The address of the API server, and how to authenticate to it. */
export interface Credentials {
  /** The API server's URL. Behind a proxy it may have a path: `https://host:port/path`. */
  readonly server: string;
  /**
   * Called before each request, so it has to be cheap.
   *
   * @throws Error if there are no credentials
   */
  access(): Promise<Access>;
  /** Reloads the credentials before the next request. Called after a 401. */
  invalidate(): void;
}

/** The directory in which Kubernetes mounts a pod's credentials. */
export const SERVICE_ACCOUNT_DIR = '/var/run/secrets/kubernetes.io/serviceaccount';

/**
 * The same interval as in client-go. A token is valid for an hour, and Kubernetes replaces it well before
 * then.
 */
const RELOAD_INTERVAL_MS = 60_000;

/** The service account of the pod. Token and CA are files that Kubernetes replaces while we run. */
export class InClusterCredentials implements Credentials {
  readonly server: string;
  readonly #directory: string;
  readonly #clock: Pick<Clock, 'now'>;
  #access: Access | null = null;
  #tls: TlsAccess = {};
  /** Time of the last read, or null to read the files before the next request. */
  #readMs: number | null = null;

  /** @throws Error if this does not run in a pod */
  constructor(
    environment: Readonly<Record<string, string | undefined>>,
    directory: string = SERVICE_ACCOUNT_DIR,
    clock: Pick<Clock, 'now'> = monotonicClock,
  ) {
    const host = environment['KUBERNETES_SERVICE_HOST'] ?? '';
    const port = environment['KUBERNETES_SERVICE_PORT'] ?? '443';
    if (host === '')
      throw new Error(
        'KUBERNETES_SERVICE_HOST is not set: this process does not run in a pod, so it does not know the API server',
      );
    this.server = `https://${host.includes(':') ? `[${host}]` : host}:${port}`;
    this.#directory = directory;
    this.#clock = clock;
  }

  async access(): Promise<Access> {
    const isFresh = this.#readMs !== null && this.#clock.now() - this.#readMs < RELOAD_INTERVAL_MS;
    if (this.#access !== null && isFresh) return this.#access;
    try {
      this.#access = await this.#read();
      this.#readMs = this.#clock.now();
    } catch (error) {
      // The old token may still be valid. If not, the server answers 401.
      if (this.#access === null) throw error;
    }
    return this.#access;
  }

  invalidate(): void {
    this.#readMs = null;
  }

  async #read(): Promise<Access> {
    const token = (await this.#contentOf('token')).trim();
    const ca = await this.#contentOf('ca.crt');
    if (this.#tls.ca !== ca) this.#tls = { ca };
    return { headers: { authorization: `Bearer ${token}` }, tls: this.#tls };
  }

  async #contentOf(name: string): Promise<string> {
    const file = path.join(this.#directory, name);
    try {
      return await readFile(file, 'utf8');
    } catch (error) {
      throw new Error(`service account file ${file} not read: ${messageOf(error)}`, { cause: error });
    }
  }
}

/** Returns the namespace of this pod. @throws Error if the file cannot be read */
export async function ownNamespace(directory: string = SERVICE_ACCOUNT_DIR): Promise<string> {
  return (await readFile(path.join(directory, 'namespace'), 'utf8')).trim();
}
