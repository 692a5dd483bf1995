import type { X509Certificate } from 'node:crypto';
import path from 'node:path';
import { messageOf } from '../../../common/log.ts';
import { timeText } from '../../../common/message-text.ts';
import { certificatesIn, isSuperseded } from '../../../common/pem.ts';
import { hostsOfSite, listedSites } from '../../../common/sites/listed-sites.ts';
import type { Snapshot } from '../../../common/snapshot/monitoring.ts';
import type { CheckArguments } from '../../config/arguments.ts';
import { CacheTls } from '../../config/cache-tls.ts';
import { readClientCertificate } from '../../config/credential-files.ts';
import type { MonitorSettings, OpsSettings, SiteSettings } from '../../config/settings.ts';
import { readText } from '../../config/text-file.ts';
import { hostsProblem, oneLine } from '../../fleet/links/certificate.ts';
import { handshakeProblem } from '../../fleet/links/handshake.ts';
import { CertificateFiles } from '../../fleet/sites/certificate-files.ts';
import { readCertificate } from '../../serve/http/listeners.ts';
import type { Report } from './report.ts';

/** Automatic renewal usually happens earlier, so a certificate this close to its end needs attention. */
const EXPIRY_WARNING_MS = 14 * 86_400_000;

/** Checks the certificates that `traffic_ops.cfg` names. */
export async function checkOpsCertificates(
  ops: OpsSettings,
  args: CheckArguments,
  report: Report,
): Promise<void> {
  const { httpsListener, certFile, keyFile, credentialsDir, ca } = ops;
  if (httpsListener === '' && certFile + keyFile !== '')
    report.note('"certFile" and "keyFile" are not used, because "httpsListener" is empty');
  if (httpsListener !== '' && certFile !== '' && keyFile !== '') {
    try {
      const { cert } = await readCertificate(certFile, keyFile);
      checkChain(`"certFile" ${certFile}`, cert.toString(), args, report);
    } catch (error) {
      report.fail('files', messageOf(error));
    }
  }
  // A pair that cannot be used has been reported with the settings.
  const client = await readClientCertificate(ops, null).catch(() => undefined);
  if (client !== undefined) checkChain(`"clientCertFile" ${ops.clientCertFile}`, client.cert, args, report);
  if (ca === undefined) return;
  const caFile = path.join(credentialsDir, 'ca.crt');
  try {
    checkAuthorities(caFile, ca, report);
  } catch (error) {
    const problem = `${caFile} cannot be used: ${messageOf(error)}; correct or remove it`;
    if (ops.insecure || !/^https:/i.test(ops.url)) report.warn(problem);
    else report.fail('files', problem);
  }
}

/** Checks the certificates that `traffic_monitor.cfg` names. */
export async function checkMonitorCertificates(
  { cachePollingCaFile: caFile, site, ...settings }: MonitorSettings,
  args: CheckArguments,
  report: Report,
): Promise<void> {
  if (site !== null && ![site.certFile, site.keyFile, site.caFile].includes(''))
    await checkSite(site, args, report);
  const tls = new CacheTls();
  // A pair that cannot be used has been reported with the settings.
  await tls.load({ ...settings, cachePollingCaFile: null }).catch(() => {});
  if (tls.pair !== null)
    checkChain(`"cache_polling_cert_file" ${settings.cachePollingCertFile}`, tls.pair.cert, args, report);
  if (caFile === null) return;
  try {
    checkAuthorities(`"cache_polling_ca_file" ${caFile}`, await readText(caFile), report);
  } catch (error) {
    // A start fails with the same text, so the report has it only once.
    report.fail(
      'files',
      `${args.config}: "cache_polling_ca_file": "${caFile}" cannot be used: ${messageOf(error)}`,
    );
  }
}

async function checkSite(site: SiteSettings, args: CheckArguments, report: Report): Promise<void> {
  const files = new CertificateFiles({ settings: () => site, log: report.log, onChange: () => {} });
  const name = `"site_cert_file" ${site.certFile}`;
  try {
    await files.start();
    const { expires, problem: known } = files.current.status(Date.now());
    const problem = known ?? (await handshakeProblem(files.current.pem));
    if (problem === null) reportExpiry(name, new Date(expires), report);
    else
      reportProblem(
        `${name}: ${problem}; other sites refuse it; replace it`,
        new Date(expires),
        args,
        report,
      );
  } catch (error) {
    report.fail('files', messageOf(error));
  } finally {
    files.stop();
  }
}

/** Checks that the site's certificate names the hosts of its URLs, which only the snapshot has. */
export async function checkSiteHosts(
  site: SiteSettings,
  { monitoring }: Snapshot,
  report: Report,
): Promise<void> {
  const files = new CertificateFiles({ settings: () => site, log: report.log, onChange: () => {} });
  // Files that cannot be read have been reported already.
  const certificate = await files.start().then(
    () => files.current,
    () => null,
  );
  files.stop();
  const hosts = hostsOfSite(listedSites(monitoring).sites, site.name);
  const missing = certificate?.missingHosts(hosts) ?? [];
  if (missing.length === 0) return;
  const problem = `"site_cert_file" ${site.certFile}: ${hostsProblem(missing)}`;
  if (missing.length < hosts.length)
    report.warn(`${problem}; other sites refuse it if that leads to this monitor`);
  else
    report.fail(
      'files',
      `${problem}; other sites refuse it; replace it, or correct the URL in Traffic Ops or the CDN file`,
    );
}

/** Clients may find another path than the one through an outdated CA, so only the first certificate can fail. */
function checkChain(name: string, pem: string, args: CheckArguments, report: Report): void {
  const [own, ...issuers] = certificatesIn(pem);
  if (own === undefined) return;
  const problem = datesProblem(own);
  if (problem === null) reportExpiry(name, own.validToDate, report);
  else reportProblem(`${name} ${problem}; replace it`, own.validToDate, args, report);
  warnOfAuthorities(name, issuers, report);
}

/** @throws Error if `pem` has no certificate or a broken one */
function checkAuthorities(name: string, pem: string, report: Report): void {
  const authorities = certificatesIn(pem);
  warnOfAuthorities(name, authorities, report);
  if (authorities.some((one) => datesProblem(one) === null)) report.ok(`${name} has a valid CA`);
}

function warnOfAuthorities(name: string, authorities: readonly X509Certificate[], report: Report): void {
  for (const one of authorities) {
    if (isSuperseded(one, authorities)) continue;
    const end = one.validToDate;
    const problem = datesProblem(one) ?? (isSoon(end) ? `expires on ${timeText(end)}` : null);
    if (problem !== null) report.warn(`${name}: the CA ${oneLine(one.subject)} ${problem}; replace it`);
  }
}

function reportProblem(message: string, end: Date, { isForReload }: CheckArguments, report: Report): void {
  if (isForReload && end.getTime() < Date.now()) report.warn(message);
  else report.fail('files', message);
}

function reportExpiry(name: string, end: Date, report: Report): void {
  if (isSoon(end)) report.warn(`${name} expires on ${timeText(end)}; renew it`);
  else report.ok(`${name} matches its key, and is valid until ${timeText(end)}`);
}

function datesProblem({ validFromDate: start, validToDate: end }: X509Certificate): string | null {
  if (end.getTime() < Date.now()) return `expired on ${timeText(end)}`;
  return start.getTime() > Date.now() ? `is not valid before ${timeText(start)}` : null;
}

const isSoon = (end: Date): boolean => end.getTime() - Date.now() < EXPIRY_WARNING_MS;
