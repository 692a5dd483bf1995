import { join } from 'node:path';
import type { GroupMember } from '../../common/assignment/document.ts';
import { type GroupName, groupName, monitorName } from '../../common/ids.ts';
import type { SiteStatus } from '../../common/sites/site-status.ts';
import { freePort } from '../listening.ts';
import { SimulatedCdn } from '../simulated-cdn.ts';
import { hasOpenssl, SiteAuthority, writeSiteCertificate } from '../sites/certificates.ts';
import { listenToControls, type RunningControls } from './controls.ts';
import { MonitorFleet, urlOf } from './monitor-fleet.ts';
import { Narrator } from './narrator.ts';
import { type DemoContext, localMonitor, narrateScenario, pause, untilReady } from './run-scenario.ts';
import { SiteLinks } from './site-links.ts';

/** The prefix of each site's monitors. */
const prefixes = { 'new-york': 'nyc', london: 'lon', tokyo: 'tyo' } as const;
const CUT_SITE = groupName('tokyo');
const MEMBERS_PER_SITE = 2;
const ROUND_TRIP_MS = 150;
/** Shorter than the default, so that a takeover is quick to watch. */
const FAILOVER_MS = 5000;
const READY_TIMEOUT_MS = 90_000;
const WATCH_INTERVAL_MS = 250;

type SiteMember = GroupMember & { readonly sitePort: number };
type Sites = ReadonlyMap<GroupName, readonly SiteMember[]>;

/** Runs three sites of two monitors that share the CDN. Resolves with the exit code. */
export async function showSites(context: DemoContext): Promise<number> {
  if (!hasOpenssl())
    throw new Error("--sites needs openssl to create the sites' certificates; install it, or add it to PATH");
  const sites = await placeSites(context);
  const monitors = [...sites].flatMap(([site, members]) =>
    members.map(({ name, host, port }) => ({ ...localMonitor(name, site, port), fqdn: host })),
  );
  const cdn = await SimulatedCdn.start(context.cdnWith(monitors));
  const links = new SiteLinks(cdn.trafficOps);
  try {
    const ports = new Map([...sites].map(([site, members]) => [site, members.map((one) => one.sitePort)]));
    await links.start(ports, ROUND_TRIP_MS);
    return await runSites(context, cdn, sites, links);
  } finally {
    context.ending.abort();
    await Promise.all([links.close(), cdn.close()]);
  }
}

async function placeSites(context: DemoContext): Promise<Sites> {
  const sites = new Map<GroupName, SiteMember[]>();
  for (const [site, prefix] of Object.entries(prefixes)) {
    const members: SiteMember[] = [];
    for (let ordinal = 0; ordinal < MEMBERS_PER_SITE; ordinal++) {
      const name = monitorName(`${prefix}-${ordinal}`);
      members.push({ name, host: '127.0.0.1', port: await context.nextPort(), sitePort: await freePort() });
    }
    sites.set(groupName(site), members);
  }
  return sites;
}

