import { someNames } from '../../../common/message-text.ts';
import { disagreeingSites, type OtherSite, type SiteStatus } from '../../../common/sites/site-status.ts';

export type LogLine = readonly [level: 'error' | 'warning' | 'info', text: string];

/** Returns a line for each change in the status of the sites. */
export function* siteLogLines(before: SiteStatus | null, now: SiteStatus): Iterable<LogLine> {
  const { problem } = now.certificate;
  if (problem !== null && problem !== before?.certificate.problem) {
    yield [
      'error',
      `other sites will refuse the certificate of this site: ${problem}; this monitor goes on polling and serving; renew site_cert_file`,
    ];
  }
  const disagreed = before === null ? [] : disagreeingSites(before);
  const disagreeing = disagreeingSites(now);
  for (const site of now.others) {
    const was = before?.others.find(({ name }) => name === site.name)?.state ?? 'unknown';
    if (site.state !== was) yield* stateLines(site);
    if (!disagreeing.includes(site.name) || disagreed.includes(site.name)) continue;
    yield [
      'warning',
      `site ${site.name} splits the CDN differently (${site.split}, here ${now.split}); some caches may be polled twice; if this lasts, check that both sites get the latest snapshot`,
    ];
  }
  const [was, is] = [new Set(before?.takenOver), new Set(now.takenOver)];
  const taken = now.takenOver.filter((one) => !was.has(one));
  const returned = [...was].filter((one) => !is.has(one));
  if (taken.length > 0)
    yield [
      'warning',
      `this site takes over cachegroups that their own site does not report: ${someNames(taken)}`,
    ];
  if (returned.length > 0)
    yield ['info', `the takeover of these cachegroups has ended: ${someNames(returned)}`];
}

const KEPT = 'other sites pass its verdicts on, or take over its caches';

function stateLines({ name, state, error }: OtherSite): readonly LogLine[] {
  if (state === 'reachable') return [['info', `site ${name} answers`]];
  if (state === 'unreachable')
    return [
      ['warning', `site ${name} does not answer: ${error}; ${KEPT}; check its monitors and its site port`],
    ];
  if (state === 'certificate')
    return [
      [
        'error',
        `certificate problem with site ${name}: ${error}; ${KEPT}; renew the certificate, or correct site_ca_file`,
      ],
    ];
  return [];
}
