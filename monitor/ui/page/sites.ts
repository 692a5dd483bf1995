/**
 * Interprets the member `site` of `/api/monitor-groups`: this monitor's site, and what it knows of the others.
 */

import { dateAndTime, duration } from './format.ts';
import { healthOf } from './groups.ts';
import type { MonitorGroup, MonitorGroups, OtherSite, Site } from './types.ts';

/** The same as in the alert TrafficMonitorSiteCertificateExpiring. */
const EXPIRY_WARNING_MS = 14 * 86_400_000;

const BADGES = {
  reachable: 'reachable',
  unreachable: 'unreachable',
  certificate: 'certificate rejected',
  unknown: 'not asked yet',
};

const disagrees = (site: Site, { split }: OtherSite) => split !== null && split !== site.split;

const namesOf = (sites: readonly OtherSite[]) => sites.map(({ name }) => name).join(', ');

/**
 * Returns the site that a group stands for, or null. The group's name has a suffix if a local group has the
 * site's name.
 */
export const otherSiteOf = ({ site }: MonitorGroups, group: MonitorGroup) =>
  (group.site && site?.others.find(({ name }) => [name, `${name} (site)`].includes(group.name))) || null;

/** Returns true if a group in the timeline is a site. Entries from other sites name this one too. */
export function isSite(document: MonitorGroups | null, name: string) {
  const groups = document?.groups ?? [];
  const found = groups.find((group) => group.name === name);
  const isWholeSite = found === undefined || groups.every(({ own, site }) => own || site);
  return found?.site ?? (name === document?.site?.name && isWholeSite);
}

/** Returns `group tokyo` or `site tokyo`. The name alone may also be that of a cachegroup. */
export const titleOf = (document: MonitorGroups | null, name: string): string =>
  `${isSite(document, name) ? 'site' : 'group'} ${name}`;

export const lostSitesOf = (document: MonitorGroups | null) =>
  (document?.groups ?? []).filter((group) => group.site && healthOf(group) === 'dead');

/** Returns true if a cachegroup belongs only to other sites, so that its monitors are not known. */
export function isPolledBySite(document: MonitorGroups | null, cachegroup: string) {
  const pollers = (document?.groups ?? []).filter(({ cachegroups }) => cachegroups.includes(cachegroup));
  return pollers.length > 0 && pollers.every(({ site }) => site);
}

/** Returns one line about this monitor's site. */
export function describeSite({ name, listed, certificate, takenOver }: Site) {
  const expiresMs = Date.parse(certificate.expires);
  return [
    `Its site is ${name}`,
    listed ? 'listed in the snapshot' : 'not listed in the snapshot',
    certificate.problem !== null && `certificate not valid: ${certificate.problem}`,
    certificate.problem === null && expiresMs > 0 && `certificate expires ${dateAndTime(expiresMs)}`,
    takenOver.length > 0 && `has taken over ${takenOver.join(', ')}`,
  ]
    .filter(Boolean)
    .join(' · ');
}

/** Returns what the card of another site shows. */
export function describeOtherSite({ site, failovers }: MonitorGroups, group: MonitorGroup, other: OtherSite) {
  const { state, error, silent } = other;
  const isDifferent = site !== undefined && disagrees(site, other);
  const isLost = state === 'unreachable' || state === 'certificate';
  const taken = failovers.filter(({ home }) => home === group.name);
  const takeovers = [...new Set(taken.map(({ standIn }) => standIn))].map((name) => {
    const cachegroups = taken.filter(({ standIn }) => standIn === name).map(({ cachegroup }) => cachegroup);
    return `${name} has taken over ${cachegroups.join(', ')}.`;
  });
  // Each URL shows its own error.
  const isNewError = error !== null && !group.members.some((member) => member.error);
  const notes = [
    isNewError && (other.shortError ?? error),
    isLost && !silent && 'Its cachegroups have not been taken over.',
    ...takeovers,
    isDifferent && 'It splits the CDN differently.',
  ].filter((note) => note !== false);
  const health = isLost ? 'dead' : isDifferent || state === 'unknown' ? 'partly' : healthOf(group);
  return { badge: BADGES[state], health, notes };
}

/**
 * Returns the problems that an administrator has to correct, each with a short title and a sentence or two.
 */
export function siteProblems(site: Site | undefined, nowMs: number): { title: string; text: string }[] {
  if (site === undefined) return [];
  const { name, listed, certificate, others } = site;
  const isValid = certificate.problem === null;
  const leftMs = Date.parse(certificate.expires) - nowMs;
  const rejected = others.filter(({ state }) => state === 'certificate');
  const different = others.filter((other) => disagrees(site, other));
  return [
    !isValid && {
      title: 'certificate not valid',
      text: `The certificate of this site is not valid: ${certificate.problem}.`,
    },
    isValid &&
      leftMs < EXPIRY_WARNING_MS && {
        title: 'certificate expiring',
        text: `The certificate of this site expires in ${duration(leftMs)}.`,
      },
    isValid &&
      rejected.length > 0 && {
        title: 'certificate rejected',
        text: `A certificate is rejected between this site and ${namesOf(rejected)}.`,
      },
    !listed && {
      title: 'site not listed',
      text: `The snapshot does not list this site: add the parameter distributed_polling.site.${name} in Traffic Ops and take a snapshot, or in the CDN file.`,
    },
    different.length > 0 && {
      title: 'sites disagree',
      text: `This site disagrees with ${namesOf(different)} about who polls what, probably because their snapshots differ. Some caches may be polled twice.`,
    },
  ].filter((problem) => problem !== false);
}