async function runSites(
  context: DemoContext,
  cdn: SimulatedCdn,
  sites: Sites,
  links: SiteLinks,
): Promise<number> {
  const { ending, main, folder } = context;
  const lost: string[] = [];
  const authority = new SiteAuthority();
  const fleet = await MonitorFleet.prepare({
    main,
    folder,
    trafficOps: cdn.trafficOps,
    groups: sites,
    siteOf: (site, { name }) => ({
      trafficOps: links.trafficOpsOf(site),
      settings: {
        distributed_polling: true,
        site,
        site_listener: `127.0.0.1:${sites.get(site)?.find((one) => one.name === name)?.sitePort}`,
        site_failover_ms: FAILOVER_MS,
        ...writeSiteCertificate(join(folder, name), authority.issue(site)),
      },
    }),
    onLost: (name, how, lastOutput) => {
      lost.push(`The monitor ${name} ${how}. Its last output:\n${lastOutput || '(no output)'}`);
      ending.abort();
    },
  });
  process.once('exit', () => fleet.killAll());
  const narrator = new Narrator((line) => console.log(line), performance.now());
  const command = (isCut: boolean, text: string) => (): string => {
    links.setCut(CUT_SITE, isCut);
    narrator.note('done', text, performance.now());
    return text;
  };
  const cut = command(true, `site ${CUT_SITE} is cut off from the other sites, but not from the caches`);
  const back = command(false, `site ${CUT_SITE} is connected`);
  console.log(
    `${context.describe(cdn)}\nTraffic Monitors starting at ${[...sites.values()].flat().map(urlOf).join(' ')}`,
  );
  const controls = await listenToControls({ cut, back }, ending);
  try {
    for (const site of sites.keys()) fleet.start(site);
    const startedAt = performance.now();
    const ready = await Promise.all(
      fleet.running.map(({ view }) => untilReady(view, READY_TIMEOUT_MS, ending.signal)),
    );
    const late = ready.find((reason) => reason !== null);
    if (late !== undefined) lost.push(`A monitor ${late}.`);
    if (lost.length === 0 && !ending.signal.aborted) {
      const seconds = ((performance.now() - startedAt) / 1000).toFixed(1);
      console.log(`All monitors know all caches after ${seconds} s.\n\n${instructions(sites, controls)}`);
      const watching = watchSites(fleet, links, narrator, ending.signal);
      await narrateScenario(cdn, narrator, () => fleet.onePerGroup, context);
      ending.abort();
      await watching;
    }
  } finally {
    controls.close();
    await fleet.stop();
  }
  for (const text of lost) console.error(`\n${text}`);
  return lost.length === 0 ? 0 : 1;
}

/** Prints what changes between the sites, and keeps their mirrors of Traffic Ops current. */
async function watchSites(
  fleet: MonitorFleet,
  links: SiteLinks,
  narrator: Narrator,
  signal: AbortSignal,
): Promise<void> {
  const last = new Map<GroupName, SiteStatus>();
  while (!signal.aborted) {
    await links.mirror();
    for (const status of await Promise.all(fleet.onePerGroup.map(({ view }) => view.site()))) {
      if (status === null) continue;
      for (const text of siteChanges(last.get(status.name), status))
        narrator.note('sites', `${status.name} ${text}`, performance.now());
      last.set(status.name, status);
    }
    await pause(WATCH_INTERVAL_MS, signal);
  }
}

function siteChanges(before: SiteStatus | undefined, now: SiteStatus): string[] {
  const contacts = now.others.flatMap(({ name, state }) => {
    if (state === 'unknown' || state === before?.others.find((old) => old.name === name)?.state) return [];
    return state === 'reachable' ? `reaches ${name}` : `has lost ${name}`;
  });
  const taken = now.takenOver.filter((name) => !before?.takenOver.includes(name));
  const returned = before?.takenOver.filter((name) => !now.takenOver.includes(name)) ?? [];
  return [
    ...contacts,
    ...(taken.length > 0 ? [`takes over ${taken.join(', ')}`] : []),
    ...(returned.length > 0 ? [`gives back ${returned.join(', ')}`] : []),
  ];
}

function instructions(sites: Sites, { url, hasKeys }: RunningControls): string {
  const lines = [
    ...[...sites].map(([site, all]) => `${site.padEnd(9)} ${all.map((one) => `${urlOf(one)}/`).join('  ')}`),
    `curl ${url}/cut     cuts ${CUT_SITE} off; sites take over after ${FAILOVER_MS / 1000} s`,
    `curl ${url}/back    reconnects it`,
    `${hasKeys ? `c cuts ${CUT_SITE} off, b reconnects it, ` : ''}Ctrl-C ends everything.`,
  ];
  return `Open the web UI of any monitor; #groups shows the sites\n${lines.map((line) => `          ${line}\n`).join('')}`;
}
