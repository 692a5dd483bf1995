import { type CdnName, cdnName } from '../ids.ts';
import { parseDocument } from '../json/document.ts';
import { Fields } from '../json/fields.ts';
import { type Log, messageOf } from '../log.ts';
import { refusesCredentials, TrafficOpsError } from './errors.ts';
import type { GzippedDocument } from './gzipped-document.ts';
import { type Connection, TrafficOpsSession } from './session.ts';

export type { Connection } from './session.ts';

export interface TrafficOpsClientOptions {
  readonly connection: Connection;
  /** E.g. `traffic_monitor/8.1.0`. */
  readonly userAgent: string;
  /** Timeout of a single request. Defaults to 10 s, as in the Go monitor. */
  readonly timeoutMs?: number | undefined;
  /** The response size limit, or undefined for the default. */
  readonly maxBytes?: number | undefined;
  readonly now?: () => number;
  readonly log?: Pick<Log, 'warning'>;
}

export type Decode<Value> = (document: GzippedDocument) => Value | Promise<Value>;

export interface Fetched<Value> {
  readonly value: Value;
  /** The source of `value`: the `response` field, byte for byte. */
  readonly document: GzippedDocument;
  /** `ip:port` of Traffic Ops, empty if unknown. */
  readonly remoteAddress: string;
}

type Attempt<Result> = (session: TrafficOpsSession, major: 4 | 5) => Promise<Result>;

/** The sessions of one way to log in. */
interface Login {
  readonly name: 'client certificate' | 'password';
  readonly v5: TrafficOpsSession;
  readonly v4: TrafficOpsSession;
}

/**
 * The Traffic Ops API client. Every request tries API 5.0 and falls back to API 4.x after an error, the
 * snapshot request included (D9). Methods throw TrafficOpsError, with both reasons if both attempts fail.
 */
export class TrafficOpsClient {
  /** With both a certificate and a password, there are two. The one that worked last comes first. */
  #logins: readonly [Login, Login?];
  readonly #log: TrafficOpsClientOptions['log'];

  constructor(options: TrafficOpsClientOptions) {
    const { connection, userAgent, timeoutMs = 10_000, maxBytes, now = Date.now } = options;
    const loginWith = (clientCertificate: Connection['clientCertificate']): Login => {
      const common = {
        connection: { ...connection, clientCertificate },
        userAgent,
        timeoutMs,
        maxBytes,
        now,
      };
      const v5 = new TrafficOpsSession({ ...common, versions: ['5.0'] });
      const v4 = new TrafficOpsSession({ ...common, versions: ['4.1', '4.0'] });
      return { name: clientCertificate ? 'client certificate' : 'password', v5, v4 };
    };
    const first = loginWith(connection.clientCertificate);
    // Traffic Ops ignores the password on a connection with a good certificate, so it needs its own connections.
    this.#logins =
      connection.clientCertificate && connection.password ? [first, loginWith(undefined)] : [first];
    this.#log = options.log;
  }

  get #sessions(): readonly TrafficOpsSession[] {
    return this.#logins.flatMap((login) => (login ? [login.v5, login.v4] : []));
  }

  /** Closes idle connections. */
  close(): void {
    for (const session of this.#sessions) session.close();
  }

  /**
   * Keeps the sessions until they expire but never logs in again. Call it when the credentials are replaced.
   */
  retire(): void {
    for (const session of this.#sessions) session.retire();
  }

  /** Logs in one session. The other logs in on demand. */
  login(signal: AbortSignal): Promise<void> {
    return this.#try((session) => session.login(signal));
  }

  /** Returns the CDN in this host's server record. Of several records, one in the `preferred` CDN wins. */
  findOwnCdn(hostName: string, signal: AbortSignal, preferred?: CdnName): Promise<OwnCdn> {
    const path = `servers?hostName=${encodeURIComponent(hostName)}`;
    return this.#try(async (session, major) => {
      const { document, remoteAddress } = await session.get(path, signal);
      try {
        return ownCdn(parseDocument(await document.decompressAsync()), hostName, major, preferred);
      } catch (error) {
        const reason = session.withoutSecrets(messageOf(error));
        throw new TrafficOpsError('missing', reason, { request: `GET ${path}`, remoteAddress });
      }
    });
  }

  /** Fetches the monitoring config. If `decode` throws, the attempt has failed. */
  fetchMonitoring<Value>(cdn: CdnName, decode: Decode<Value>, signal: AbortSignal): Promise<Fetched<Value>> {
    return this.#fetch(`cdns/${encodeURIComponent(cdn)}/configs/monitoring`, decode, signal);
  }

  /** Fetches the CDN snapshot (CRConfig). If `decode` throws, the attempt has failed. */
  fetchSnapshot<Value>(cdn: CdnName, decode: Decode<Value>, signal: AbortSignal): Promise<Fetched<Value>> {
    return this.#fetch(`cdns/${encodeURIComponent(cdn)}/snapshot`, decode, signal);
  }

  #fetch<Value>(path: string, decode: Decode<Value>, signal: AbortSignal): Promise<Fetched<Value>> {
    return this.#try(async (session) => {
      const { document, remoteAddress } = await session.get(path, signal);
      try {
        return { value: await decode(document), document, remoteAddress };
      } catch (error) {
        const reason = session.withoutSecrets(messageOf(error));
        throw new TrafficOpsError('decode', reason, {
          request: `GET ${path}`,
          remoteAddress,
          isBadSnapshot: true,
        });
      }
    });
  }

  async #try<Result>(attempt: Attempt<Result>): Promise<Result> {
    const [current, other] = this.#logins;
    try {
      return await tryVersions(current, attempt);
    } catch (first) {
      if (other === undefined || !refusesCredentials(first) || first.retryAfterMs > 0) throw first;
      const switchLogin = (): void => {
        this.#logins = [other, current];
        this.#log?.warning(
          `the ${current.name} does not work for Traffic Ops: ${first.message}; using the ${other.name} instead`,
        );
      };
      const result = await tryVersions(other, attempt).catch((second: unknown) => {
        if (refusesCredentials(second)) throw bothRefused(first, other, second);
        // The login may have worked although the request failed, for example on a bad snapshot.
        if (other.v5.isLoggedIn || other.v4.isLoggedIn) switchLogin();
        throw second;
      });
      switchLogin();
      return result;
    }
  }
}

