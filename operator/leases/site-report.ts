import Type from 'typebox';
import { Check } from 'typebox/value';
import { tryParseJson } from '../../common/json/fields.ts';
import { disagreeingSites, type SiteState, type SiteStatus } from '../../common/sites/site-status.ts';

/** The parts of a monitor's `SiteStatus` that the operator uses. */
export interface SiteReport {
  /** The ms since the epoch at which its certificate expires, or null if unknown. */
  readonly expiresMs: number | null;
  /** Why other sites will refuse its certificate, or null. */
  readonly certificateProblem: string | null;
  readonly others: readonly ReportedSite[];
}

export interface ReportedSite {
  readonly name: string;
  readonly state: SiteState;
  readonly error: string | null;
  /** There is no news of it, even through a third site. */
  readonly silent: boolean;
  /** It splits the CDN differently. */
  readonly disagrees: boolean;
}

const MAX_CHARACTERS = 400;
/** The API server refuses later times. */
const MAX_TIME_MS = Date.UTC(10_000, 0) - 1;

const textOrNull = Type.Union([Type.String(), Type.Null()]);
const schema = Type.Object({
  split: Type.String(),
  certificate: Type.Object({ expires: Type.String(), problem: textOrNull }),
  others: Type.Array(
    Type.Object({
      name: Type.String(),
      state: Type.String(),
      error: textOrNull,
      split: textOrNull,
      silent: Type.Boolean(),
    }),
  ),
});

/** From the best evidence to none: one monitor that reaches a site shows that it works. */
export const SITE_STATES = ['reachable', 'certificate', 'unreachable', 'unknown'] as const;

/** Reads the annotation of a Lease. Returns null if it is missing, empty or invalid. */
export function parseSiteReport(text: string | undefined): SiteReport | null {
  const status = tryParseJson(text) as SiteStatus;
  if (!Check(schema, status as unknown)) return null;
  const disagreeing = new Set(disagreeingSites(status));
  const expiresMs = Date.parse(status.certificate.expires);
  return {
    expiresMs: expiresMs >= 0 && expiresMs <= MAX_TIME_MS ? expiresMs : null,
    certificateProblem: status.certificate.problem?.slice(0, MAX_CHARACTERS) ?? null,
    others: status.others.map(({ name, state, error, silent }) => ({
      name,
      // A newer monitor may know more states.
      state: SITE_STATES.includes(state) ? state : 'unknown',
      error: error?.slice(0, MAX_CHARACTERS) ?? null,
      silent,
      disagrees: disagreeing.has(name),
    })),
  };
}

/** Returns the parts of a report that are worth a status update. Network errors may differ with each try. */
export const lastingParts = (report: SiteReport | null = null): SiteReport | null =>
  report && {
    ...report,
    others: report.others.map((other) => (other.state === 'unreachable' ? { ...other, error: null } : other)),
  };
