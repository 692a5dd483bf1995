import type { V1ConfigMap } from '@kubernetes/client-node';
import type { AssignmentDocument } from '../../common/assignment/document.ts';
import { encodeAssignment } from '../../common/assignment/encode-document.ts';
import type { Wire } from '../kube/wire.ts';
import type { GroupPlan } from './group-plan.ts';
import { ASSIGNMENT_FILE, MONITOR_CFG, monitorCfg, OPS_CFG } from './monitor-files.ts';
import { groupObjectName } from './names.ts';
import { ownedMetadata } from './owner.ts';

/**
 * The group's allowed Traffic Ops access, as JSON. The operator rereads it when the spec asks for another.
 */
export const ACCESS_ANNOTATION = 'trafficcontrol.cdn/traffic-ops';

/**
 * The ConfigMap of a group: `traffic_monitor.cfg` and, once there is one, the assignment document.
 *
 * @param oldOpsCfg `traffic_ops.cfg` for pods of earlier releases, which read it here
 */
export function groupConfigMap(
  plan: GroupPlan,
  assignment: AssignmentDocument | null,
  oldOpsCfg?: string,
): Wire<V1ConfigMap> {
  return {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: ownedMetadata(plan, groupObjectName(plan.name), {
      [ACCESS_ANNOTATION]: JSON.stringify(plan.trafficOps),
    }),
    data: {
      [MONITOR_CFG]: monitorCfg(plan),
      ...(oldOpsCfg === undefined ? {} : { [OPS_CFG]: oldOpsCfg }),
      ...(assignment === null ? {} : { [ASSIGNMENT_FILE]: encodeAssignment(assignment) }),
    },
  };
}
