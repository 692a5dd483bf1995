import { keepOnly } from '../../../common/maps.ts';
import { monotonicClock as clock } from '../../../common/time.ts';
import { OBSERVATIONS_ROUTE, SNAPSHOT_STATE_ROUTE } from '../../api/paths.ts';
import { read } from '../../api/reader.ts';
import { type SnapshotState, type StateRequest, snapshotState } from '../../api/snapshot-state-route.ts';
import { fetchOlderState } from '../compat/older-state.ts';
import type { Link, Links, Member } from '../links/links.ts';
import { isUnknownRoute, MissingRouteError } from '../links/monitor-client.ts';
import type { Topic } from '../peering/link-poller.ts';
import { NEVER } from '../verdicts/timing.ts';

/** The pause between two requests over one link: while news spreads, while monitors differ, and otherwise. */
export const PAUSES_MS = { news: 500, differing: 3000, calm: 15_000 } as const;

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
}

/** Writes the requests, and reads the answers. */
export interface StateReader {
  pauseMs(contact: Contact): number;
  startRequest(contact: Contact): StateRequest;
  /** Called after each request, with null if it has failed. */
  receive(state: SnapshotState | null, request: StateRequest, sentMs: number): void;
}

export interface ContactsConfig {
  readonly cdn: string;
  readonly links: readonly Link[];
  readonly timeoutMs: number;
  /** The time for which a Go monitor may keep the verdict of an old address, without saying so. */
  readonly olderMoveMs: number;
}

/** Asks one member of each link for the state of its snapshot. Go monitors pass nothing on, so it asks all of those. */
export class Contacts implements Topic {
  readonly #links: Links;
  readonly #reader: StateReader;
  #byName = new Map<string, Contact>();
  readonly #chosen = new Map<Link, readonly Contact[]>();
  #config: ContactsConfig = { cdn: '', links: [], timeoutMs: 0, olderMoveMs: 0 };

  constructor(links: Links, reader: StateReader) {
    this.#links = links;
    this.#reader = reader;
  }

  apply(config: ContactsConfig): void {
    const contactOf = (member: Member): Contact => {
      const known = this.#byName.get(member.name);
      return known?.url === member.url ? known : { ...member, state: null, outcome: null, askedMs: NEVER };
    };
    this.#config = config;
    this.#links.cdns.own = config.cdn;
    this.#byName = new Map(
      config.links.flatMap(({ members }) => members.map((one) => [one.name, contactOf(one)])),
    );
    keepOnly(this.#chosen, new Set(config.links));
    for (const link of config.links) this.#choose(link);
  }

  /** One member of each link, and all Go monitors. */
  get current(): readonly Contact[] {
    return [...this.#chosen.values()].flat();
  }

  /** The base URLs of all other monitors. */
  get urls(): readonly string[] {
    return Array.from(this.#byName.values(), ({ url }) => url);
  }

  /** Returns true for a Go monitor. */
  lacksRoute({ url }: Contact): boolean {
    return this.#links.missing.has(url, SNAPSHOT_STATE_ROUTE);
  }

  due(link: Link): readonly Member[] {
    const nowMs = clock.now();
    const isDue = (one: Contact): boolean => nowMs - one.askedMs >= this.#reader.pauseMs(one);
    const mayChange = (one: Contact): boolean => isDue(one) || !link.rotation.isAnswering(one.name);
    return this.#chosen.get(link)?.some(mayChange) ? this.#choose(link).filter(isDue) : [];
  }

  async ask(link: Link, { name }: Member): Promise<boolean> {
    const [contact, nowMs] = [this.#byName.get(name), clock.now()];
    if (contact === undefined) return false;
    const request = this.#reader.startRequest(contact);
    contact.askedMs = nowMs;
    // The polls for verdicts meet the same failures, and report them.
    const result = await this.#fetch(contact, request).catch((error) =>
      lacksRoute(error) ? 'unknown' : 'failed',
    );
    if (typeof result === 'object') this.#links.cdns.note(name, contact.url, result.cdn);
    const state = typeof result === 'object' && result.cdn === this.#config.cdn ? result : null;
    contact.outcome = state !== null ? 'answered' : result === 'failed' ? result : 'unknown';
    if (state !== null) this.#store(contact, state, nowMs);
    if (this.#chosen.has(link)) this.#choose(link);
    this.#reader.receive(state, request, nowMs);
    return false;
  }

  /** The chosen member stays while it answers, because the members of a group may have different snapshots. */
  #choose(link: Link): readonly Contact[] {
    const all = link.inTurn.flatMap(({ name }) => this.#byName.get(name) ?? []);
    const newer = all.filter(
      (one) => !this.lacksRoute(one) && !this.#links.missing.has(one.url, OBSERVATIONS_ROUTE),
    );
    const working = newer.filter(
      ({ name, outcome }) => (outcome ?? 'answered') === 'answered' && link.rotation.isAnswering(name),
    );
    const one =
      working.find((contact) => this.#chosen.get(link)?.includes(contact)) ?? working[0] ?? newer[0];
    const chosen = [...(one ? [one] : []), ...all.filter((contact) => !newer.includes(contact))];
    this.#chosen.set(link, chosen);
    return chosen;
  }

  #store(contact: Contact, state: SnapshotState, nowMs: number): void {
    if (state.id !== (contact.state ?? state).id) contact.changedMs = nowMs;
    const isRecent = nowMs < (contact.changedMs ?? Number.NEGATIVE_INFINITY) + this.#config.olderMoveMs;
    const isMoving = this.lacksRoute(contact) ? isRecent : state.isMoving;
    const addresses = state.addresses && { id: state.addresses.id, disputes: [] };
    contact.state = { ...state, isMoving, addresses, caches: undefined };
  }

  async #fetch({ name, url }: Contact, request: StateRequest): Promise<SnapshotState> {
    const { client, missing } = this.#links;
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
