/** Adds each monitor's version, snapshot and answer to routers to `/api/monitor-groups`. */
import { siteOfGroup } from '../../common/sites/site-names.ts';
import { isAhead } from '../../common/snapshot/cr-config.ts';
import { dateOfId, snapshotId } from '../../common/snapshot/guards/snapshot-id.ts';
import type { GroupMember, MemberFacts, MonitorGroup } from '../api/operations-routes.ts';
import { FACTS_EXPIRE_MS, type Facts, type HeardFacts, type MonitorFacts } from '../fleet/monitor-facts.ts';
import { oneLine } from '../history/causes/texts.ts';
import { type RefusalSource, refusalOf } from './refusal.ts';
import type { Served } from './served.ts';

/** Returns what this monitor reports of itself. */
export function ownFacts(served: RefusalSource & Pick<Served, 'identity' | 'snapshot'>): Facts {
  const [snapshot, refusal] = [served.snapshot(), refusalOf(served)];
  return {
    version: served.identity.version,
    snapshot: snapshot && snapshotId(snapshot),
    refusal: refusal && { code: refusal.code, reason: oneLine(refusal.reason) },
  };
}

export interface FactsSource {
  readonly own: Facts;
  readonly heard: Pick<MonitorFacts, 'of' | 'ofSite'>;
  /** The same moment since the epoch, and on the monotonic clock. */
  readonly nowMs: number;
  readonly monotonicMs: number;
}

type Contact = Pick<GroupMember, 'error' | 'since'>;
type Described = { readonly facts?: MemberFacts | undefined };

/** Takes groups that have their `since` and `error`. */
export function withFacts<Group extends MonitorGroup>(
  groups: readonly Group[],
  source: FactsSource,
): Group[] {
  const { own, heard, nowMs, monotonicMs } = source;
  const described = groups.map((group) => {
    if (group.site) {
      const monitors = heard
        .ofSite(siteOfGroup(group.name))
        .map(([name, facts]) => ({ name, ...shown(facts, group, source) }));
      return { ...group, monitors: monitors.sort((a, b) => (a.name < b.name ? -1 : 1)) };
    }
    const members = group.members.map((member) => {
      const known = shown(
        member.self ? { ...own, heardMs: monotonicMs } : heard.of(member.name),
        member,
        source,
      );
      // It responds but sends no facts, so a Go monitor may have replaced it.
      return known.facts?.isCurrent || member.error !== null ? { ...member, ...known } : member;
    });
    return { ...group, members };
  });
  const all: readonly Described[] = described.flatMap(({ members, monitors = [] }) => [
    ...members,
    ...monitors,
  ]);
  const lagOf = lagAmong(
    all.flatMap(({ facts }) => (facts?.isCurrent && facts.snapshot?.id) || []),
    own.snapshot,
    nowMs,
  );
  const withLag = <T extends Described>({ facts, ...rest }: T) =>
    ({
      ...rest,
      ...(facts && {
        facts: { ...facts, snapshot: facts.snapshot && { ...facts.snapshot, lag: lagOf(facts.snapshot.id) } },
      }),
    }) as T;
  return described.map((group) => ({
    ...group,
    members: group.members.map(withLag),
    ...(group.monitors && { monitors: group.monitors.map(withLag) }),
  }));
}

function shown(facts: HeardFacts | undefined, { error, since }: Contact, source: FactsSource): Described {
  if (facts === undefined) return {};
  const { version, snapshot: id, refusal } = facts;
  const ageMs = source.monotonicMs - facts.heardMs;
  const heardMs = Math.round(source.nowMs - ageMs);
  // What a monitor said before its requests began to fail may no longer hold.
  const isCurrent = ageMs < FACTS_EXPIRE_MS && (error === null || heardMs > (since?.timeMs ?? 0));
  const snapshot = id === null ? null : { id, dateMs: 1000 * dateOfId(id) || null, lag: null };
  return { facts: { version, snapshot, refusal, heardMs, isCurrent } };
}

/**
 * Compares a snapshot with the newest of `ids`. CDN files have no order, so they are compared with the most common
 * one, which is this monitor's in a tie. A date in the future is a mistake, and puts no monitor behind.
 */
function lagAmong(ids: readonly string[], ownId: string | null, nowMs: number) {
  const hasDate = (id: string): boolean => dateOfId(id) > 0 && !isAhead(dateOfId(id), nowMs);
  const newest = Math.max(...ids.filter(hasDate).map(dateOfId));
  const weightOf = ([id, same]: [string, string[]]): number => same.length + (id === ownId ? 0.5 : 0);
  const [[usual] = []] = [...Map.groupBy(ids, (id) => id)].sort((a, b) => weightOf(b) - weightOf(a));
  return (id: string): NonNullable<MemberFacts['snapshot']>['lag'] => {
    if (hasDate(id)) return dateOfId(id) < newest ? 'behind' : null;
    return id === usual ? null : 'different';
  };
}
