import type { CdnName } from '../../ids.ts';
import { messageOf } from '../../log.ts';
import type { OwnCdn, TrafficOpsClient } from '../../traffic-ops/client.ts';
import { retryAfterOf } from '../../traffic-ops/errors.ts';
import type { FeedReport } from './feed-report.ts';
import type { FeedState } from './feed-state.ts';

const LOOKUP_INTERVAL_MS = 60_000;

export interface CdnFinderOptions {
  /** Returns the client that is currently logged in. */
  readonly client: () => TrafficOpsClient;
  readonly state: FeedState;
  readonly report: FeedReport;
  readonly configuredCdn: CdnName | undefined;
  readonly monitorName: string;
  /** The time for which Traffic Ops must keep reporting a different CDN before the monitor switches to it. */
  readonly holdBackMs: number;
  readonly now: () => number;
}

/**
 * Looks up this monitor's CDN in Traffic Ops: on every poll while it is unknown, then once a minute, because
 * the server record may be corrected or the CDN renamed.
 */
export class CdnFinder {
  readonly #options: CdnFinderOptions;
  #lastLookupMs: number | null = null;
  /**
   * A CDN that differs from the current snapshot's, and how many times in a row Traffic Ops has repeated it.
   */
  #other: { readonly cdn: CdnName; readonly repeats: number } | null = null;
  /** The last result, so that its warnings are logged only once. */
  #lastResult = '';

  constructor(options: CdnFinderOptions) {
    this.#options = options;
  }

  /** Looks the CDN up if that is due, and returns the one whose documents to fetch. @throws Error if none is known */
  async refresh(signal: AbortSignal): Promise<CdnName> {
    const { state, configuredCdn, monitorName, now } = this.#options;
    const known = state.cdn(configuredCdn);
    // An absolute value, because the system clock may be set back.
    const isDue = this.#lastLookupMs === null || Math.abs(now() - this.#lastLookupMs) >= LOOKUP_INTERVAL_MS;
    if (known !== undefined && (monitorName === '' || !isDue)) return known;
    if (monitorName === '') {
      throw new Error('no CDN is configured, and there is no host name to ask Traffic Ops for');
    }
    this.#lastLookupMs = now();
    try {
      return await this.#lookUp(signal);
    } catch (error) {
      const pauseMs = retryAfterOf(error);
      // The poll after the pause fetches the documents first, in case only this request is refused.
      this.#lastLookupMs += pauseMs;
      if (signal.aborted || known === undefined || pauseMs > 0) throw error;
      this.#options.report.warnOnce('cdn', messageOf(error), `keeping CDN ${known}, retrying in a minute`);
      return known;
    }
  }

  async #lookUp(signal: AbortSignal): Promise<CdnName> {
    const { client, state, monitorName, configuredCdn } = this.#options;
    const answer = await client().findOwnCdn(monitorName, signal, configuredCdn);
    const inForce = state.accepted?.snapshot.cdn;
    const isHeldBack = inForce !== undefined && inForce !== answer.cdn && !this.#countRepeat(answer.cdn);
    if (inForce === answer.cdn) this.#other = null;
    state.confirmedCdn = isHeldBack ? inForce : answer.cdn;
    const text = JSON.stringify([answer, isHeldBack]);
    if (text !== this.#lastResult) this.#warn(answer, isHeldBack ? inForce : null);
    this.#lastResult = text;
    return state.confirmedCdn;
  }

  /**
   * Counts an answer, and returns true once Traffic Ops has reported this CDN for long enough. A brief mistake
   * must not replace a good snapshot.
   */
  #countRepeat(cdn: CdnName): boolean {
    const repeats = this.#other?.cdn === cdn ? this.#other.repeats + 1 : 0;
    this.#other = { cdn, repeats };
    return repeats * LOOKUP_INTERVAL_MS >= this.#options.holdBackMs;
  }

  /** @param kept the CDN that stays in force for now, or null if the reported one is used */
  #warn({ cdn, matches }: OwnCdn, kept: CdnName | null): void {
    const { report, configuredCdn, monitorName, holdBackMs } = this.#options;
    if (kept !== null) {
      report.warnOnce(
        'cdn',
        `in Traffic Ops ${monitorName} is now in CDN ${cdn}`,
        `CDN ${kept} stays in force; the monitor changes to CDN ${cdn} if Traffic Ops repeats this for ${Math.ceil(holdBackMs / LOOKUP_INTERVAL_MS)} min`,
      );
      return;
    }
    if (matches > 1) {
      report.warnOnce(
        'cdn',
        `Traffic Ops has ${matches} servers named ${monitorName}`,
        cdn === configuredCdn ? `using the one in the configured CDN ${cdn}` : `using the first: CDN ${cdn}`,
      );
    }
    if (configuredCdn !== undefined && configuredCdn !== cdn) {
      const other = `the configured CDN is ${configuredCdn}, but in Traffic Ops ${monitorName} is in CDN ${cdn}`;
      report.warnOnce('cdn', other, `using CDN ${cdn}`);
    }
  }
}
