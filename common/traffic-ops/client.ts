import type { CdnName } from '../ids.ts';
import { messageOf } from '../message-of.ts';
import { documentSlicer } from './answer-body.ts';
import { TrafficOpsError } from './errors.ts';
import type { GzippedDocument } from './gzipped-document.ts';
import { parseDocument } from './json-document.ts';
import { type OwnCdn, ownCdn } from './own-cdn.ts';
import { type Connection, TrafficOpsSession } from './session.ts';

export type { Connection } from './session.ts';

export interface TrafficOpsClientOptions {
  readonly connection: Connection;
  /** E.g. `traffic_monitor/8.1.0`. */
  readonly userAgent: string;
  /** Deadline of a single exchange, 10 s by the contract. */
  readonly timeoutMs?: number | undefined;
  /** Of an answer; undefined: the default. */
  readonly maxBytes?: number | undefined;
  readonly now?: () => number;
}

export type Decode<Value> = (document: GzippedDocument) => Value | Promise<Value>;

export interface Fetched<Value> {
  readonly value: Value;
  /** What it was decoded from: the value of `response`, byte for byte. */
  readonly document: GzippedDocument;
  /** `ip:port` of Traffic Ops, empty if unknown. */
  readonly remoteAddress: string;
}

type Attempt<Result> = (session: TrafficOpsSession, major: 4 | 5) => Promise<Result>;

/**
 * The requests of a monitor to Traffic Ops; rules: reference 2.1. Every request is tried with API 5.0 and,
 * after any error, with API 4.x (for the snapshot too: reference D9). Every method throws TrafficOpsError; if
 * both attempts fail, its message has both reasons.
 */
export class TrafficOpsClient {
  readonly #v5: TrafficOpsSession;
  readonly #v4: TrafficOpsSession;

  constructor(options: TrafficOpsClientOptions) {
    const common = {
      connection: options.connection,
      userAgent: options.userAgent,
      timeoutMs: options.timeoutMs ?? 10_000,
      maxBytes: options.maxBytes,
      now: options.now ?? Date.now,
    };
    this.#v5 = new TrafficOpsSession({ ...common, versions: ['5.0'] });
    this.#v4 = new TrafficOpsSession({ ...common, versions: ['4.1', '4.0'] });
  }

  /** Closes idle connections. */
  close(): void {
    this.#v5.close();
    this.#v4.close();
  }

  /** Keeps its sessions until they expire, but never logs in again: its credentials have been replaced. */
  retire(): void {
    this.#v5.retire();
    this.#v4.retire();
  }

  /** Logs in one session. The other one logs in when it is needed. */
  login(signal: AbortSignal): Promise<void> {
    return this.#try((session) => session.login(signal));
  }

  /** The CDN of the server record of this host; rule: reference 2.2. */
  findOwnCdn(hostName: string, signal: AbortSignal): Promise<OwnCdn> {
    const path = `servers?hostName=${encodeURIComponent(hostName)}`;
    return this.#try(async (session, major) => {
      const { document, remoteAddress } = await session.get(path, signal);
      try {
        return ownCdn(await documentSlicer.run(parseDocument(await document.unpackAside())), hostName, major);
      } catch (error) {
        const reason = session.withoutSecrets(messageOf(error));
        throw new TrafficOpsError('missing', `GET ${path}: ${reason}`, { remoteAddress });
      }
    });
  }

  /** @param decode decodes the document; if it throws, the attempt has failed */
  fetchMonitoring<Value>(cdn: CdnName, decode: Decode<Value>, signal: AbortSignal): Promise<Fetched<Value>> {
    return this.#fetch(`cdns/${encodeURIComponent(cdn)}/configs/monitoring`, decode, signal);
  }

  /** The CDN snapshot (CRConfig). @param decode as for `fetchMonitoring` */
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
        throw new TrafficOpsError('decode', `GET ${path}: ${reason}`, { remoteAddress });
      }
    });
  }

  async #try<Result>(attempt: Attempt<Result>): Promise<Result> {
    let first: TrafficOpsError;
    try {
      return await attempt(this.#v5, 5);
    } catch (error) {
      first = asTrafficOpsError(error);
      // After an abort nobody waits for the answer, and a wrong address is wrong for both versions.
      if (first.kind === 'aborted' || first.kind === 'config') throw first;
      // The other version would send as much again.
      if (first.kind === 'too-large') throw first;
      // The user lacks the permission in both versions, so a login with 4.x would not help.
      if (first.kind === 'status' && first.status === 403 && !this.#v4.isLoggedIn) throw first;
    }
    try {
      return await attempt(this.#v4, 4);
    } catch (error) {
      throw bothFailed(first, asTrafficOpsError(error));
    }
  }
}

function bothFailed(first: TrafficOpsError, second: TrafficOpsError): TrafficOpsError {
  if (second.kind === 'aborted') return second;
  // 501 only means that this Traffic Ops is older, so the second error is the one that matters.
  const telling = first.status === 501 || second.kind === 'too-large' ? second : first;
  const both = `with API 5.0: ${first.message}; with API 4.x: ${second.message}`;
  // If Traffic Ops is down, both errors are the same. Say it once: people read this on a phone at night.
  const isSame = causeOf(second) === causeOf(first);
  return new TrafficOpsError(telling.kind, isSame ? first.message : both, {
    ...(telling.status === undefined ? {} : { status: telling.status }),
    remoteAddress: second.remoteAddress || first.remoteAddress,
  });
}

/** The message without the request: one version may fail at the login, and the other at a document. */
const causeOf = ({ message }: TrafficOpsError): string =>
  message.replace(/^[A-Z]+ \S+: /, '').replaceAll(/\/api\/\d\.\d\/[^\s"<]*/g, '');

function asTrafficOpsError(error: unknown): TrafficOpsError {
  if (error instanceof TrafficOpsError) return error;
  return new TrafficOpsError('decode', messageOf(error));
}
