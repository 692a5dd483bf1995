/** Secrets that a profile names instead of containing them. See docs/operations/security.md#passwords-in-urls. */
import type { PollHeader, Profile } from './monitoring.ts';

/** The prefix keeps the authors of profiles from sending a monitor's other secrets to a server. */
export const SECRET_PREFIX = 'TM_SECRET_';
export const SECRET = new RegExp(String.raw`\$\{(${SECRET_PREFIX}\w+)\}`, 'g');

const BASIC = 'Basic ';

/** Each returns the value of a secret for that use, or undefined if there is none. */
export interface SecretValues {
  readonly inPassword: (name: string) => string | undefined;
  readonly inHeader: (name: string) => string | undefined;
}

/** Returns the profile with the secrets in its credentials and headers. One without a value keeps its placeholder. */
export function withSecretValues(profile: Profile, { inPassword, inHeader }: SecretValues): Profile {
  const filled = (authorization: string): string => {
    // One character stands for one byte here, because typed credentials need not be UTF-8.
    const pair = atob(authorization.slice(BASIC.length)).replace(SECRET, (placeholder, name: string) =>
      Buffer.from(inPassword(name) ?? placeholder).toString('latin1'),
    );
    return BASIC + btoa(pair);
  };
  const filledHeader = ({ name, value }: PollHeader): PollHeader => ({
    name,
    value: value.replace(SECRET, (placeholder, secret: string) => inHeader(secret) ?? placeholder),
  });
  const { pollingAuthorization, pollingHeaders, service } = profile;
  if (!(pollingAuthorization || pollingHeaders || service?.authorization || service?.headers)) return profile;
  return {
    ...profile,
    ...(pollingAuthorization && { pollingAuthorization: filled(pollingAuthorization) }),
    ...(pollingHeaders && { pollingHeaders: pollingHeaders.map(filledHeader) }),
    ...(service && {
      service: {
        ...service,
        ...(service.authorization && { authorization: filled(service.authorization) }),
        ...(service.headers && { headers: service.headers.map(filledHeader) }),
      },
    }),
  };
}
