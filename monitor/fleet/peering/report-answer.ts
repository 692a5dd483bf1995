/** Shows a report as the answer of a peer. Nothing here visits the caches until someone reads them. */

import type { CacheName } from '../../../common/ids.ts';
import { described } from '../../health/findings.ts';
import { statusText } from '../../health/status-text.ts';
import { NO_ANSWER, type PeerAnswer, type PeerVerdict } from '../../peers/peer-answer.ts';
import type { GroupFinding } from '../reports/report-reader.ts';
import type { PlainObservation } from '../verdicts/observation.ts';
import type { FetchedReport } from './report-client.ts';

type Findings = () => ReadonlyMap<CacheName, GroupFinding>;

/** @param isRaw leaves out what `?raw` lacks: the caches whose state the sender does not know */
export function answerIn({ report, isWhole }: FetchedReport, findings: Findings, isRaw: boolean): PeerAnswer {
  let caches: PeerAnswer['caches'] | undefined;
  return {
    deliveryServices: NO_ANSWER.deliveryServices,
    lastPollMs: report.lastPollMs ?? null,
    isOlder: isWhole && report.hasDefaults !== true,
    get caches() {
      caches ??= new Map(
        findings()
          .entries()
          .filter(([, { isKnown }]) => isKnown || !isRaw)
          .map(([cache, { best }]) => [cache, peerVerdictOf(best)]),
      );
      return caches;
    },
  };
}

/** Only a handover reads it. */
export function* knownIn(findings: Findings): Iterable<CacheName> {
  for (const [cache, { isKnown }] of findings()) if (isKnown) yield cache;
}

function peerVerdictOf({ result, verdict, lastPollMs }: PlainObservation): PeerVerdict {
  const cause = result === 'failed' ? described(`REPORTED - ${statusText(verdict)}`) : verdict.cause;
  return { ...verdict, cause, lastPollMs };
}
