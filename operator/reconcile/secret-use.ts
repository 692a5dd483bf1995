import type { GroupPlan, TrafficOpsAccess } from '../resources/group-plan.ts';
import { accessInForce } from './access-in-force.ts';
import type { OperatorContext } from './operator-context.ts';
import { readSecret } from './read-secret.ts';

/**
 * Returns the Traffic Ops access that a group asks for if that is allowed, otherwise the one that it already
 * uses, or null. The user who creates a group names a Secret and a URL, but may not be allowed to read that
 * Secret. So credentials are sent only where the operator's settings or the Secret itself
 * (`checkSecretAllows`) allow it.
 */
export function allowedAccess(
  { settings, world }: Pick<OperatorContext, 'settings' | 'world'>,
  plan: GroupPlan,
): TrafficOpsAccess | null {
  const { trafficOps: wanted } = plan;
  const isAllowed = (used: Pick<TrafficOpsAccess, 'secretName' | 'url'>): boolean =>
    used.secretName === wanted.secretName && isSameUrl(used.url, wanted.url);
  if (isSameUrl(wanted.url, settings.trafficOps.url) || settings.allowedUrls.some(isAllowed)) return wanted;
  const inForce = accessInForce(world, plan);
  return inForce !== null && isAllowed(inForce) ? wanted : inForce;
}

/** @throws {Error} unless the Secret that a group asks for has the URL in its key `url` */
export async function askOwner(
  context: Pick<OperatorContext, 'api' | 'settings'>,
  { secretName, url }: TrafficOpsAccess,
  signal: AbortSignal,
): Promise<void> {
  const secret = await readSecret(context, secretName, signal);
  const allowed = (secret('url') ?? '').split(/\s+/);
  if (allowed.some((one) => isSameUrl(url, one))) return;
  throw new Error(
    `the credentials in Secret ${secretName} may not be sent to ${url}: the owner of the Secret can allow it by adding this URL to its key "url"`,
  );
}

const isSameUrl = (one: string, other: string): boolean => {
  const [a, b] = [one, other].map((url) => URL.parse(url)?.href.replace(/\/$/, '') ?? url);
  return a === b;
};
