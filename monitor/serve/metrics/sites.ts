import { disagreeingSites, type OtherSite, type SiteStatus } from '../../../common/sites/site-status.ts';
import type { GroupView } from '../../peers/groups-view.ts';
import type { SiteMetricName } from './definitions.ts';
import { type MetricValue, one } from './text.ts';

/** Returns the values of the metrics that only the monitor of a site has. */
export function siteValues(
  status: SiteStatus,
  groups: readonly GroupView[],
): Readonly<Record<SiteMetricName, readonly MetricValue[]>> {
  const { name: site, listed, certificate, takenOver, others } = status;
  const flags = (sites: readonly OtherSite[], isTrue: (other: OtherSite) => boolean): MetricValue[] =>
    sites.flatMap((other) => one(Number(isTrue(other)), { site, other_site: other.name }));
  const asked = others.filter(({ state }) => state !== 'unknown');
  const disagreeing = disagreeingSites(status);
  const expiresMs = Date.parse(certificate.expires);
  return {
    tm_site_listed: one(Number(listed), { site }),
    tm_site_cachegroups_taken_over: one(takenOver.length, { site }),
    tm_site_certificate_valid: one(Number(certificate.problem === null), { site }),
    tm_site_certificate_expiry_timestamp_seconds: Number.isNaN(expiresMs)
      ? []
      : one(expiresMs / 1000, { site }),
    tm_site_reachable: flags(asked, ({ state }) => state === 'reachable'),
    tm_site_certificate_rejected: flags(others, ({ state }) => state === 'certificate'),
    tm_site_silent: flags(others, ({ silent }) => silent),
    tm_site_disagrees: flags(others, ({ name }) => disagreeing.includes(name)),
    tm_group_is_site: groups.flatMap((group) => (group.site ? one(1, { group: group.name }) : [])),
  };
}
