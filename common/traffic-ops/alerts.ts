import { Fields } from './fields.ts';
import { topLevelValue } from './json-document.ts';

export interface Alert {
  readonly level: string;
  readonly text: string;
}

/** A larger answer is no message for people, and searching it would block the process. */
const MOST_ALERT_BYTES = 2 ** 20;

/** The alerts in an answer of Traffic Ops; none if the answer has another form. */
export function alertsOf(body: Buffer): Alert[] {
  if (body.length > MOST_ALERT_BYTES) return [];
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

/** More is never shown, and removing secrets from it would take long. */
const QUOTED_BYTES = 16_384;

/**
 * For the end of a message: the alerts, or the beginning of a body without alerts, cut to a readable length.
 *
 * @param isPageQuoted whether a body without alerts may be quoted
 * @param clean removes secrets
 */
export function saidBy(
  body: Buffer,
  isPageQuoted = true,
  clean: (text: string) => string = (text) => text,
): string {
  const texts = alertsOf(body).map((alert) => alert.text);
  if (texts.length > 0) return `: ${shorten(clean(texts.join('; ').slice(0, QUOTED_BYTES)))}`;
  if (body.length === 0 || !isPageQuoted) return '';
  return `: ${JSON.stringify(shorten(clean(body.toString('utf8', 0, QUOTED_BYTES))))}`;
}

function shorten(text: string): string {
  return text.length > 200 ? `${text.slice(0, 200)}…` : text;
}
