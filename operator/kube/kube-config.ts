import type { RequestOptions } from 'node:https';
import path from 'node:path';
import { KubeConfig } from '@kubernetes/client-node';
import {
  type Access,
  type Credentials,
  InClusterCredentials,
  ownNamespace,
  type TlsAccess,
} from '../../common/kube/credentials.ts';
import { messageOf } from '../../common/log.ts';

/** The cluster, our credentials for it, and our namespace. */
export interface ClusterAccess {
  readonly credentials: Credentials;
  /** The namespace of the pod, or of the kubeconfig's context. */
  readonly namespace: string;
}

/** Tokens and certificates are reread at this interval. The library caches tokens from exec plugins. */
const REREAD_MS = 60_000;

/**
 * Finds the cluster as every Kubernetes client does: by the kubeconfig in `KUBECONFIG`, or the service
 * account of the pod, or `~/.kube/config`.
 *
 * @throws Error that says what to do, if there is no kubeconfig or it cannot be used
 */
export async function findCluster(
  environment: Readonly<Record<string, string | undefined>>,
): Promise<ClusterAccess> {
  const { KUBECONFIG = '', KUBERNETES_SERVICE_HOST = '' } = environment;
  if (KUBECONFIG === '' && KUBERNETES_SERVICE_HOST !== '') {
    return { credentials: new InClusterCredentials(environment), namespace: await ownNamespace() };
  }
  let config: KubeConfig;
  try {
    config = KUBECONFIG === '' ? loadDefault() : loadFiles(KUBECONFIG.split(path.delimiter).filter(Boolean));
  } catch (error) {
    throw new Error(`kubeconfig not usable: ${messageOf(error)}`, { cause: error });
  }
  const namespace = config.getContextObject(config.currentContext)?.namespace ?? 'default';
  return { credentials: new KubeConfigCredentials(config), namespace };
}

function loadFiles(files: readonly string[]): KubeConfig {
  const config = new KubeConfig();
  for (const [index, file] of files.entries()) {
    if (index === 0) {
      config.loadFromFile(file);
      continue;
    }
    const more = new KubeConfig();
    more.loadFromFile(file);
    // The first file that sets a value wins, as in kubectl.
    config.mergeConfig(more, true);
  }
  return config;
}

/** The library returns this server if it finds no kubeconfig. */
const FALLBACK_SERVER = 'http://localhost:8080';

function loadDefault(): KubeConfig {
  const config = new KubeConfig();
  config.loadFromDefault();
  if (config.getCurrentCluster()?.server === FALLBACK_SERVER)
    throw new Error('no file found, and this process is not in a pod; set KUBECONFIG to the path of a file');
  return config;
}

/** Credentials from a kubeconfig: certificates, tokens, passwords, or a command that prints them. */
export class KubeConfigCredentials implements Credentials {
  readonly server: string;
  readonly #config: KubeConfig;
  #access: Access | null = null;
  #tls: TlsAccess = {};
  #readMs = 0;

  /** @throws Error if the current context names no cluster, or a cluster behind a proxy */
  constructor(config: KubeConfig) {
    const cluster = config.getCurrentCluster();
    if (cluster === null) {
      throw new Error(
        `kubeconfig: the current context "${config.currentContext}" names no cluster; set KUBECONFIG, or use "kubectl config use-context"`,
      );
    }
    if (cluster.proxyUrl !== undefined)
      throw new Error(`kubeconfig: cluster "${cluster.name}" has a proxy-url, which is not supported`);
    this.server = cluster.server.replace(/\/+$/, '');
    this.#config = config;
    // "kubectl proxy" serves plain HTTP. The library accepts it only if no certificate has to be verified.
    config.clusters = config.clusters.map((one) =>
      one.server.startsWith('http:') ? { ...one, skipTLSVerify: true } : one,
    );
  }

  async access(): Promise<Access> {
    const isFresh = performance.now() - this.#readMs < REREAD_MS;
    if (this.#access !== null && isFresh) return this.#access;
    this.#access = await this.#read();
    this.#readMs = performance.now();
    return this.#access;
  }

  invalidate(): void {
    this.#access = null;
  }

  async #read(): Promise<Access> {
    const options: RequestOptions = {};
    try {
      await this.#config.applyToHTTPSOptions(options);
    } catch (error) {
      const user = this.#config.getCurrentUser()?.name ?? '';
      throw new Error(`kubeconfig: no credentials for user "${user}": ${messageOf(error).trim()}`, {
        cause: error,
      });
    }
    const headers = Object.entries(options.headers ?? {}).map(
      ([name, value]) => [name.toLowerCase(), String(value)] as const,
    );
    const login = typeof options.auth === 'string' ? basic(options.auth) : {};
    this.#tls = sameOr(this.#tls, tlsOf(options));
    return { headers: { ...login, ...Object.fromEntries(headers) }, tls: this.#tls };
  }
}

const basic = (login: string): Record<string, string> => ({
  authorization: `Basic ${Buffer.from(login).toString('base64')}`,
});

/** Only the options that are set. */
function tlsOf({ ca, cert, key, servername, rejectUnauthorized }: RequestOptions): TlsAccess {
  const all = { ca, cert, key, servername, rejectUnauthorized };
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value !== undefined));
}

/** Returns the old object if nothing has changed, because a new one would open new connections. */
function sameOr(old: TlsAccess, read: TlsAccess): TlsAccess {
  const text = (tls: TlsAccess) => JSON.stringify(tls);
  return text(old) === text(read) ? old : read;
}
