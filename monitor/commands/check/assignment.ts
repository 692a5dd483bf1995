/** Reads the assignment of distributed mode once. Unlike `AssignmentSources`, it takes no Lease. */
import { decodeAssignment } from '../../../common/assignment/decode-document.ts';
import type { AssignmentDocument } from '../../../common/assignment/document.ts';
import { monitorName } from '../../../common/ids.ts';
import { KubeApi } from '../../../common/kube/api.ts';
import { InClusterCredentials, ownNamespace } from '../../../common/kube/credentials.ts';
import { CONFIG_MAPS } from '../../../common/kube/objects.ts';
import { KubeTransport } from '../../../common/kube/transport.ts';
import { messageOf } from '../../../common/log.ts';
import type { Environment } from '../../config/read-settings.ts';
import type { MonitorSettings } from '../../config/settings.ts';
import { readText } from '../../config/text-file.ts';
import { KEY } from '../../fleet/assignment/cluster-link.ts';
import { AssignmentOffers } from '../../fleet/assignment/offers.ts';
import { assignmentDecoderFor } from '../../fleet/assignment/sources.ts';
import type { AssignmentState } from '../../fleet/plans/group-plan.ts';
import type { AssignmentSource } from '../../peers/groups-view.ts';
import type { Report } from './report.ts';

export interface AssignmentOptions {
  readonly settings: MonitorSettings;
  readonly self: string;
  readonly environment: Environment;
  readonly userAgent: string;
  /** Leaves the ConfigMap out. */
  readonly isFilesOnly: boolean;
}

const CONFIG_MAP_DEADLINE_MS = 10_000;

/** Returns null in legacy mode. One usable source is enough for a start, so the other only causes a warning. */
export async function checkAssignment(
  options: AssignmentOptions,
  report: Report,
): Promise<AssignmentState | null> {
  const { distributedPolling, assignmentFile: file, assignmentConfigMap: configMap } = options.settings;
  if (!distributedPolling) return null;
  const offers = new AssignmentOffers(monitorName(options.self));
  const problems: string[] = [];
  const offer = async (source: AssignmentSource, name: string, read: () => Promise<AssignmentDocument>) => {
    try {
      const outcome = offers.offer(await read(), source, null, Date.now());
      if (outcome.kind === 'refused') problems.push(`${name} is refused: ${outcome.reason}`);
    } catch (error) {
      problems.push(`${name} cannot be used: ${messageOf(error)}`);
    }
  };
  if (file !== null) await offer('file', `"assignment_file" ${file}`, () => readFile(file));
  if (configMap !== null && !options.isFilesOnly)
    await offer('configmap', `"assignment_config_map" ${configMap}`, () => readConfigMap(configMap, options));
  const { current } = offers;
  for (const problem of problems) {
    if (current !== null || (configMap !== null && options.isFilesOnly)) report.warn(problem);
    else report.fail('files', `${problem}; the monitor is not ready without an assignment`);
  }
  if (current !== null) {
    const { revision, group } = current.document;
    report.ok(`assignment revision ${revision} of group ${group}, from ${current.source}`);
  }
  return { isConfigured: file !== null || configMap !== null, current, waitingReason: null };
}

const readFile = async (file: string): Promise<AssignmentDocument> =>
  (await assignmentDecoderFor(file))(await readText(file));

async function readConfigMap(
  name: string,
  { settings: { serviceAccountDir }, environment, userAgent }: AssignmentOptions,
): Promise<AssignmentDocument> {
  const credentials = new InClusterCredentials(environment, serviceAccountDir);
  const namespace = await ownNamespace(serviceAccountDir);
  const transport = new KubeTransport({ credentials, userAgent });
  try {
    const api = new KubeApi({ transport, limit: null, deadlineMs: CONFIG_MAP_DEADLINE_MS });
    const text = (await api.get(CONFIG_MAPS, { namespace, name })).data?.[KEY];
    if (text === undefined) throw new Error(`it has no key ${KEY}`);
    return decodeAssignment(text);
  } finally {
    await transport.close();
  }
}
