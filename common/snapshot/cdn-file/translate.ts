/** Turns a CDN file into the two documents that Traffic Ops would send. */
import { FROM_CDN_FILE } from '../decode-monitoring.ts';
import { FILE_TEXT } from './cdn-file.ts';
import { readCdn } from './read-cdn.ts';
import { parseYaml, YamlError } from './yaml-tree.ts';

export interface TranslationOptions {
  /** The snapshot's date, in seconds since 1970. */
  readonly date: number;
  /** The name that the CDN must have, or empty. */
  readonly configuredCdn: string;
  /** The CDN's only monitor if the file lists none, or empty. */
  readonly monitorName: string;
}

/** Plain data, so that it can cross threads. The documents are JSON. */
export type Translation =
  { readonly monitoring: string; readonly crConfig: string } | { readonly problems: readonly string[] };

export function translateCdnFile(text: string, options: TranslationOptions): Translation {
  try {
    return documentsOf(readCdn(parseYaml(text), options.configuredCdn), text, options);
  } catch (error) {
    if (error instanceof YamlError) return { problems: withoutSplitPasswords([error], text) };
    if (error instanceof AggregateError) return { problems: withoutSplitPasswords(error.errors, text) };
    throw error;
  }
}

const UNQUOTED_HEADER = /\bhealth\.(?:\w+\.)?headers?\b[\w.-]{0,200}(?![\w.-]|(?:["']:\s*|:\s+)["'])/i;

/** Without a space after `url:`, the key ends at a colon and a space in the password. */
const URL_AS_KEY = /^\s*[\w.]*url:\S.*?:\s+[*!&[{]/i;

/**
 * YAML may take a part of an unquoted URL or header for a key, an alias or a tag, for example after a comma between
 * braces. Messages would quote that part of its secret.
 */
function withoutSplitPasswords(problems: readonly YamlError[], text: string): readonly string[] {
  const lines = text.split(/\r\n?|\n/, problems.at(-1)?.line);
  const shown = problems.map(({ line, message }) => {
    const typed = lines[line - 1] ?? '';
    if (UNQUOTED_HEADER.test(typed) && !/\.header/i.test(message))
      return `line ${line}: cannot read this line, which may have a secret; put the values of its headers in quotes`;
    const [url = ''] = /url["']?:\s+[^\s"'].*/i.exec(typed) ?? [];
    return /^[^,]*,.*@/.test(url) || URL_AS_KEY.test(typed)
      ? `line ${line}: cannot read this line, which may have a password; put its URLs in quotes`
      : message;
  });
  return [...new Set(shown)];
}

function documentsOf(
  { name, ...lists }: ReturnType<typeof readCdn>,
  text: string,
  { date, monitorName }: TranslationOptions,
): Translation {
  const isAlone = lists.trafficMonitors.length === 0 && monitorName !== '';
  const self = { hostName: monitorName, cachegroup: lists.cacheGroups[0]?.name, status: 'ONLINE' };
  const servers = lists.trafficServers.map(({ hostName, status, cachegroup }) => [
    hostName,
    { status, cacheGroup: cachegroup },
  ]);
  return {
    monitoring: JSON.stringify({
      [FROM_CDN_FILE]: true,
      ...lists,
      ...(isAlone && { trafficMonitors: [self] }),
      [FILE_TEXT]: text,
    }),
    crConfig: JSON.stringify({
      stats: { CDN_name: name, date },
      contentServers: Object.fromEntries(servers),
    }),
  };
}
