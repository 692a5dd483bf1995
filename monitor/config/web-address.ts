export const WEB_ADDRESS_RULE =
  'an http or https URL without user name, password, "?" or "#", such as "https://alertmanager.example.net"';

/**
 * The address of a web UI that people open, without a slash at its end.
 *
 * @returns null for an empty text; undefined if it breaks the rule
 */
export function webAddress(text: string): string | null | undefined {
  if (text.trim() === '') return null;
  // People copy the address from their browser, where Alertmanager appends its view.
  const url = URL.parse(text.trim().replace(/#\/[a-z]*$/, ''));
  if (url === null || !['http:', 'https:'].includes(url.protocol)) return undefined;
  if (`${url.username}${url.password}${url.search}${url.hash}` !== '') return undefined;
  return `${url.origin}${url.pathname.replace(/\/+$/, '')}`;
}
