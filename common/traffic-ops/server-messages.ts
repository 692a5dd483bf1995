import { topLevelValue } from '../json/document.ts';
import { Fields } from '../json/fields.ts';
import { truncated } from '../message-text.ts';
import { withoutSecrets } from '../secrets.ts';

export interface Alert {
  readonly level: string;
  readonly text: string;
}

/** A larger response is not an error message, and searching it would block the event loop. */
const MAX_ALERT_BYTES = 2 ** 20;

/** Returns the alerts in a Traffic Ops response, or none if it has a different shape. */
export function parseAlerts(body: Buffer): Alert[] {
  if (body.length > MAX_ALERT_BYTES) return [];
  try {
    const bytes = topLevelValue(body, 'alerts');
    const value: unknown = bytes === undefined ? [] : JSON.parse(bytes.toString());
    return new Fields({ alerts: value }, '')
      .objects('alerts')
      .map((alert) => ({ level: alert.string('level'), text: alert.string('text') }));
  } catch {
    return [];
  }
}

/** Only this much of a body is considered: more is never shown, and masking its secrets would be slow. */
const MAX_QUOTED_BYTES = 16_384;

/**
 * Returns a suffix for an error message: the alerts, or else the start of the body, truncated.
 * @param mayQuoteBody false if a body without alerts must not be shown
 * @param clean masks secrets
 */
export function quoteResponse(
  body: Buffer,
  mayQuoteBody = true,
  clean: (text: string) => string = (text) => text,
): string {
  const texts = parseAlerts(body).map((alert) => alert.text);
  if (texts.length > 0) return `: ${shorten(clean(texts.join('; ').slice(0, MAX_QUOTED_BYTES)))}`;
  if (body.length === 0 || !mayQuoteBody) return '';
  return `: ${JSON.stringify(shorten(clean(body.toString('utf8', 0, MAX_QUOTED_BYTES))))}`;
}

const shorten = (text: string): string => truncated(text, 200);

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
