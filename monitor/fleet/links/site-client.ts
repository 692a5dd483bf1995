import {
  HttpClient,
  type HttpClientOptions,
  type HttpResponse,
  type RequestOptions,
} from '../../../common/http/client.ts';
import { isSiteUrl } from '../../../common/sites/site-names.ts';
import { certificateProblem, type SitePem } from './certificate.ts';

/** The site port sends this header with its 403, so that a refused certificate does not look like a partition. */
export const REFUSAL_HEADER = 'certificate-problem';

/** Two sites reach each other, but one does not accept the other's certificate. */
export class CertificateError extends Error {
  override readonly name = 'CertificateError';
  /** Makes it a failure of the class `tls`. */
  readonly code = 'SITE_CERTIFICATE';
}

/** A load balancer may choose a monitor that is starting or has just stopped. The next connection gets another. */
const ATTEMPTS = 3;

const CONNECT_TIMEOUT_MS = 5000;

/** Sends requests to the ports of other sites, with this site's current certificate. */
class SiteClient {
  readonly #client: HttpClient;
  readonly #currentPem: () => SitePem;
  #pem: SitePem | null = null;

  constructor(currentPem: () => SitePem, options: HttpClientOptions) {
    this.#currentPem = currentPem;
    this.#client = new HttpClient({
      connectTimeoutMs: CONNECT_TIMEOUT_MS,
      ...options,
      // A resumed session would skip the check of the certificates.
      get tls() {
        return { ...currentPem(), maxCachedSessions: 0 };
      },
    });
  }

  /** @throws CertificateError, or the errors of `HttpClient` */
  async get(url: string, options: RequestOptions): Promise<HttpResponse> {
    if (this.#pem !== this.#currentPem()) this.#client.drain();
    this.#pem = this.#currentPem();
    for (let attempt = 1; ; attempt++) {
      try {
        const response = await this.#send(url, options);
        if (response.statusCode !== 503 || attempt === ATTEMPTS) return response;
        await response.body.dump();
      } catch (error) {
        if (options.signal.aborted || error instanceof CertificateError || attempt === ATTEMPTS) throw error;
      }
    }
  }

  close(): Promise<void> {
    return this.#client.close();
  }

  async #send(url: string, options: RequestOptions): Promise<HttpResponse> {
    const { origin, pathname, search } = new URL(url);
    const response = await this.#client
      .send({ ...options, method: 'GET', origin, path: pathname + search })
      .catch((error: NodeJS.ErrnoException) => {
        const problem = certificateProblem(String(error.code));
        throw problem === null ? error : new CertificateError(`its certificate ${problem}`);
      });
    const refusal = response.headers[REFUSAL_HEADER];
    if (refusal === undefined) return response;
    await response.body.dump();
    const problem = certificateProblem(String(refusal)) ?? `is invalid (${String(refusal).slice(0, 80)})`;
    throw new CertificateError(`it refuses this site's certificate, which ${problem}`);
  }
}

export type Getter = Pick<HttpClient, 'get'>;

/** One client for the monitors of this site, and one for other sites. */
export class MonitorClients {
  readonly #local: HttpClient;
  readonly #sites: SiteClient | null;

  /** @param sitePem returns this site's current certificate; absent without the key `site` */
  constructor(options: HttpClientOptions, sitePem?: () => SitePem) {
    this.#local = new HttpClient(options);
    this.#sites = sitePem === undefined ? null : new SiteClient(sitePem, options);
  }

  /** Choose before following a redirect: a monitor of this site may redirect to https too. */
  for(url: string): Getter {
    return this.#sites !== null && isSiteUrl(url) ? this.#sites : this.#local;
  }

  async close(): Promise<void> {
    await Promise.all([this.#local.close(), this.#sites?.close()]);
  }
}
