/** Turns a CDN file into the two documents that Traffic Ops would send. */
import { FROM_CDN_FILE } from '../decode-monitoring.ts';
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
    return documentsOf(readCdn(parseYaml(text), options.configuredCdn), options);
  } catch (error) {
    if (error instanceof YamlError) return { problems: withoutSplitPasswords([error], text) };
    if (error instanceof AggregateError) return { problems: withoutSplitPasswords(error.errors, text) };
    throw error;
  }
}

/** Between braces, YAML ends an unquoted URL at a comma. Messages would quote the rest of its password as a key. */
function withoutSplitPasswords(problems: readonly YamlError[], text: string): readonly string[] {
  const lines = text.split(/\r\n?|\n/, problems.at(-1)?.line);
  const shown = problems.map(({ line, message }) => {
    const [url = ''] = /url["']?:\s+[^\s"'].*/i.exec(lines[line - 1] ?? '') ?? [];
    return /^[^,]*,.*@/.test(url)
      ? `line ${line}: cannot read this line, which may have a password; put its URLs in quotes`
      : message;
  });
  return [...new Set(shown)];
}

function documentsOf(
  { name, ...lists }: ReturnType<typeof readCdn>,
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
    }),
    crConfig: JSON.stringify({
      stats: { CDN_name: name, date },
      contentServers: Object.fromEntries(servers),
    }),
  };
}
