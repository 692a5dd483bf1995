/**
 * `traffic-monitor --check`: the steps of a start, without a listener and without writing. See
 * docs/operations/check-command.md.
 */
import { type MonitorName, monitorName } from '../../../common/ids.ts';
import { messageOf } from '../../../common/log.ts';
import { plural } from '../../../common/message-text.ts';
import { pollingProblem } from '../../../common/snapshot/cache-probes.ts';
import { needsCrConfigServices } from '../../../common/snapshot/cr-config-services.ts';
import { loadCrConfigServices } from '../../../common/snapshot/feed/load-documents.ts';
import type { Snapshot } from '../../../common/snapshot/monitoring.ts';
import { type CheckArguments, parseCheckArguments } from '../../config/arguments.ts';
import { readCdnFile } from '../../config/open-cdn-file.ts';
import type { Environment } from '../../config/read-settings.ts';
import { cdnFileName, type Settings, shortHostname } from '../../config/settings.ts';
import { type AssignmentState, MissingAssignmentError } from '../../fleet/plans/group-plan.ts';
import type { Plan } from '../../fleet/plans/plan.ts';
import { CacheAccess } from '../../pipeline/cache-access.ts';
import { familiesOfHost, forHost, sampleAddresses } from '../../pipeline/host-families.ts';
import { withStatDemand } from '../../pipeline/stat-demand.ts';
import { parameterWarnings } from '../../planning/parameter-warnings.ts';
import { planMonitoring } from '../../planning/plan.ts';
import { DeliveryServiceLookup, deliveryServiceHosts } from '../../stats/delivery-service-lookup.ts';
import { checkAssignment } from './assignment.ts';
import { checkCaches } from './caches.ts';
import { checkMonitorCertificates, checkOpsCertificates, checkSiteHosts } from './certificates.ts';
import { checkListeners } from './listeners.ts';
import { checkCredentialsDir, checkMonitorLocations } from './locations.ts';
import { protectionLines } from './protections.ts';
import { Report } from './report.ts';
import { type CheckedSettings, checkSettingsFiles, reportRefusal } from './settings-files.ts';
import { fallbackSnapshot, storedSnapshots, warnIfHeldBack } from './stored-snapshot.ts';
import { fetchSnapshot } from './traffic-ops.ts';

export interface CheckOptions {
  readonly environment: Environment;
  readonly userAgent: string;
  readonly print: (line: string) => void;
  /** The time that Traffic Ops gets. Replaced in tests. */
  readonly deadlineMs?: number;
}

/** The time for looking up the caches that are listed by name. */
const LOOKUPS_MS = 30_000;

/** Runs the check for this command line, and returns its exit code. */
export async function runCheck(argv: readonly string[], options: CheckOptions): Promise<number> {
  const report = new Report(options.print);
  let args: CheckArguments;
  try {
    args = parseCheckArguments(argv);
  } catch (error) {
    report.fail('files', messageOf(error));
    return report.finish();
  }
  await check(args, options, report);
  return report.finish();
}

async function check(args: CheckArguments, options: CheckOptions, report: Report): Promise<void> {
  const settings = await checkFiles(args, options.environment, report);
  const { monitor } = settings;
  if (monitor === null) return;
  const self = monitorName(settings.isValid ? shortHostname(settings) : '');
  const isFilesOnly = args.depth === 'files' || !settings.isValid;
  const assignment = await checkAssignment({ ...options, settings: monitor, self, isFilesOnly }, report);
  if (!settings.isValid) return;
  // Reading a CDN file from disk needs no network.
  if (isFilesOnly && settings.ops.cdnFile === '') return;
  const find = cdnFileName(settings.ops) === null ? findSnapshot : checkCdnFile;
  const snapshot = await find(settings, options, report);
  if (isFilesOnly) return;
  if (snapshot !== null && monitor.site !== null) await checkSiteHosts(monitor.site, snapshot, report);
  if (snapshot === null) return;
  const { environment, userAgent } = options;
  const access = new CacheAccess({
    ...{ environment, userAgent },
    settings: () => monitor,
    log: report.log,
    testerOf: () => 'unconfirmed',
  });
  try {
    await access.start();
    await access.names.followCaches(snapshot.monitoring, LOOKUPS_MS);
    const filled = { ...snapshot, monitoring: access.fill(snapshot.monitoring) };
    const plan = await checkPlan(filled, settings, assignment, report);
    const secureContext = () => access.secureContext;
    if (plan !== null && args.depth === 'caches')
      await checkCaches(plan, { self, userAgent, secureContext, showsAll: args.showsAll }, report);
  } finally {
    await access.stop();
  }
}

async function checkFiles(
  args: CheckArguments,
  environment: Environment,
  report: Report,
): Promise<CheckedSettings> {
  if (process.getuid?.() === 0)
    report.note("root may read and write any file; run the check as the monitor's user to check permissions");
  const settings = await checkSettingsFiles(args, environment, report);
  const { monitor, ops } = settings;
  if (ops !== null) {
    await checkCredentialsDir(ops, report);
    await checkOpsCertificates(ops, args, report);
    checkListeners(ops, monitor?.site ?? null, report);
  }
  if (monitor !== null) {
    await checkMonitorCertificates(monitor, args, report);
    await checkMonitorLocations(monitor, report, args.data);
  }
  return settings;
}

