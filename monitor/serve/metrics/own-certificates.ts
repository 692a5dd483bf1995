import type { X509Certificate } from 'node:crypto';
import { certificatesIn, isSuperseded } from '../../../common/pem.ts';
import type { OpsSettings } from '../../config/settings.ts';
import { type MetricValue, one } from './text.ts';

/** The certificates in use. The texts are PEM, and null if there is none. */
export interface CertificatesInUse {
  readonly https: string | null;
  readonly polls: { readonly cert: string | null; readonly ca: string | null };
  readonly ops: Pick<OpsSettings, 'clientCertificate' | 'ca' | 'insecure'>;
}

/** Finds when the monitor's own certificates expire. Parses each text once, because a CA file can be large. */
export class OwnCertificates {
  readonly #parsed = new Map<string, { readonly pem: string; readonly values: MetricValue[] }>();

  /** Returns the values of `tm_certificate_expiry_timestamp_seconds`. */
  expiries({ https, polls, ops }: CertificatesInUse): MetricValue[] {
    return [
      ...this.#expiry('https', https, chainExpiryMs),
      ...this.#expiry('cache_polling', polls.cert, chainExpiryMs),
      ...this.#expiry('cache_polling_ca', polls.ca, authoritiesExpiryMs),
      ...this.#expiry('traffic_ops', ops.clientCertificate?.cert ?? null, chainExpiryMs),
      ...this.#expiry('traffic_ops_ca', ops.insecure ? null : (ops.ca ?? null), authoritiesExpiryMs),
    ];
  }

  #expiry(certificate: string, pem: string | null, expiryMs: typeof chainExpiryMs): MetricValue[] {
    if (pem === null) return [];
    const known = this.#parsed.get(certificate);
    if (known?.pem === pem) return known.values;
    let values: MetricValue[] = [];
    try {
      values = one(expiryMs(certificatesIn(pem)) / 1000, { certificate });
    } catch {
      // A broken ca.crt has no date. It must not fail the scrape, and `--check` reports it.
    }
    this.#parsed.set(certificate, { pem, values });
    return values;
  }
}

const endMs = ({ validToDate }: X509Certificate): number => validToDate.getTime();

const chainExpiryMs = (chain: readonly X509Certificate[]): number =>
  Math.min(...chain.filter((each, index) => index === 0 || !isSuperseded(each, chain)).map(endMs));

/** The last expiry, because bundles often keep old CAs that nothing uses. */
const authoritiesExpiryMs = (authorities: readonly X509Certificate[]): number =>
  Math.max(...authorities.map(endMs));
