/** Fits a name into a cell of one line. The full name stays in the cell, to be copied and read aloud. */
import { element, replaceChanged, setAttribute } from './dom.ts';
import type { NameSet } from './names.ts';

let ruler: CanvasRenderingContext2D | null = null;

function textWidth(text: string, font: string) {
  ruler ??= element('canvas').getContext('2d');
  if (ruler === null) return 0;
  if (ruler.font !== font) ruler.font = font;
  return ruler.measureText(text).width;
}

export class FittedName {
  readonly #cell;
  #font = '';
  /** In pixels. Infinite until the cell has been laid out. */
  #room = Number.POSITIVE_INFINITY;
  #shown: { name: string; names: NameSet } | null = null;

  /**
   * @param cell needs a `max-width` if its width follows its content
   * @param onResize must call `show` again, in a later frame
   */
  constructor(cell: HTMLElement, onResize: () => void) {
    this.#cell = cell;
    cell.classList.add('fitted');
    new ResizeObserver(([entry]) => {
      if (!entry?.contentRect.width) return;
      const { maxWidth, fontWeight, fontSize, fontFamily } = getComputedStyle(cell);
      const room = Number.parseFloat(maxWidth) || entry.contentRect.width;
      if (room === this.#room) return;
      [this.#room, this.#font, this.#shown] = [room, `${fontWeight} ${fontSize} ${fontFamily}`, null];
      onResize();
    }).observe(cell);
  }

  /** @param names those from which it must differ */
  show(name: string, names: NameSet) {
    if (this.#shown?.name === name && this.#shown.names === names) return;
    this.#shown = { name, names };
    const parts = names.shorten(name, (text) => textWidth(text, this.#font) <= this.#room - 1);
    replaceChanged(
      this.#cell,
      parts.map(({ text, isHidden }) => element('span', { class: isHidden && 'elided' }, text)),
    );
    setAttribute(this.#cell, 'title', name);
  }
}
