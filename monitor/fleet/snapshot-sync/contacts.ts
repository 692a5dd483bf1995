import { SNAPSHOT_STATE_ROUTE } from '../../api/paths.ts';
import { read } from '../../api/reader.ts';
import { type SnapshotState, type StateRequest, snapshotState } from '../../api/snapshot-state-route.ts';
import { fetchOlderState } from '../compat/older-state.ts';
import type { Links, Member } from '../links/links.ts';
import { isUnknownRoute, MissingRouteError } from '../links/monitor-client.ts';

/** The pause between two requests over one link: while news spreads, while monitors differ, and otherwise. */
export const PAUSES_MS = { news: 500, differing: 3000, calm: 15_000 } as const;

/** Every monitor gets a request this often, which shows whether it is a Go monitor. It may have been rolled back. */
const MAX_PAUSE_MS = 300_000;

/** A list of 100,000 caches would fit. */
const MAX_BYTES = 128 * 2 ** 20;
const MAX_TRANSFER_MS = 60_000;

/** Another monitor, with its last answer. */
export interface Contact extends Member {
  state: SnapshotState | null;
  /** The time at which it was found to have another snapshot than before. */
  changedMs?: number;
  /** `unknown`: it responds, but says nothing of its snapshot. Null until the first request has ended. */
  outcome: 'answered' | 'unknown' | 'failed' | null;
  askedMs: number;
  isRunning: boolean;
}

export interface ContactsOptions {
  readonly links: Pick<Links, 'client' | 'missing'>;
  readonly pauseMs: (contact: Contact) => number;
  readonly request: (contact: Contact) => StateRequest;
  /** Called after each request, with null if it has failed. */
  readonly onResult: (state: SnapshotState | null, request: StateRequest, sentMs: number) => void;
  readonly onFault: (error: unknown) => void;
}

export interface ContactsConfig {
  readonly cdn: string;
  /** The members of each link. */
  readonly links: readonly (readonly Member[])[];
  readonly timeoutMs: number;
  /** The time for which a Go monitor may keep the verdict of an old address, without saying so. */
  readonly olderMoveMs: number;
}

/** Asks one member of each link for the state of its snapshot. Go monitors pass nothing on, so it asks all of those. */
export class Contacts {
  /** One member of each link, and all Go monitors. */
  current: readonly Contact[] = [];
  readonly #options: ContactsOptions;
  #byName = new Map<string, Contact>();
  #byLink: readonly (readonly Contact[])[] = [];
  #config: ContactsConfig = { cdn: '', links: [], timeoutMs: 0, olderMoveMs: 0 };

  constructor(options: ContactsOptions) {
    this.#options = options;
  }

  apply(config: ContactsConfig): void {
    const contactOf = (member: Member): Contact => {
      const known = this.get(member.name);
      return known?.url === member.url
        ? known
        : { ...member, state: null, outcome: null, askedMs: -MAX_PAUSE_MS, isRunning: false };
    };
    this.#config = config;
    this.#byLink = config.links.map((members) => members.map(contactOf));
    this.#byName = new Map(this.#byLink.flat().map((one) => [one.name, one]));
    this.#chooseCurrent();
  }

  /** The base URLs of all other monitors. */
  get urls(): readonly string[] {
    return Array.from(this.#byName.values(), ({ url }) => url);
  }

  get(monitor: string): Contact | undefined {
    return this.#byName.get(monitor);
  }

  /** Sends the requests that are due. */
  tick(nowMs: number): void {
    const { pauseMs, onFault } = this.#options;
    const due = this.current.filter((one) => nowMs - one.askedMs >= pauseMs(one));
    for (const contact of this.#byName.values())
      if (!contact.isRunning && (nowMs - contact.askedMs >= MAX_PAUSE_MS || due.includes(contact)))
        this.#ask(contact, nowMs).catch(onFault);
  }

  /** The chosen member stays while it answers. Otherwise each of the other members gets its turn. */
  #chooseCurrent(): void {
    this.current = this.#byLink.flatMap((members) => {
      const newer = members.filter((one) => !this.lacksRoute(one)).sort((a, b) => a.askedMs - b.askedMs);
      const chosen =
        newer.findLast(({ outcome }) => outcome === 'answered') ??
        newer.find((one) => one.isRunning) ??
        newer[0];
      return members.filter((one) => one === chosen || !newer.includes(one));
    });
  }

  /** Returns true for a Go monitor. */
  lacksRoute({ url }: Contact): boolean {
    return this.#options.links.missing.has(url, SNAPSHOT_STATE_ROUTE);
  }

  async #ask(contact: Contact, nowMs: number): Promise<void> {
    const request = this.#options.request(contact);
    contact.askedMs = nowMs;
    contact.isRunning = true;
    // The polls for verdicts meet the same failures, and report them.
    const result = await this.#fetch(contact, request).catch((error) =>
      lacksRoute(error) ? 'unknown' : 'failed',
    );
    const state = typeof result === 'object' && result.cdn === this.#config.cdn ? result : null;
    contact.isRunning = false;
    contact.outcome = state !== null ? 'answered' : result === 'failed' ? result : 'unknown';
    if (state !== null) this.#store(contact, state, nowMs);
    this.#chooseCurrent();
    this.#options.onResult(state, request, nowMs);
  }

  #store(contact: Contact, state: SnapshotState, nowMs: number): void {
    if (state.id !== (contact.state ?? state).id) contact.changedMs = nowMs;
    const isRecent = nowMs < (contact.changedMs ?? Number.NEGATIVE_INFINITY) + this.#config.olderMoveMs;
    const isMoving = this.lacksRoute(contact) ? isRecent : state.isMoving;
    const addresses = state.addresses && { id: state.addresses.id, disputes: [] };
    contact.state = { ...state, isMoving, addresses, caches: undefined };
  }

  async #fetch({ name, url }: Contact, request: StateRequest): Promise<SnapshotState> {
    const { client, missing } = this.#options.links;
    const limits = { timeoutMs: this.#config.timeoutMs, maxBytes: MAX_BYTES, maxTransferMs: MAX_TRANSFER_MS };
    const get = (route: string): Promise<unknown> => client.json(url + route, limits);
    if (!missing.isPaused(url, SNAPSHOT_STATE_ROUTE)) {
      const query = new URLSearchParams(
        Object.entries(request).filter((one): one is [string, string] => one[1] !== undefined),
      );
      try {
        const state = read(snapshotState, await get(`${SNAPSHOT_STATE_ROUTE}?${query}`));
        missing.delete(url, SNAPSHOT_STATE_ROUTE);
        return state;
      } catch (error) {
        if (!lacksRoute(error)) throw error;
        missing.refused(url, SNAPSHOT_STATE_ROUTE);
        if (!missing.has(url, SNAPSHOT_STATE_ROUTE)) throw error;
      }
    }
    return fetchOlderState(name, request, get);
  }
}

const lacksRoute = (error: unknown): boolean => error instanceof MissingRouteError || isUnknownRoute(error);
