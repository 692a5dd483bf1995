import { someNames } from '../../../common/message-text.ts';
import type { Split } from '../../../common/sites/split.ts';
import { SITE_PREFIX } from '../../../common/snapshot/parameters.ts';
import type { TrafficMonitorGroupStatus } from '../../api/v1alpha1/trafficmonitorgroup.ts';
import { type ReportedSite, SITE_STATES, type SiteReport } from '../../leases/site-report.ts';
import { type Finding, finding, statusTime } from '../conditions.ts';

/** The input about the site for the status of one group. */
export interface SiteFacts {
  /** `namespace/name` of the Secret with the site's certificate. */
  readonly secret: string;
  /** Null without a snapshot. */
  readonly split: Split | null;
  /** Those of the group's live monitors. */
  readonly reports: readonly SiteReport[];
}

/** A message names at most this many sites for each problem, and counts the rest. */
const MAX_LISTED_SITES = 5;

/** Returns `status.site`, or nothing without a site or a snapshot. */
export function siteField(facts: SiteFacts | null): Pick<TrafficMonitorGroupStatus, 'site'> {
  if (facts === null || facts.split === null) return {};
  const { split, reports } = facts;
  const others = otherSites(split, reports);
  const expiries = reports.flatMap(({ expiresMs }) => expiresMs ?? []);
  return {
    site: {
      name: split.own,
      listed: split.isListed,
      split: split.hash,
      cachegroupCount: split.share.length,
      ...(expiries.length === 0 ? {} : { certificateExpiry: statusTime(Math.min(...expiries)) }),
      others: others.map(({ name, state, silent }) => ({ name, state, silent })),
      disagreeing: others.filter(({ disagrees }) => disagrees).map(({ name }) => name),
    },
  };
}

/** Combines the monitors' reports. The names come from the snapshot, so a Lease cannot add any. */
function otherSites({ own, sites }: Split, reports: readonly SiteReport[]): ReportedSite[] {
  const reported = reports.flatMap(({ others }) => others);
  return sites
    .filter(({ name }) => name !== own)
    .map(({ name }) => {
      const all = reported.filter((other) => other.name === name);
      const state = SITE_STATES.find((one) => all.some((other) => other.state === one)) ?? 'unknown';
      const best = all.filter((other) => other.state === state);
      const isUnanimous = (key: 'silent' | 'disagrees') => best.length > 0 && best.every((one) => one[key]);
      const error = best[0]?.error ?? null;
      return { name, state, error, silent: isUnanimous('silent'), disagrees: isUnanimous('disagrees') };
    });
}

/** Returns the condition `SitesReachable`. Its reason is that of the first problem, and its message has all. */
export function sitesReachable({ secret, split, reports }: SiteFacts): Finding {
  if (split === null) {
    const message = 'the operator does not know the sites yet: it has no snapshot; see TrafficOpsReachable';
    return finding('Unknown', 'NoSnapshot', message);
  }
  if (reports.length === 0) {
    return finding(
      'Unknown',
      'NotHeardYet',
      `no monitor of the group reports on the sites yet; if this lasts, see Degraded: monitors start only if Secret ${secret} has tls.crt, tls.key and ca.crt`,
    );
  }
  const others = otherSites(split, reports);
  const certificateProblem = reports.find((one) => one.certificateProblem !== null)?.certificateProblem;
  const problems = [
    // A bad certificate explains the failures with all other sites.
    ...(certificateProblem ? [invalidCertificate(certificateProblem, secret)] : failures(others, secret)),
    ...(split.isListed ? [] : [notListed(split)]),
    ...disagreements(others),
  ];
  const [first] = problems;
  if (first !== undefined) return { ...first, message: problems.map(({ message }) => message).join('. ') };
  const unknown = others.filter(({ state }) => state === 'unknown');
  if (unknown.length > 0) return finding('Unknown', 'NotHeardYet', `no answer from ${listed(unknown)} yet`);
  return others.length === 0
    ? finding('True', 'OnlySite', 'the snapshot lists no other site, so this one polls the whole CDN')
    : finding('True', 'AllReachable', `the group reaches ${listed(others)}, and all agree on the split`);
}

const invalidCertificate = (problem: string, secret: string): Finding =>
  finding(
    'False',
    'CertificateInvalid',
    `other sites will refuse the certificate of this site: ${problem}; sites that get no verdicts from each other poll each other's caches; put a valid certificate into Secret ${secret}, which monitors reload without a restart`,
  );

function failures(others: readonly ReportedSite[], secret: string): Finding[] {
  const refused = others.filter(({ state }) => state === 'certificate');
  const unreachable = others.filter(({ state }) => state === 'unreachable');
  const certificate = finding(
    'False',
    'CertificateRefused',
    `the network works, but a certificate is refused between this site and ${listed(refused)}; ${effectOn(refused)}; check expiry, host names, usages and ca.crt in Secret ${secret} and at the other site`,
  );
  const network = finding(
    'False',
    'Unreachable',
    `no monitor of the group reaches ${listed(unreachable)}; ${effectOn(unreachable)}; check the monitors and the load balancer there, the network, and the URLs in ${SITE_PREFIX}NAME`,
  );
  return [...(refused.length > 0 ? [certificate] : []), ...(unreachable.length > 0 ? [network] : [])];
}

function effectOn(failing: readonly ReportedSite[]): string {
  const silent = failing.filter((site) => site.silent).map(({ name }) => ({ name, error: null }));
  return silent.length === 0
    ? 'nothing is taken over while verdicts are recent or arrive through a third site'
    : `the nearest sites poll the caches of ${listed(silent)} where they can reach them`;
}

function notListed({ own, sites }: Split): Finding {
  const effect =
    sites.length === 0 ? 'it polls the whole CDN' : 'it has no cachegroups, and no other site asks it';
  return finding(
    'False',
    'NotListed',
    `the snapshot does not list this site, so ${effect}; set the parameter ${SITE_PREFIX}${own} of the monitors' profile to its URL, https://HOST:PORT, and take a snapshot`,
  );
}

function disagreements(others: readonly ReportedSite[]): Finding[] {
  const disagreeing = others.filter(({ disagrees }) => disagrees);
  const message = `the split of the CDN differs at ${listed(disagreeing)}; some caches may be polled twice, but none is left out; if this lasts, check that all sites have the newest snapshot`;
  return disagreeing.length === 0 ? [] : [finding('False', 'SplitDiffers', message)];
}

function listed(sites: readonly Pick<ReportedSite, 'name' | 'error'>[]): string {
  const names = sites.map(({ name, error }) => (error ? `${name} (${error})` : name));
  return `site${sites.length === 1 ? '' : 's'} ${someNames(names, MAX_LISTED_SITES)}`;
}
