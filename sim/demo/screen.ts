import { styleText } from 'node:util';

/** The part of a terminal, pipe or file that the screen uses. */
export interface Output {
  readonly isTTY?: boolean;
  readonly columns?: number;
  readonly rows?: number;
  write(text: string): unknown;
  on(event: 'resize', listener: () => void): unknown;
}

/** What stays at the bottom of a terminal. */
export interface Panel {
  readonly address: string;
  readonly isPaused: boolean;
  /** The present fault. */
  readonly now: string;
  /** Further rows, each with a label. A small window leaves them out, the last one first. */
  readonly details: readonly (readonly [label: string, text: string])[];
  readonly keys: readonly string[];
}

/** Erases from the second column, because some terminals save the screen to scrollback if all of it is erased. */
const ERASE_BELOW = '\r \x1b[J\r';
/** A full-width rule would be rewrapped by every resize. */
const RULE = '-'.repeat(30);
const LABEL_WIDTH = 8;

/**
 * Prints lines, and on a terminal keeps a panel below them. The lines scroll as usual, so scrollback works.
 * The cursor rests above the panel, which lets it erase the panel even after a resize has rewrapped it.
 */
export class Screen {
  /** False for a pipe, a file or a dumb terminal, which get only plain lines. */
  readonly hasPanel: boolean;
  readonly #output: Output;
  #panel: Panel | null = null;
  #drawn = '';

  constructor(output: Output, term: string | undefined) {
    this.#output = output;
    this.hasPanel = output.isTTY === true && term !== 'dumb';
    if (this.hasPanel) output.on('resize', () => this.#write(''));
  }

  /** Prints a line. On a terminal, `label` gets a column of its own, and `text` wraps beside it. */
  print(text: string, label = ''): void {
    const hasRoom = this.hasPanel && label !== '' && this.#width >= 2 * label.length;
    const lines = hasRoom ? wrap(label, text.split(' '), this.#width) : [label + text];
    this.#write(`${lines.join('\n')}\n`);
  }

  /** Replaces the panel; null removes it. An unchanged panel is not redrawn, so that its text can be selected. */
  show(panel: Panel | null): void {
    if (!this.hasPanel) return;
    this.#panel = panel;
    if (this.#render() !== this.#drawn) this.#write('');
  }

  /** Removes the panel while `action` runs. */
  without(action: () => void): void {
    const panel = this.#panel;
    this.show(null);
    action();
    this.show(panel);
  }

  /** The last column stays empty, because terminals differ in when they wrap. */
  get #width(): number {
    return Math.max((this.#output.columns || 80) - 1, 1);
  }

  #write(lines: string): void {
    const erase = this.#drawn === '' ? '' : ERASE_BELOW;
    this.#drawn = this.#render();
    this.#output.write(erase + lines + this.#drawn);
  }

  #render(): string {
    if (this.#panel === null) return '';
    // One row is for the cursor, and one for the latest line.
    const rows = panelRows(this.#panel, this.#width, Math.max((this.#output.rows || 24) - 2, 1));
    const styled = rows.map((row) => row.replace(/^PAUSED/, (word) => styleText('inverse', word)));
    return `\n${styled.join('\n')}\x1b[${rows.length}A\r`;
  }
}

/** Fits the panel into a window. The address, the keys and the present fault are the last to go. */
export function panelRows(panel: Panel, width: number, height: number): string[] {
  const row = (label: string, text: string) => wrap(label.padEnd(LABEL_WIDTH), text.split(' '), width);
  const hasRoom = LABEL_WIDTH + panel.address.length <= width;
  const address = hasRoom ? row('Web UI', panel.address) : wrap('', [panel.address], width);
  const keys = wrap('', panel.keys, width, '   ');
  let left = height - address.length - keys.length;
  const now = row(panel.isPaused ? 'PAUSED' : 'Now', panel.now).slice(0, Math.max(left, 0));
  left -= now.length;
  const ifRoom = (rows: string[]): string[] => {
    left -= rows.length;
    return left >= 0 ? rows : [];
  };
  const details = panel.details.flatMap(([label, text]) => ifRoom(row(label, text)));
  return [...ifRoom([RULE.slice(0, width)]), ...address, ...now, ...details, ...keys].slice(0, height);
}

/** Breaks between words, and within a word that is too long. Later lines are indented by the label's width. */
function wrap(label: string, words: readonly string[], width: number, gap = ' '): string[] {
  const room = Math.max(width - label.length, 1);
  const lines: string[] = [];
  for (const word of words.flatMap((one) => one.match(new RegExp(`.{1,${room}}`, 'g')) ?? [])) {
    const last = lines.at(-1);
    if (last !== undefined && (last + gap + word).length <= room) lines[lines.length - 1] = last + gap + word;
    else lines.push(word);
  }
  return lines.map((line, index) =>
    ((index === 0 ? label : ' '.repeat(label.length)) + line).slice(0, width),
  );
}
