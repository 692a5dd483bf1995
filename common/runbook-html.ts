import { posix } from 'node:path';
import { Marked } from 'marked';
import { isServed, servedName } from './served-pages.ts';

/**
 * Replaces pictures, and links to files that are not served, with text.
 *
 * @param page the path of the page in the project
 */
export const withoutOutsideLinks = (page: string, markdown: string): string =>
  markdown.replace(/(!?)\[([^\]]+)\]\(([^)#:\s]+)(#[^)\s]*)?\)/g, (link, picture, label: string, target) => {
    const file = posix.join(posix.dirname(page), target);
    if (isServed(file)) return link;
    if (picture) return label;
    return file.endsWith(label.replaceAll('`', '')) ? `\`${file}\`` : `${label} (\`${file}\`)`;
  });

const ALERT_NAME = /\bTrafficMonitor\w+/g;

/**
 * Converts a page to HTML. Raw HTML stays text, and only links to served pages become links.
 *
 * @param page the path of the page in the project
 * @param linked alerts whose names become links to their runbooks
 */
export function runbookHtml(page: string, markdown: string, linked: ReadonlySet<string>): string {
  const marked = new Marked({
    // A tokenizer that returns undefined turns its syntax off.
    tokenizer: { html: off, tag: off, autolink: off, url: off, del: off, def: off },
    renderer: {
      image: ({ raw }) => escaped(raw),
      heading({ depth, text, tokens }) {
        if (depth === 1) return false;
        return `<h${depth} id="${anchorOf(text)}">${this.parser.parseInline(tokens)}</h${depth}>\n`;
      },
      link({ href, raw, tokens }) {
        const [target = '', anchor = ''] = href.split(/(?=#)/);
        const file = posix.join(posix.dirname(page), target);
        if (!href.startsWith('#') && !isServed(file)) return escaped(raw);
        const url = href.startsWith('#') ? href : servedName(file) + anchor;
        // An alert name in the label must not become a link within the link.
        return `<a href="${escaped(url)}">${this.parser.parseInline(tokens).replace(/<\/?a\b[^>]*>/g, '')}</a>`;
      },
      text(token) {
        if ('tokens' in token && token.tokens !== undefined) return false;
        return escaped(token.text).replace(ALERT_NAME, (name) =>
          linked.has(name) ? `<a href="${name}.md">${name}</a>` : name,
        );
      },
    },
  });
  const withoutComments = markdown.replace(/^<!--.*-->$/gm, '');
  return marked.parse(withoutOutsideLinks(page, withoutComments), { async: false }).trim();
}

/** Returns the anchor that GitHub gives to a heading. */
const anchorOf = (title: string): string =>
  title
    .toLowerCase()
    .replace(/[^\p{L}\p{N}\s_-]/gu, '')
    .replace(/\s/g, '-');

const off = (): undefined => undefined;

const escaped = (text: string): string => text.replace(/[&<>"]/g, (mark) => `&#${mark.charCodeAt(0)};`);