async function checkCdnFile(
  settings: Settings,
  { userAgent }: CheckOptions,
  report: Report,
): Promise<Snapshot | null> {
  try {
    const snapshot = await readCdnFile(settings, { userAgent, log: report.log });
    report.ok(`${cdnFileName(settings.ops)} is valid`);
    warnIfHeldBack(snapshot, settings, await storedSnapshots(settings, report), report);
    return snapshot;
  } catch (error) {
    reportRefusal(error, report);
    return null;
  }
}

/** Like a start, it uses the stored snapshot if Traffic Ops has none. */
async function findSnapshot(
  settings: Settings,
  options: CheckOptions,
  report: Report,
): Promise<Snapshot | null> {
  const backups = await storedSnapshots(settings, report);
  const hasUrl = settings.ops.url !== '';
  const fresh = hasUrl ? await fetchSnapshot(settings, options, report) : null;
  if (fresh !== null) {
    warnIfHeldBack(fresh, settings, backups, report);
    return fresh;
  }
  const stored = fallbackSnapshot(settings, backups);
  if (typeof stored !== 'string') {
    report.note('a start would use the snapshot on disk; the check continues with it');
    return stored;
  }
  const problem = `a start would have no snapshot, and would not become ready: ${stored}`;
  if (hasUrl) report.warn(problem);
  else report.fail('snapshot', problem);
  return null;
}

async function checkPlan(
  snapshot: Snapshot,
  settings: Settings,
  assignment: AssignmentState | null,
  report: Report,
): Promise<Plan | null> {
  const { cdn, monitoring, crConfig } = snapshot;
  const hostFamilies = await familiesOfHost(sampleAddresses(monitoring));
  const inForce = withStatDemand(forHost(settings.monitor, hostFamilies), monitoring);
  const taken = new Date((crConfig.stats.date ?? 0) * 1000).toJSON();
  const counts = `${plural(monitoring.caches.size, 'cache')}, ${plural(monitoring.monitors.size, 'monitor')}`;
  report.ok(`snapshot of CDN ${cdn}, taken at ${taken}: ${counts}`);
  // The plan has these too, but there may be no plan.
  report.warnByProfile(parameterWarnings(monitoring));
  // `checkAssignment` has reported the reason.
  if (assignment?.isConfigured === true && assignment.current === null) return null;
  const crConfigServices = needsCrConfigServices(monitoring) ? await loadCrConfigServices(crConfig) : null;
  if (inForce.statPolling)
    report.warnByProfile(
      new DeliveryServiceLookup(deliveryServiceHosts(monitoring, crConfigServices)).warnings,
    );
  const self = monitorName(shortHostname(settings));
  try {
    const plan = planMonitoring({
      snapshot,
      crConfigServices,
      assignment,
      hostFamilies,
      settings: inForce,
      self,
    });
    report.warnByProfile([...plan.warnings, ...quorumWarnings(plan, self)]);
    for (const line of protectionLines(plan.caches.health.monitoredCaches, snapshot.source === 'file'))
      report.note(line);
    failIfNoneIsPollable(plan, report);
    return plan;
  } catch (error) {
    if (!(error instanceof MissingAssignmentError)) throw error;
    report.fail('snapshot', `the snapshot cannot be applied: ${error.message}`);
    return null;
  }
}

function failIfNoneIsPollable({ caches: { health, monitoring } }: Plan, report: Report): void {
  const problems = health.monitoredCaches
    .filter(({ status }) => status === 'REPORTED')
    .map(({ server }) => pollingProblem(server, monitoring.profiles.get(server.profile), health.protocol));
  if (problems.length > 0 && !problems.includes(null))
    report.fail('snapshot', 'no REPORTED cache can be polled, so all would be down: see the warnings above');
}

function quorumWarnings(
  { peers: { quorumMin, targets }, caches }: Plan,
  self: MonitorName,
): readonly string[] {
  if (quorumMin <= 0) return [];
  const facts = `peer_optimistic_quorum_min is ${quorumMin}, and this monitor has ${plural(targets.length, 'peer')}`;
  if (targets.length < 2) return [`${facts}: it has no effect with fewer than two`];
  if (quorumMin >= targets.length) {
    const when = quorumMin > targets.length ? 'always' : 'whenever one peer is down';
    return [`${facts}: /publish/CrStates returns 503 ${when}; lower it`];
  }
  // Any monitor's check names them all, because the survivor is rarely the one that is checked.
  const all = [self, ...targets.map(({ peer }) => peer)];
  const places = Map.groupBy(all, (name) => caches.monitoring.monitors.get(name)?.cachegroup || name);
  return [...places].flatMap(([cachegroup, lost]) => {
    const left = all.filter((name) => !lost.includes(name));
    return left.length === 0 || left.length > quorumMin
      ? []
      : `${facts}: the loss of cachegroup ${cachegroup} would end the quorum, so ${left.join(', ')} would return 503, and routers would keep using its caches; remove the key, or spread the monitors`;
  });
}
