import type { TestContext } from 'node:test';
import type { Stored } from '../../../common/kube/objects.ts';
import { NAMESPACE } from '../../../common/kube/testing/harness.ts';
import type { TrafficMonitorGroupSpec } from '../../api/v1alpha1/trafficmonitorgroup.ts';
import type { PodObject } from '../../kube/kinds.ts';
import type { LeaseReport } from '../../leases/lease-report.ts';
import { REVISION_LABEL, templateHashOf } from '../../resources/names.ts';
import { templatesOf } from '../rollout/last-good-template.ts';
import { groupsOnFake } from './groups-on-fake.ts';
import { reportWith } from './lease-reports.ts';

const TICK_MS = 5000;
/** Pods must be younger than their ServiceAccount. */
const START_MS = Date.UTC(2099, 0);

/** Groups whose pods come from their StatefulSets, with the image `old` at first. A pod's image decides what it reports. */
export async function rollingGroups(t: TestContext, replicas: Readonly<Record<string, number>>) {
  const fake = await groupsOnFake(t);
  const { cluster, liveness } = fake.context;
  const reports = new Map<string, LeaseReport>();
  /** Kubernetes creates no pod with these images. */
  const forbidden = new Set<string>();
  const paused = new Set<string>();
  const images = new Map<string, string>();
  let spec: Partial<TrafficMonitorGroupSpec> = { image: 'old' };
  let [nowMs, evictions] = [0, 0];
  Object.assign(fake.context, { nowMs: () => nowMs, wallMs: () => START_MS + nowMs });

  function lose(name: string): void {
    const pod = cluster.pods.get(`${NAMESPACE}/${name}`);
    if (pod !== undefined) cluster.pods.remove(pod);
    images.delete(name);
  }

  const templateOf = (group: string) =>
    templatesOf(fake.storeOf('StatefulSet').get(`${NAMESPACE}/tm-${group}`) ?? {}).template;

  function createPod(group: string, name: string): void {
    const [template, image = ''] = [templateOf(group), fake.imageOf(group)];
    if (images.has(name) || forbidden.has(image)) return;
    images.set(name, image);
    cluster.pods.set({
      metadata: {
        ...template.metadata,
        ...{ name, namespace: NAMESPACE, uid: `${name} ${nowMs}`, resourceVersion: `${nowMs}` },
        creationTimestamp: new Date(START_MS + nowMs).toISOString(),
        labels: { ...template.metadata?.labels, [REVISION_LABEL]: templateHashOf(template) },
      },
      status: { phase: 'Running', conditions: [{ type: 'Ready', status: 'True' }] },
    } as Stored<PodObject>);
  }

  /** Does the work of Kubernetes and the monitors. */
  function runKubernetes(): void {
    nowMs += TICK_MS;
    for (const name of fake.evicted().slice(evictions)) lose(name ?? '');
    evictions = fake.evicted().length;
    for (const [group, count] of Object.entries(replicas)) {
      for (let ordinal = 0; ordinal < count; ordinal++) createPod(group, `tm-${group}-${ordinal}`);
      fake.see(group, templateHashOf(templateOf(group)));
    }
    for (const [name, image] of images)
      liveness.observe(name, { ...(reports.get(image) ?? reportWith()), renewTime: `${nowMs}` }, nowMs);
  }

  const specOf = (group: string) => ({ ...spec, replicas: replicas[group] ?? 0, paused: paused.has(group) });

  /** Reconciles each group once, and writes its status. */
  async function runOperator(): Promise<void> {
    for (const group of Object.keys(replicas)) {
      await fake.reconcile(group);
      const result = fake.resultOf(group);
      const Stalled = result?.wait?.stalledReason ?? (forbidden.size > 0 ? 'PodCannotStart' : null);
      if (result !== null)
        fake.want(group, specOf(group), { stall: result.stall, conditions: Stalled ? { Stalled } : {} });
    }
  }

  async function run(ticks = 40): Promise<void> {
    for (let tick = 0; tick < ticks; tick++) {
      await runOperator();
      runKubernetes();
    }
  }

  function change(changes: typeof spec): void {
    spec = { ...spec, ...changes };
    for (const group of Object.keys(replicas)) fake.want(group, specOf(group));
  }

  function pause(group: string): void {
    paused.add(group);
    fake.want(group, specOf(group));
  }

  change({});
  await run(2);
  return {
    ...fake,
    ...{ reports, forbidden, lose, change, pause, run, runOperator, runKubernetes },
    /** The images of all pods, by name. */
    images: () =>
      [...images]
        .sort()
        .map(([, image]) => image)
        .join(' '),
  };
}
