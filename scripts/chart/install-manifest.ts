import { execFileSync } from 'node:child_process';
import path from 'node:path';
import type { V1Deployment, V1ValidatingAdmissionPolicy } from '@kubernetes/client-node';
import { dump, loadAll } from 'js-yaml';
import type { KubeObject } from '../../common/kube/objects.ts';
import { customResourceDefinition } from '../../operator/api/v1alpha1/custom-resource-definition.ts';
import { projectRoot } from '../project-files.ts';

export const INSTALL_MANIFEST = 'crds/install/operator.yaml';

const NAMESPACE = 'traffic-control';
/** Also the prefix of the objects' names. `tm.refuseSecondOperator` looks for the Deployment by its name. */
const RELEASE = 'traffic-monitor';

/** Without `CDN`, the operator manages all CDNs. The others are for the upgrades and Jobs of a release. */
const DROPPED_VARIABLES: readonly string[] = ['CDN', 'SETTINGS_HASH'];

/** Returns the manifest for `kubectl apply`: the chart's defaults, for any CDN and without the Jobs. */
export function installManifest(helm: string): string {
  const chart = path.join(projectRoot, 'helm/traffic-monitor');
  const values = ['--set=cdn=any', '--set=trafficOps.existingSecret=traffic-ops'];
  const args = ['template', RELEASE, chart, `--namespace=${NAMESPACE}`, '--no-hooks', ...values];
  const rendered = loadAll(execFileSync(helm, args, { encoding: 'utf8' })) as (KubeObject | null)[];
  const objects = rendered
    .filter((object) => object !== null)
    .filter(
      ({ kind, metadata }) => kind !== 'CustomResourceDefinition' && metadata?.name !== `${RELEASE}-groups`,
    )
    .map((object) => forAllCdns(withoutHelm(object)));
  const namespace = { apiVersion: 'v1', kind: 'Namespace', metadata: { name: NAMESPACE } };
  const documents = [namespace, customResourceDefinition(), ...objects].map((object) =>
    dump(object, { lineWidth: 110, noRefs: true }),
  );
  return `# Made from helm/traffic-monitor by "npm run generate": change it there. See docs/get-started/install-with-kubectl.md.\n${documents.join('---\n')}`;
}

function withoutHelm(object: KubeObject): KubeObject {
  const { 'helm.sh/chart': _, ...others } = object.metadata?.labels ?? {};
  const labels = { ...others, 'app.kubernetes.io/managed-by': 'kubectl' };
  const isNamespaced = !/^(Cluster|ValidatingAdmission)/.test(object.kind ?? '');
  return {
    ...object,
    metadata: { ...object.metadata, ...(isNamespaced ? { namespace: NAMESPACE } : {}), labels },
  };
}

function forAllCdns(object: KubeObject): KubeObject {
  if (object.kind === 'ValidatingAdmissionPolicy')
    delete (object as unknown as V1ValidatingAdmissionPolicy).spec?.matchConditions;
  if (object.kind !== 'Deployment') return object;
  for (const container of (object as unknown as V1Deployment).spec?.template.spec?.containers ?? [])
    container.env = (container.env ?? []).filter(({ name }) => !DROPPED_VARIABLES.includes(name));
  return object;
}
