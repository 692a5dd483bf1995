/** Finds caches whose polls are answered by one server, so that a dead one stays available. */
import type { CacheName } from '../../common/ids.ts';
import { counted } from '../../common/message-text.ts';
import type { MonitoringConfig, Profile } from '../../common/snapshot/monitoring.ts';
import { inProfile, type Warning } from '../../common/snapshot/warning.ts';
import type { PollTarget, Probe } from '../poll/poll-targets.ts';

interface Request {
  readonly parameter: 'health.polling.url' | 'health.service.url';
  /** Equal for requests that reach the same server. */
  readonly destination: string;
  readonly hasPlaceholder: boolean;
}

type Finding = Request & { readonly profile: Profile; readonly names: Set<CacheName> };

/** Returns one warning for each parameter and cause, however many caches it affects. */
export function sharedUrlWarnings(
  { caches, profiles }: MonitoringConfig,
  targets: readonly PollTarget[],
): readonly Warning[] {
  if ([...profiles.values()].every(sendsOwnHost) && haveOwnNames(targets)) return [];
  const firstCaches = new Map<string, CacheName>();
  const findings = new Map<string, Finding>();
  for (const { cache, fqdn, probes } of targets) {
    const server = caches.get(cache);
    const profile = server && profiles.get(server.profile);
    if (profile === undefined) continue;
    for (const request of probes.flatMap((probe) => requestsOf(probe, profile, fqdn))) {
      const first = firstCaches.getOrInsertComputed(
        `${request.parameter} ${request.destination}`,
        () => cache,
      );
      if (first === cache) continue;
      const key = request.hasPlaceholder ? request.parameter : `${request.parameter} ${profile.name}`;
      const { names } = findings.getOrInsertComputed(
        key,
        (): Finding => ({ ...request, profile, names: new Set() }),
      );
      names.add(first).add(cache);
    }
  }
  return Array.from(findings.values(), warningOf);
}

/** These two are a fast path for the usual case, in which the `Host` header alone tells all requests apart. */
const sendsOwnHost = ({ pollingUrl, service }: Profile): boolean =>
  service?.host === undefined &&
  [pollingUrl, service?.url].every((url) => !url || url.includes('${hostname}'));

const haveOwnNames = (targets: readonly PollTarget[]): boolean =>
  new Set(targets.map(({ fqdn }) => withoutFinalDot(fqdn.toLowerCase()))).size === targets.length;

function requestsOf(probe: Probe, profile: Profile, fqdn: string): readonly Request[] {
  const payload =
    probe.kind === 'http' ? [requestOf('health.polling.url', profile.pollingUrl, probe.url, fqdn)] : [];
  if (probe.service === undefined || profile.service === undefined) return payload;
  const { url, host = fqdn } = probe.service;
  // Caches on one machine may share its exporter, because the service URL tells them apart.
  return [
    ...payload.filter(({ hasPlaceholder }) => !hasPlaceholder),
    requestOf('health.service.url', profile.service.url, url, host),
  ];
}

/** Caches that have the same address may be virtual hosts, so the `Host` header counts for them. */
function requestOf(parameter: Request['parameter'], template: string, url: string, host: string): Request {
  const hasPlaceholder = template.includes('${hostname}');
  const server = withoutFinalDot(url);
  const destination = hasPlaceholder ? `${server} ${withoutFinalDot(host.toLowerCase())}` : server;
  return { parameter, hasPlaceholder, destination };
}

/** Takes a URL, or a host with or without a port. */
const withoutFinalDot = (text: string): string =>
  /\.([:/?#]|$)/.test(text) ? text.replace(/^((?:\w+:\/\/)?[\w.-]+)\.(?=[:/?#]|$)/, '$1') : text;

function warningOf({ parameter, hasPlaceholder, profile, names }: Finding): Warning {
  const scope = `this applies to ${counted([...names].sort())}`;
  const effect = 'one server answers for all, and a dead or overloaded one stays available';
  return hasPlaceholder
    ? `\${hostname} in ${parameter} gives several caches the same address and port: ${effect}; correct their addresses or ports; ${scope}`
    : inProfile(
        profile.name,
        `${parameter} is the same for several caches: ${effect}; write \${hostname} as its host; ${scope}`,
      );
}
