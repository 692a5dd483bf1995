/** Converts the Markdown that runbooks use to HTML: headings, paragraphs, nested lists, code spans, bold text, links. */

const escaped = (text: string): string => text.replace(/[&<>"]/g, (mark) => `&#${mark.charCodeAt(0)};`);

const LIST_ITEM = /^(?:-|\d+\.) /;
const INLINE = /`([^`]+)`|\*\*([^*]+)\*\*|\[([^\]]+)\]\(([\w-]+\.md)\)|\bTrafficMonitor\w+/g;

/** Replaces links that lead out of the runbooks' folder by text, because other documents are not served. */
export const withoutOutsideLinks = (markdown: string): string =>
  markdown.replace(/\[([^\]]+)\]\(\.\.\/([^)#\s]+)[^)\s]*\)/g, (_, label: string, target: string) => {
    const file = target.startsWith('../') ? target.slice('../'.length) : `docs/${target}`;
    return file.endsWith(label.replaceAll('`', '')) ? `\`${file}\`` : `${label} (\`${file}\`)`;
  });

/** The HTML of a runbook's text. @param linked alerts whose names become links to their runbooks */
export function runbookHtml(markdown: string, linked: ReadonlySet<string>): string {
  const inline = (text: string): string =>
    escaped(text).replace(INLINE, (name, code?: string, bold?: string, label?: string, target?: string) => {
      if (code !== undefined) return `<code>${code}</code>`;
      if (bold !== undefined) return `<strong>${bold}</strong>`;
      if (label !== undefined) return `<a href="${target}">${label}</a>`;
      return linked.has(name) ? `<a href="${name}.md">${name}</a>` : name;
    });
  const block = (text: string): string => {
    const [, marks, title = ''] = /^(#{1,6}) (.*)$/.exec(text) ?? [];
    if (marks !== undefined) return `<h${marks.length}>${inline(title)}</h${marks.length}>`;
    const lines = text.split('\n');
    const start = lines.findIndex((line) => LIST_ITEM.test(line));
    if (start < 0) return `<p>${inline(text)}</p>`;
    if (start > 0) return block(lines.slice(0, start).join('\n')) + block(lines.slice(start).join('\n'));
    const tag = text.startsWith('-') ? 'ul' : 'ol';
    const items = text.split(/\n(?=\S)/).map((item) => `<li>${block(contentOf(item))}</li>`);
    return `<${tag}>${items.join('')}</${tag}>`;
  };
  return withoutOutsideLinks(markdown)
    .trim()
    .split(/\n{2,}/)
    .map(block)
    .join('\n');
}

/** The text of a list item, without its marker and its indentation. */
function contentOf(item: string): string {
  const indent = LIST_ITEM.exec(item)?.[0].length ?? 0;
  return item.slice(indent).replaceAll(`\n${' '.repeat(indent)}`, '\n');
}
