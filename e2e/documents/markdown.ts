/** A place in a document. */
interface Place {
  /** Path from the project's root, with `/`. */
  readonly document: string;
  readonly line: number;
  /** The heading above it. */
  readonly title: string;
}

/** A fenced block. */
export interface Fence extends Place {
  /** The language of the fence, or empty if it names none. */
  readonly language: string;
  readonly text: string;
}

/** Code in running text or in a table. */
export interface CodeSpan extends Place {
  /** The text on one line, even if it has line breaks in the document. */
  readonly text: string;
}

/** All code of a document. */
export interface Code {
  readonly fences: readonly Fence[];
  readonly spans: readonly CodeSpan[];
}

/** Finds the code in a document. Supports only the Markdown that this project uses. */
export function codeIn(document: string, markdown: string): Code {
  const fences: Fence[] = [];
  const spans: CodeSpan[] = [];
  let title = '';
  let paragraph: string[] = [];
  let open: { readonly fence: Omit<Fence, 'text'>; readonly lines: string[] } | null = null;

  const endParagraph = (nextLine: number): void => {
    const text = paragraph.join('\n');
    const first = nextLine - paragraph.length;
    paragraph = [];
    for (const { index, 1: code = '' } of text.matchAll(/`([^`]+)`/g)) {
      const line = first + text.slice(0, index).split('\n').length - 1;
      // Tables escape a pipe as `\|`.
      spans.push({ document, title, line, text: code.replace(/\s+/g, ' ').replaceAll('\\|', '|') });
    }
  };

  for (const [index, text] of markdown.split('\n').entries()) {
    const line = index + 1;
    const language = /^\s*```(.*)$/.exec(text)?.[1];
    if (open !== null) {
      if (language === undefined) open.lines.push(text);
      else {
        fences.push({ ...open.fence, text: open.lines.join('\n') });
        open = null;
      }
      continue;
    }
    // Code can continue on the next line, except in a table.
    if (text === '' || /^(#|\|)/.test(text) || language !== undefined) endParagraph(line);
    if (language !== undefined) open = { fence: { document, title, line, language }, lines: [] };
    else if (text.startsWith('#')) title = text.replace(/^#+ /, '');
    else paragraph.push(text);
  }
  endParagraph(markdown.split('\n').length + 1);
  return { fences, spans };
}
