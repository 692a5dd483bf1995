import type { CacheName, MonitorName } from '../../common/ids.ts';
import type { PolledPeer } from '../peers/peer-states.ts';
import type { OlderMonitors } from './compat/older-monitors.ts';
import type { MonitorParts } from './context.ts';
import { followProtections } from './peer-protections.ts';
import type { OwnMembers } from './peering/group-peering.ts';
import type { FetchedReport } from './peering/report-client.ts';
import type { Verdicts } from './verdicts/knowledge.ts';
import type { MemberOutcome } from './verdicts/roster-rows.ts';

type Polled = PolledPeer<MonitorName>;

/** Tells the roster whether each other member of this monitor's group can poll its share, and shows them as peers. */
export class Members implements OwnMembers {
  readonly #parts: MonitorParts;
  readonly #verdicts: Verdicts;
  readonly #older: OlderMonitors;

  constructor(parts: MonitorParts, verdicts: Verdicts, older: OlderMonitors) {
    this.#parts = parts;
    this.#verdicts = verdicts;
    this.#older = older;
  }

  polled(polled: Polled, sentMs: number): Iterable<CacheName> | null {
    this.#store(polled);
    const answer = followProtections(this.#parts, polled);
    const isStarting = polled.outcome.kind === 'error' && polled.outcome.isStarting;
    this.#note(polled, answer !== null ? 'answered' : isStarting ? 'starting' : 'failed');
    if (answer === null) return null;
    const caches = this.#parts.moved.fitted(answer.caches);
    this.#older.receive(this.#verdicts.known.self.group, polled.peer, caches, sentMs);
    return caches.keys();
  }

  reported(
    polled: Polled,
    { report, isWhole }: FetchedReport,
    known: Iterable<CacheName>,
  ): Iterable<CacheName> | null {
    const isAvailable = (): boolean => this.#parts.peering.states.get(polled.peer)?.isAvailable === true;
    // A member that gets more caches is starting too, but keeps the share that it has.
    const isStarting = report.monitors[0]?.[3] === true && !isAvailable();
    if (report.isCutOff || isStarting) {
      const reason = report.isCutOff ? 'it is cut off from the caches' : 'it is still starting';
      this.#store({ ...polled, outcome: { kind: 'error', reason, loss: 'not-ready' } });
      this.#note(polled, 'starting');
      return null;
    }
    if (isWhole || !isAvailable()) this.#store(polled);
    // A member that has stopped polling still answers, but that does not count (D154).
    this.#note(polled, isAvailable() ? 'answered' : 'failed');
    return isAvailable() ? known : null;
  }

  #store(polled: Polled): void {
    this.#parts.peering.states.store(polled);
    this.#parts.peering.reviewQuorum();
  }

  #note({ peer: member }: Polled, outcome: MemberOutcome): void {
    this.#verdicts.run({ kind: 'member-polled', member, outcome });
  }
}
