import { withoutSecrets } from '../secrets.ts';

/**
 * Traffic Ops may send a new cookie with each response, and a document may be decoded after later ones
 * arrive.
 */
const MAX_COOKIES = 20;

/** Shorter cookies, such as a load balancer's backend number, are not secrets. */
const MIN_COOKIE_LENGTH = 8;

/** The passwords and cookies of a session. They are masked in messages, because servers may echo them. */
export class SessionSecrets {
  readonly #credentials: readonly string[];
  #cookies: readonly string[] = [];

  constructor({ url, password }: { readonly url: string; readonly password: string }) {
    this.#credentials = [password, ...credentialsIn(url)];
  }

  /** @param cookies each `name=value`, with or without attributes */
  addCookies(cookies: readonly string[]): void {
    const values = cookies.map((cookie) => /^[^=;]*=([^;]*)/.exec(cookie)?.[1]?.trim() ?? '');
    const secret = values.filter((value) => value.length >= MIN_COOKIE_LENGTH);
    this.#cookies = [...new Set([...this.#cookies, ...secret])].slice(-MAX_COOKIES);
  }

  /** Masks the secrets. Pass the untruncated string: a partial secret is not found. */
  removeFrom(text: string): string {
    return withoutSecrets(text, [...this.#credentials, ...this.#cookies]);
  }
}

/**
 * Returns the password in a URL, or the user if there is no password (it is a token then), and their Basic
 * auth form.
 */
function credentialsIn(url: string): string[] {
  const { username = '', password = '' } = URL.parse(url) ?? {};
  if (username === '' && password === '') return [];
  const [user, secret] = [username, password].map(decoded);
  return [secret || user || '', Buffer.from(`${user}:${secret}`).toString('base64')];
}

function decoded(part: string): string {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}
