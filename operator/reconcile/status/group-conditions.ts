import {
  describeProblem,
  leavesGap,
  leavesUnassigned,
  type PlanProblem,
} from '../../../common/assignment/plan.ts';
import type { CachegroupName } from '../../../common/ids.ts';
import { andMore, plural, someNames } from '../../../common/message-text.ts';
import { CACHEGROUPS_PREFIX } from '../../../common/snapshot/parameters.ts';
import type { Family } from '../../../common/snapshot/polling-protocols.ts';
import { type Finding, type Findings, finding } from '../conditions.ts';
import type { TrafficOpsFacts } from '../snapshot-keeper.ts';
import { withRisks } from './group-risks.ts';
import type { MemberFacts } from './member-facts.ts';
import { type RolloutFacts, rolloutConditions } from './rollout-conditions.ts';
import { type SiteFacts, sitesReachable } from './site-conditions.ts';

/** All input for the conditions of a group. */
export interface ConditionFacts extends RolloutFacts {
  readonly leaving: boolean;
  /** Kubernetes deletes its monitors before others poll for them. */
  readonly foregroundDeleted: boolean;
  /** The revision of its assignment document, or 0 if it has none yet. */
  readonly revision: number;
  /** The revision is so new that monitors may not have had time to apply it. */
  readonly revisionIsNew: boolean;
  /** Its StatefulSet replaces pods. */
  readonly rollingOut: boolean;
  /** The number of cachegroups that it is taking over or handing over. */
  readonly handovers: number;
  /** It is down, and others poll its cachegroups. */
  readonly inactive: boolean;
  /** The number of cachegroups that it polls for groups that are down. */
  readonly failoverCount: number;
  /** The error from applying its objects, or null. */
  readonly applyError: string | null;
  readonly trafficOps: TrafficOpsFacts;
  /** `namespace/name` of the Secret with the credentials of its monitors. */
  readonly secret: string;
  /** The condition `TrafficOpsReachable` in its current status, or null. */
  readonly lastTrafficOpsCondition: Finding | null;
  readonly problems: readonly PlanProblem[];
  readonly cachegroups: number;
  /** Its cachegroups that no other group could take over. */
  readonly withoutBackup: readonly string[];
  /** The condition `FailoverPathsOpen` in its current status, or null. */
  readonly lastPathsCondition: Finding | null;
  /** Null if the CDN is not shared with other sites. */
  readonly site: SiteFacts | null;
  /** The IP family that each monitor has lost, or null. */
  readonly lostFamilies?: readonly (Family | null)[];
  /** What makes it `Degraded` even if all monitors serve. Default: nothing. */
  readonly risks?: readonly Finding[];
}

/** A condition lists at most this many problems and counts the rest, to stay readable. */
const MAX_LISTED_PROBLEMS = 5;
const MAX_LISTED_CACHEGROUPS = 20;

/** Makes the conditions of a group from facts alone. docs/reference/group-conditions.md explains the reasons. */
export function buildConditions(facts: ConditionFacts): Findings {
  const basis = { Progressing: progressing(facts), Degraded: degraded(facts) };
  const rollout = rolloutConditions(facts, basis);
  const reportsDisks = facts.members.some(({ diskProblem }) => diskProblem !== undefined);
  return {
    Available: available(facts),
    ...basis,
    ...rollout,
    Degraded: withRisks(rollout.Degraded, facts.risks ?? []),
    TrafficOpsReachable: trafficOpsReachable(facts),
    CoverageComplete: coverageComplete(facts),
    FailoverPathsOpen: failoverPathsOpen(facts),
    ...(facts.site === null ? {} : { SitesReachable: sitesReachable(facts.site) }),
    ...(facts.lostFamilies?.length ? { IpFamiliesReachable: ipFamiliesReachable(facts.lostFamilies) } : {}),
    ...(reportsDisks ? { VolumesUsable: volumesUsable(facts.members) } : {}),
  };
}

function available({ members, trafficOps }: ConditionFacts): Finding {
  const ready = members.filter((member) => member.ready).length;
  const message = `${ready} of ${members.length} monitors are ready`;
  if (ready === members.length) return finding('True', 'MonitorsReady', message);
  if (ready > 0) return finding('True', 'SomeMonitorsReady', `${message}; the others: ${names(members)}`);
  if (trafficOps.acceptedAt === null) {
    return finding(
      'False',
      'NoSnapshot',
      `no monitor can start: the operator has no snapshot of the CDN from ${trafficOps.url} yet; see TrafficOpsReachable`,
    );
  }
  return finding('False', 'NoMonitorReady', `${message}; see the pods and their logs: ${names(members)}`);
}

