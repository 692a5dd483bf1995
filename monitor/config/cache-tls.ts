import type { SecureContext } from 'node:tls';
import { isDeepStrictEqual } from 'node:util';
import { systemAuthorities, trustContext } from '../../common/http/trust.ts';
import { messageOf } from '../../common/log.ts';
import { timeText } from '../../common/message-text.ts';
import { certificatesIn, checkReplacement } from '../../common/pem.ts';
import { type KeyPair, parseKeyPair } from '../../common/traffic-ops/client-certificate.ts';
import type { MonitorSettings } from './settings.ts';
import { readLimitedText } from './text-file.ts';

export type TlsSettings = Pick<
  MonitorSettings,
  'cachePollingCaFile' | 'cachePollingCertFile' | 'cachePollingKeyFile'
>;

/** The extra authorities and the client certificate for polls of caches. */
export class CacheTls {
  /** The TLS context for new connections to caches, or undefined for the default one. */
  context: SecureContext | undefined;
  pair: KeyPair | null = null;
  #texts: readonly (string | null)[] = [null, null, null];

  /** The client certificate and the extra authorities in use, in PEM. */
  get certificates(): { readonly cert: string | null; readonly ca: string | null } {
    return { cert: this.pair?.cert ?? null, ca: this.#texts[0] ?? null };
  }

  /**
   * Reads the files, and returns true if they have changed.
   *
   * @throws Error that names the key of an unusable file. The last good context then stays.
   */
  async load(settings: TlsSettings): Promise<boolean> {
    const { cachePollingCaFile: caFile, cachePollingCertFile: certFile } = settings;
    const keyFile = settings.cachePollingKeyFile ?? certFile;
    const textOf = (key: string, file: string | null) =>
      file === null ? null : using(key, file, () => readLimitedText(file));
    const texts = [await textOf('ca', caFile), await textOf('cert', certFile), await textOf('key', keyFile)];
    if (isDeepStrictEqual(texts, this.#texts)) return false;
    const [ca = null, cert = null, key] = texts;
    const authorities = ca === null ? [] : await using('ca', caFile, () => certificatesIn(ca).map(String));
    const pair = await using('cert', certFile, () => {
      if (cert === null) return null;
      const found = parseKeyPair({ name: `${certFile}`, text: cert }, { name: `${keyFile}`, text: `${key}` });
      checkReplacement(this.pair, found, validityProblem);
      return found;
    });
    this.context = trustContext({
      ...(ca !== null && { ca: [...systemAuthorities(), ...authorities] }),
      ...(pair && { cert: pair.cert, key: pair.key }),
    });
    this.pair = pair;
    this.#texts = texts;
    return true;
  }
}

function validityProblem({ own: { validFromDate, validToDate } }: KeyPair): string | null {
  const now = new Date();
  return now >= validFromDate && now <= validToDate
    ? null
    : `it is valid only from ${timeText(validFromDate)} to ${timeText(validToDate)}`;
}

async function using<Result>(key: string, file: string | null, use: () => Result): Promise<Result> {
  try {
    return await use();
  } catch (error) {
    throw new Error(`"cache_polling_${key}_file": "${file}" cannot be used: ${messageOf(error)}`, {
      cause: error,
    });
  }
}
