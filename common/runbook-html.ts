import { Marked } from 'marked';

/** Replaces links that lead out of the runbooks folder with text, because other documents are not served. */
export const withoutOutsideLinks = (markdown: string): string =>
  markdown.replace(/\[([^\]]+)\]\(\.\.\/([^)#\s]+)[^)\s]*\)/g, (_, label: string, target: string) => {
    const file = target.startsWith('../') ? target.slice('../'.length) : `docs/${target}`;
    return file.endsWith(label.replaceAll('`', '')) ? `\`${file}\`` : `${label} (\`${file}\`)`;
  });

const RUNBOOK_FILE = /^[\w-]+\.md$/;
const ALERT_NAME = /\bTrafficMonitor\w+/g;

/**
 * Converts a runbook to HTML. Raw HTML stays text, and only links to other runbooks become links.
 *
 * @param linked alerts whose names become links to their runbooks
 */
export function runbookHtml(markdown: string, linked: ReadonlySet<string>): string {
  const marked = new Marked({
    gfm: false,
    // A tokenizer that returns undefined turns its syntax off.
    tokenizer: { html: off, tag: off, autolink: off, def: off },
    renderer: {
      image: ({ raw }) => escaped(raw),
      link({ href, raw, tokens }) {
        if (!RUNBOOK_FILE.test(href)) return escaped(raw);
        // An alert name in the label must not become a link within the link.
        return `<a href="${href}">${this.parser.parseInline(tokens).replace(/<\/?a\b[^>]*>/g, '')}</a>`;
      },
      text(token) {
        if ('tokens' in token && token.tokens !== undefined) return false;
        return escaped(token.text).replace(ALERT_NAME, (name) =>
          linked.has(name) ? `<a href="${name}.md">${name}</a>` : name,
        );
      },
    },
  });
  return marked.parse(withoutOutsideLinks(markdown), { async: false }).trim();
}

const off = (): undefined => undefined;

const escaped = (text: string): string => text.replace(/[&<>"]/g, (mark) => `&#${mark.charCodeAt(0)};`);