function progressing(facts: ConditionFacts): Finding {
  const { paused, leaving, members, revision, revisionIsNew, rollingOut, wait, handovers, applyError } =
    facts;
  if (leaving) {
    if (wait?.reason === 'HandingOver')
      return finding('True', wait.reason, `the group is leaving; ${wait.message}`);
    const gone = 'the group is leaving; its monitors stop when other groups poll all its cachegroups';
    const isStuck = handovers === 0 && applyError === null;
    const why = isStuck
      ? '; no group takes over yet: see TrafficOpsReachable, and check whether the other groups are paused'
      : '';
    return finding('True', 'HandingOver', `${gone}${why}`);
  }
  if (paused)
    return finding('False', 'Paused', 'spec.paused is true: the operator changes nothing in the group');
  // Comes before the roll-out, which may have stopped for the same reason.
  if (wait !== null) return finding('True', wait.reason, wait.message);
  if (rollingOut) return finding('True', 'RollingOut', 'its pods are being replaced one by one');
  if (handovers > 0) {
    return finding(
      'True',
      'HandingOver',
      `${plural(handovers, 'cachegroup')} moving between this group and others`,
    );
  }
  const starting = members.filter((member) => member.starting);
  if (starting.length > 0) {
    const list = namesWithCause(starting);
    return finding('True', 'Starting', `waiting for the first Lease renewal from ${list}`);
  }
  const behind = members.filter((member) => member.live && member.appliedRevision < revision);
  if (behind.length > 0 && !revisionIsNew) {
    const list = behind.map(({ name }) => name).join(', ');
    return finding('True', 'ApplyingRevision', `revision ${revision} is not applied yet by ${list}`);
  }
  return finding('False', 'Settled', settledMessage(revision));
}

const settledMessage = (revision: number): string =>
  revision === 0
    ? 'no assignment yet: the operator needs a snapshot first; see TrafficOpsReachable'
    : `the assignment is at revision ${revision}`;

function degraded(facts: ConditionFacts): Finding {
  const { foregroundDeleted, applyError, inactive, failoverCount, members, problems } = facts;
  if (foregroundDeleted) {
    return finding(
      'True',
      'DeletedInForeground',
      'the group was deleted in the foreground, so Kubernetes stops its monitors before other groups poll their caches; delete groups in the background: kubectl delete --cascade=background, with Argo CD the sync option PrunePropagationPolicy=background',
    );
  }
  if (applyError !== null) return finding('True', 'ApplyFailed', applyError);
  const silent = members.filter(({ live, blocker }) => !live || blocker !== null);
  const { acceptedAt, reachable, url, problem, isFile } = facts.trafficOps;
  if (silent.length === members.length && acceptedAt === null && reachable !== null && problem !== null) {
    if (isFile) return finding('True', 'NoSnapshot', `no monitor can start: ${problem}`);
    const cause = `no monitor can start: the operator has no snapshot of the CDN from ${url}: ${problem}`;
    return finding('True', 'NoSnapshot', `${cause}; check spec.cdn, the URL and Secret ${facts.secret}`);
  }
  const source = trafficOpsReachable(facts);
  if (source.reason === 'SourceMissing') return finding('True', 'SourceMissing', source.message);
  const down = silent.filter(({ starting, blocker }) => !starting || blocker !== null);
  if (inactive && silent.length < members.length) {
    return finding(
      'True',
      'FailedOver',
      'monitors of the group are back; other groups poll its cachegroups until the group has been live for spec.failbackAfterSeconds',
    );
  }
  if (down.length > 0) {
    const silence = `no Lease renewal from ${namesWithCause(down)}; look at these pods, their nodes and logs`;
    return inactive
      ? finding(
          'True',
          'FailedOver',
          `no monitor of the group is live, so other groups poll its cachegroups: ${silence}`,
        )
      : finding('True', 'MonitorsDown', silence);
  }
  const own = problems.filter(
    (problem) => !leavesGap(problem) && !leavesUnassigned(problem) && ofOtherSite(problem, facts) === null,
  );
  if (own.length > 0) return finding('True', 'SpecProblem', listProblems(own));
  const more =
    failoverCount === 0 ? '' : `; it polls ${plural(failoverCount, 'cachegroup')} of groups that are down`;
  const live =
    silent.length === 0
      ? `all ${members.length} monitors are live`
      : `${plural(silent.length, 'monitor')} starting`;
  return finding('False', 'AsExpected', `${live}${more}`);
}