function bothRefused(first: TrafficOpsError, other: Login, second: TrafficOpsError): TrafficOpsError {
  const { kind, status, remoteAddress } = first;
  return new TrafficOpsError(kind, `${first.message}; the ${other.name} fails too: ${second.message}`, {
    status,
    remoteAddress,
    retryAfterMs: second.retryAfterMs,
  });
}

async function tryVersions<Result>({ v5, v4 }: Login, attempt: Attempt<Result>): Promise<Result> {
  let first: TrafficOpsError;
  try {
    return await attempt(v5, 5);
  } catch (error) {
    first = asTrafficOpsError(error);
    // An aborted request needs no fallback, and a wrong URL is wrong for both versions.
    if (first.kind === 'aborted' || first.kind === 'config') throw first;
    // Both versions have the same login.
    if (first.kind === 'session') throw first;
    // Traffic Ops has asked for a pause.
    if (first.retryAfterMs > 0) throw first;
    // The other version's response would be just as large.
    if (first.kind === 'too-large') throw first;
    // The user lacks the permission in both versions, so a login with 4.x would not help.
    if (first.kind === 'status' && first.status === 403 && !v4.isLoggedIn) throw first;
  }
  try {
    return await attempt(v4, 4);
  } catch (error) {
    throw bothFailed(first, asTrafficOpsError(error));
  }
}

function bothFailed(first: TrafficOpsError, second: TrafficOpsError): TrafficOpsError {
  if (second.kind === 'aborted') return second;
  // 501 only means that this Traffic Ops is older, so the second error is the one that matters.
  const relevant = first.status === 501 || second.kind === 'too-large' ? second : first;
  const both = `with API 5.0: ${first.message}; with API 4.x: ${second.message}`;
  // If Traffic Ops is down, both errors are the same. Report it once to keep the message short.
  const isSame = causeOf(second) === causeOf(first);
  return new TrafficOpsError(relevant.kind, isSame ? first.message : both, {
    status: relevant.status,
    remoteAddress: second.remoteAddress || first.remoteAddress,
    retryAfterMs: second.retryAfterMs,
    isBadSnapshot: relevant.isBadSnapshot,
  });
}

/** One version may fail at login and the other at a document, and a proxy's error page may quote the path. */
const causeOf = ({ reason }: TrafficOpsError): string => reason.replaceAll(/\/api\/\d\.\d\/[^\s"<]*/g, '');

function asTrafficOpsError(error: unknown): TrafficOpsError {
  if (error instanceof TrafficOpsError) return error;
  return new TrafficOpsError('decode', messageOf(error));
}

export interface OwnCdn {
  readonly cdn: CdnName;
  /** The number of server records with this host name. More than one causes a warning. */
  readonly matches: number;
}

/**
 * Returns the preferred CDN if a record in the response to `servers?hostName=…` has it, or else the first one.
 * @param major the API version, which determines the shape of the records
 * @throws FieldError if the response has another shape, or Error if no record matches
 */
function ownCdn(response: unknown, hostName: string, major: 4 | 5, preferred?: CdnName): OwnCdn {
  const records = new Fields({ servers: response }, '').objects('servers');
  const matching = records.filter((record) => record.string('hostName') === hostName);
  const names = matching.flatMap((record) => cdnOf(record, major));
  const chosen = names.find((name) => name === preferred) ?? names[0];
  if (chosen === undefined) {
    const what = records.length === 0 ? 'no server record' : 'no server record with a CDN';
    throw new Error(`Traffic Ops has ${what} for the host name ${JSON.stringify(hostName)}`);
  }
  return { cdn: cdnName(chosen), matches: names.length };
}

function cdnOf(record: Fields, major: 4 | 5): string[] {
  const isUsable = major === 5 ? record.integer('cdnID') > -1 : record.strings('profileNames').length > 0;
  const name = record.string(major === 5 ? 'cdn' : 'cdnName');
  return isUsable && name !== '' ? [name] : [];
}
