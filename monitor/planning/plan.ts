import type { MonitorName } from '../../common/ids.ts';
import { counted } from '../../common/message-text.ts';
import { withHttpsPorts } from '../../common/snapshot/cr-config.ts';
import type { CrConfigServices } from '../../common/snapshot/cr-config-services.ts';
import type { Snapshot } from '../../common/snapshot/monitoring.ts';
import type { Family } from '../../common/snapshot/polling-protocols.ts';
import { senderText } from '../api/paths.ts';
import type { MonitorSettings } from '../config/settings.ts';
import { planPeers } from '../fleet/links/peer-targets.ts';
import {
  type AssignmentState,
  markFarCaches,
  markFarTargets,
  planGroups,
} from '../fleet/plans/group-plan.ts';
import type { Plan } from '../fleet/plans/plan.ts';
import { planOwnNetwork, planVerdicts } from '../fleet/plans/verdicts-plan.ts';
import { withDefaultProtections } from '../health/default-protections.ts';
import { missingFamilyWarnings, planHealth } from '../pipeline/cache-plan.ts';
import { pollingParameters } from '../poll/polling-parameters.ts';
import { parameterWarnings } from './parameter-warnings.ts';
import { sharedUrlWarnings } from './shared-url-warnings.ts';
import { slipWarnings } from './slip-warnings.ts';
import { unusableLimitWarnings } from './unusable-limits.ts';

export interface PlanInput {
  readonly snapshot: Snapshot;
  /** Null unless `needsCrConfigServices` is true. */
  readonly crConfigServices: CrConfigServices | null;
  readonly settings: MonitorSettings;
  readonly self: MonitorName;
  /** The IP families in which this host can send. */
  readonly hostFamilies: ReadonlySet<Family>;
  /** The assignment document, or null in legacy mode. */
  readonly assignment: AssignmentState | null;
  /** The peers that the default protections wait for. */
  readonly olderPeers?: readonly string[];
}

/**
 * Turns a snapshot into a plan, which `Monitoring` carries out. It is pure, so a failure changes nothing.
 *
 * @throws MissingAssignmentError in distributed mode, if there is no usable assignment
 */
export function planMonitoring(input: PlanInput): Plan {
  const { snapshot, crConfigServices, settings, self, hostFamilies, assignment, olderPeers = [] } = input;
  const monitoring = withHttpsPorts(snapshot);
  const planned = planHealth({ ...snapshot, monitoring }, settings, crConfigServices);
  const { targets, warnings } = planned;
  const stated = planned.health.monitoredCaches;
  const withDefaults = withDefaultProtections(stated, monitoring, settings.statPolling);
  const isWaiting = olderPeers.length > 0 && withDefaults.some((cache, at) => cache !== stated[at]);
  const health = { ...planned.health, monitoredCaches: isWaiting ? stated : withDefaults };
  const parameters = pollingParameters(monitoring);
  const caches = { health, monitoring, crConfigServices, parameters, settings };
  const peerOptions = {
    accept: settings.httpPollingFormat,
    maxBodyBytes: settings.maxBodyBytes,
    intervalMs: parameters.peerIntervalMs,
    timeoutMs: settings.httpTimeoutMs,
    keepAlive: parameters.peerKeepAlive,
    sender: senderText(snapshot.cdn, self),
  };
  const groups = assignment === null ? null : planGroups({ snapshot, assignment, self, caches, peerOptions });
  const { peers, warnings: peerWarnings } = groups ?? planPeers(monitoring, self);
  const isDistributed = groups !== null && settings.developerCaches.length === 0;
  const monitoredCaches = isDistributed
    ? markFarCaches(health.monitoredCaches, groups.assignment.document)
    : health.monitoredCaches;
  const forVerdicts = { cdn: snapshot.cdn, self, caches, targets, hostFamilies };
  return {
    snapshot,
    caches: { ...caches, health: { ...health, monitoredCaches } },
    targets: markFarTargets(targets, monitoredCaches),
    peers: {
      targets: peers,
      options: peerOptions,
      pollIntervalMs: parameters.healthIntervalMs,
      quorumMin: settings.peerOptimisticQuorumMin,
    },
    groups: groups && {
      ...groups,
      ownership: { ...groups.ownership, monitoredCaches },
      verdicts: planVerdicts(groups, forVerdicts),
    },
    ownNetwork:
      groups === null
        ? planOwnNetwork(
            peers.map(({ peer }) => peer),
            forVerdicts,
          )
        : null,
    warnings: [
      ...warnings,
      ...parameters.warnings,
      ...parameterWarnings(monitoring),
      ...slipWarnings(monitoring),
      ...sharedUrlWarnings(monitoring, targets),
      ...unusableLimitWarnings(monitoring, health.monitoredCaches),
      ...missingFamilyWarnings(settings, hostFamilies),
      ...peerWarnings,
      ...(isWaiting ? [waitingWarning(olderPeers)] : []),
    ],
  };
}

const waitingWarning = (peers: readonly string[]): string =>
  `the default minimum of available caches and the default ejection for 5xx wait for the last Go monitor or older one to leave, because routers would flap; a peak can take all caches down until then; replace or upgrade ${counted(peers, 'monitor')}`;