function trafficOpsReachable(facts: ConditionFacts): Finding {
  const { trafficOps, lastTrafficOpsCondition: last, secret } = facts;
  const { url, reachable, problem, acceptedAt, isHeldBack, isFile, isMissing } = trafficOps;
  const kept = acceptedAt === null ? 'there is no snapshot yet' : `using the snapshot of ${acceptedAt}`;
  if (reachable === null) {
    // A new leader repeats what the last one reported until it knows more, unless it has been given another source.
    const isStale = last?.reason === 'SourceMissing' && !last.message.startsWith(`${url}:`);
    if (last !== null && !isStale) return last;
    return finding(
      'Unknown',
      'NotHeardYet',
      `${url} has not ${isFile ? 'been read' : 'answered'} yet; ${kept}`,
    );
  }
  if (!reachable) return finding('False', 'Unreachable', `${url} cannot be used: ${problem}; ${kept}`);
  if (isMissing) return finding('False', 'SourceMissing', `${problem}, or name another ConfigMap; ${kept}`);
  const works = `${url} ${isFile ? 'is valid' : 'answers'}`;
  const failing = accessProblems(facts);
  if (problem === null && failing !== null) {
    return finding(
      'False',
      'AccessProblem',
      `${works}, but not everyone can use it: ${failing}; ${kept}; check ${isFile ? 'their logs' : `Secret ${secret} and the network`}`,
    );
  }
  if (problem === null) return finding('True', 'Answers', `${works}; ${kept}`);
  const message = `${isFile ? '' : `${url} answers, but `}${problem}; ${kept}`;
  return isHeldBack
    ? finding('False', 'SnapshotHeldBack', message)
    : finding('False', 'SnapshotRefused', message);
}

/** Lists the problems with Traffic Ops and who reports each, or returns null if there are none. */
function accessProblems({ members, trafficOps }: ConditionFacts): string | null {
  const reports = [
    { name: 'the operator', live: true, trafficOpsProblem: trafficOps.lastingProblem ?? '' },
    ...members,
  ].filter(({ live, trafficOpsProblem }) => live && trafficOpsProblem !== '');
  const byProblem = Map.groupBy(reports, ({ trafficOpsProblem }) => trafficOpsProblem);
  if (byProblem.size === 0) return null;
  const lines = [...byProblem].map(
    ([problem, reporters]) => `${reporters.map(({ name }) => name).join(', ')}: ${problem}`,
  );
  return someProblems(lines);
}

const CACHEGROUPS_UNKNOWN =
  'the operator does not know the cachegroups yet: it has no snapshot; see TrafficOpsReachable';

/**
 * Returns the cachegroup if the spec names one of another site. That is no mistake: a new site takes cachegroups
 * without a change here.
 */
function ofOtherSite(problem: PlanProblem, { site }: ConditionFacts): CachegroupName | null {
  if (problem.kind !== 'unknown-cachegroup') return null;
  return site?.split?.placements.has(problem.cachegroup) === true ? problem.cachegroup : null;
}

function coverageComplete(facts: ConditionFacts): Finding {
  const { problems, cachegroups, trafficOps, site } = facts;
  if (trafficOps.acceptedAt === null) return finding('Unknown', 'NoSnapshot', CACHEGROUPS_UNKNOWN);
  const gaps = problems.filter(leavesGap);
  if (gaps.length > 0) return finding('False', 'CachegroupsUnpolled', listProblems(gaps));
  const unassigned = problems.filter(leavesUnassigned);
  if (unassigned.length > 0) return finding('False', 'CachegroupsUnassigned', listProblems(unassigned));
  const own = site?.split?.own;
  const assigned =
    own !== undefined && cachegroups === 0
      ? `site ${own} has no cachegroups`
      : `all ${cachegroups} cachegroups of ${own === undefined ? 'the CDN' : `site ${own}`} have a group that polls them`;
  const foreign = [...new Set(problems.flatMap((problem) => ofOtherSite(problem, facts) ?? []))];
  const ignored =
    foreign.length === 0
      ? ''
      : `; cacheGroups and exclude do not apply to cachegroups of other sites: ${someNames(foreign, MAX_LISTED_CACHEGROUPS)}; the parameter ${CACHEGROUPS_PREFIX}${own} in ${trafficOps.isFile ? 'the CDN file' : 'Traffic Ops'} pins cachegroups to this site`;
  return finding('True', 'AllAssigned', `${assigned}${ignored}`);
}

