import type { V1OwnerReference, V1Service, V1ServiceSpec } from '@kubernetes/client-node';
import type { CdnName } from '../../common/ids.ts';
import type { Wire } from '../kube/wire.ts';
import type { GroupPlan, ServiceParameters } from './group-plan.ts';
import { HTTP_PORT } from './monitor-files.ts';
import {
  cdnLabels,
  cdnSelector,
  groupObjectName,
  groupSelector,
  headlessServiceName,
  ownedMetadata,
  routerServiceName,
} from './names.ts';

/** Gives the pods of a group their DNS names, ready or not: peers also poll a monitor that is starting. */
export function headlessService(plan: GroupPlan): Wire<V1Service> {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: ownedMetadata(plan, headlessServiceName(plan.name)),
    spec: {
      clusterIP: 'None',
      publishNotReadyAddresses: true,
      selector: groupSelector(plan.cdn, plan.name),
      ports: [{ name: 'http', port: HTTP_PORT, targetPort: 'http', protocol: 'TCP' }],
    },
  };
}

/** The group's own Service, for routers that should use only this group. */
export function groupService(plan: GroupPlan): Wire<V1Service> {
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: ownedMetadata(plan, groupObjectName(plan.name), plan.service.annotations),
    spec: serviceSpec(plan.service, groupSelector(plan.cdn, plan.name)),
  };
}

export interface RouterService {
  readonly cdn: CdnName;
  readonly namespace: string;
  readonly owners: readonly Wire<V1OwnerReference>[];
  readonly parameters: ServiceParameters;
}

/** The Service of a CDN that routers use: every ready monitor of every group. */
export function routerService({ cdn, namespace, owners, parameters }: RouterService): Wire<V1Service> {
  const { annotations = {} } = parameters;
  return {
    apiVersion: 'v1',
    kind: 'Service',
    metadata: {
      name: routerServiceName(cdn),
      namespace,
      labels: cdnLabels(cdn),
      ...(Object.keys(annotations).length > 0 ? { annotations: { ...annotations } } : {}),
      ownerReferences: [...owners],
    },
    spec: serviceSpec(parameters, cdnSelector(cdn)),
  };
}

function serviceSpec(
  { annotations: _, nodePort, ...fields }: ServiceParameters,
  selector: Readonly<Record<string, string>>,
): Wire<V1ServiceSpec> {
  const port = { name: 'http', port: 80, targetPort: 'http', protocol: 'TCP' };
  return { ...fields, selector, ports: [nodePort === undefined ? port : { ...port, nodePort }] };
}