function failoverPathsOpen(facts: ConditionFacts): Finding {
  const { withoutBackup, lastPathsCondition, members, inactive, trafficOps } = facts;
  if (trafficOps.acceptedAt === null) return finding('Unknown', 'NoSnapshot', CACHEGROUPS_UNKNOWN);
  // While the only monitors that reach a cachegroup restart, other groups cannot tell it from a dead one.
  const isRestarting = !inactive && !members.some(({ live, ready }) => live && ready);
  if (isRestarting && lastPathsCondition?.status === 'False') return lastPathsCondition;
  const split = facts.site?.split;
  // The operator does not know which caches other sites can reach.
  const hasOtherSites = split?.sites.some(({ name }) => name !== split.own) === true;
  const scope = hasOtherSites ? ' of this site' : '';
  if (withoutBackup.length === 0)
    return finding(
      'True',
      'NoneBlocked',
      `none of its cachegroups is known to be blocked for all other groups${scope}`,
    );
  const effect = hasOtherSites
    ? 'only other sites can check these caches, if they reach them'
    : 'no monitor can check these caches';
  return finding(
    'False',
    'NoBackupGroup',
    `no other group${scope} can reach ${someNames(withoutBackup, MAX_LISTED_CACHEGROUPS)}; if this group fails, ${effect}; let another group through their firewalls and access lists`,
  );
}

function ipFamiliesReachable(lostFamilies: readonly (Family | null)[]): Finding {
  const lost = lostFamilies.find((family) => family !== null);
  if (lost === undefined) return finding('True', 'AllReachable', 'no polled IP family fails at all caches');
  const message = (name: string, protocol: string): string =>
    `no cache answers the monitors over ${name}, so routers give clients no ${name} addresses; give the pods a route over ${name}, or set pollingProtocol to ${protocol}`;
  return lost === 'ipv6'
    ? finding('False', 'NoIPv6', message('IPv6', 'ipv4forboth'))
    : finding('False', 'NoIPv4', message('IPv4', 'ipv6forboth'));
}

function volumesUsable(members: readonly MemberFacts[]): Finding {
  const failing = members.filter(({ diskProblem }) => diskProblem);
  if (failing.length === 0)
    return finding('True', 'AllUsable', 'no monitor reports a problem with its volume');
  const lines = failing.map(
    ({ name, claim, diskProblem }) =>
      `${name}${claim === undefined ? '' : ` (PersistentVolumeClaim ${claim})`}: ${diskProblem}`,
  );
  const remedy = failing.some(({ claim }) => claim !== undefined)
    ? 'expand the claim or fix its permissions, or delete the claim and then the pod'
    : "free space on the pod's node, or delete the pod";
  return finding(
    'False',
    'DiskProblem',
    `${someProblems(lines)}; monitors keep polling and answering routers, but a restart may lose history; ${remedy}`,
  );
}

const listProblems = (problems: readonly PlanProblem[]): string =>
  someProblems(problems.map(describeProblem));

function someProblems(lines: readonly string[]): string {
  const more = andMore(lines.length - MAX_LISTED_PROBLEMS);
  return lines.slice(0, MAX_LISTED_PROBLEMS).join('; ') + (more && `;${more}`);
}

/** Lists the members that are not ready, each with the reason. */
function names(members: readonly MemberFacts[]): string {
  return members
    .filter(({ ready }) => !ready)
    .map(({ name, live, blocker, notReadyReason: why }) => {
      if (live && blocker === null)
        return `${name} (not ready: ${why === '' ? 'GET /readyz shows the reason' : why})`;
      return `${name} (no Lease renewal${why === '' ? '' : `: ${why}`})`;
    })
    .join(', ');
}

const namesWithCause = (silent: readonly MemberFacts[]): string =>
  silent.map(({ name, notReadyReason: why }) => (why === '' ? name : `${name} (${why})`)).join(', ');
