/** Shows thousands of rows with the few elements that fit on the screen. */
import { setAttribute } from './dom.ts';

/** Extra rows above and below the visible ones, so that fast scrolling shows no gap. */
const OVERSCAN = 10;

interface RowParts<T> {
  readonly node: HTMLElement;
  /** Writes the item into the row, and changes only what differs. */
  readonly show: (item: T, index: number) => void;
}

/**
 * All rows have the same height, set by the scroller's `--row`. Elements are reused as rows scroll by, and
 * each row updates only what has changed.
 */
export class VirtualList<T> {
  #items: readonly T[] = [];
  #pool: { row: RowParts<T>; index: number }[] = [];
  #rowHeight = 30;
  #isFrameRequested = false;
  #selected = -1;
  readonly #scroller;
  readonly #makeRow;
  readonly #spacer;
  readonly #ariaOffset;

  /**
   * @param scroller its last child gets the rows
   * @param ariaOffset the number of header rows
   */
  constructor(scroller: HTMLElement, makeRow: () => RowParts<T>, ariaOffset: number = 0) {
    this.#scroller = scroller;
    this.#makeRow = makeRow;
    this.#ariaOffset = ariaOffset;
    this.#spacer = document.createElement('div');
    this.#spacer.className = 'rows';
    this.#spacer.setAttribute('role', scroller.getAttribute('role') === 'list' ? 'presentation' : 'rowgroup');
    scroller.append(this.#spacer);
    scroller.addEventListener('scroll', () => this.#render(), { passive: true });
    new ResizeObserver(() => {
      this.#measure();
      this.refresh();
    }).observe(scroller);
  }

  set(items: readonly T[]) {
    this.#items = items;
    if (this.#ariaOffset > 0)
      this.#scroller.setAttribute('aria-rowcount', String(items.length + this.#ariaOffset));
    this.#spacer.style.height = `${items.length * this.#rowHeight}px`;
    this.refresh();
  }

  get items() {
    return this.#items;
  }

  get selected() {
    return this.#selected;
  }

  /** Redraws the visible rows in the next frame. */
  refresh() {
    if (this.#isFrameRequested) return;
    this.#isFrameRequested = true;
    requestAnimationFrame(() => {
      this.#isFrameRequested = false;
      for (const slot of this.#pool) slot.index = -1;
      this.#render();
    });
  }

  /** @param index -1 for none */
  select(index: number, { scroll }: { scroll: boolean }) {
    this.#selected = index;
    if (scroll && index >= 0) this.#reveal(index);
    this.refresh();
  }

  /** The number of rows that fit on screen. */
  get page() {
    return Math.max(1, Math.floor(this.#viewHeight() / this.#rowHeight) - 1);
  }

  #measure() {
    const text = getComputedStyle(this.#scroller).getPropertyValue('--row');
    const height = Number.parseFloat(text);
    if (!Number.isFinite(height) || height === this.#rowHeight) return;
    this.#rowHeight = height;
    this.#spacer.style.height = `${this.#items.length * height}px`;
  }

  #headHeight() {
    return this.#spacer.offsetTop;
  }

  #viewHeight() {
    return this.#scroller.clientHeight - this.#headHeight();
  }

  #reveal(index: number) {
    const top = index * this.#rowHeight;
    const { scrollTop } = this.#scroller;
    if (top < scrollTop) this.#scroller.scrollTop = top;
    else if (top + this.#rowHeight > scrollTop + this.#viewHeight())
      this.#scroller.scrollTop = top + this.#rowHeight - this.#viewHeight();
  }

  #render() {
    const { clientHeight, scrollTop } = this.#scroller;
    const first = Math.max(0, Math.floor(scrollTop / this.#rowHeight) - OVERSCAN);
    const fits = Math.ceil(clientHeight / this.#rowHeight) + 2 * OVERSCAN;
    const last = Math.min(this.#items.length, first + fits);
    while (this.#pool.length < fits) this.#grow();
    for (let index = first; index < last; index++) this.#show(index);
    // Hide the elements whose rows have scrolled out of view.
    for (const slot of this.#pool) {
      if (slot.index >= first && slot.index < last) continue;
      slot.index = -1;
      if (!slot.row.node.hidden) slot.row.node.hidden = true;
    }
    if (this.#ariaOffset > 0) this.#announceSelected();
  }

  /** Points screen readers at the selected row, which gets a different element whenever rows move. */
  #announceSelected() {
    const selected = this.#pool.find(({ index }) => index >= 0 && index === this.#selected);
    if (selected === undefined) this.#scroller.removeAttribute('aria-activedescendant');
    else setAttribute(this.#scroller, 'aria-activedescendant', selected.row.node.id);
  }

  #grow() {
    const row = this.#makeRow();
    row.node.hidden = true;
    this.#spacer.append(row.node);
    // A new pool size changes the slot of every row.
    for (const slot of this.#pool) slot.index = -1;
    this.#pool.push({ row, index: -1 });
  }

  #show(index: number) {
    const slot = this.#pool[index % this.#pool.length];
    const item = this.#items[index];
    if (slot === undefined || item === undefined || slot.index === index) return;
    slot.index = index;
    const { node } = slot.row;
    node.hidden = false;
    node.style.transform = `translateY(${index * this.#rowHeight}px)`;
    if (this.#ariaOffset > 0) node.setAttribute('aria-rowindex', String(index + 1 + this.#ariaOffset));
    const isSelected = String(index === this.#selected);
    if (node.getAttribute('aria-selected') !== isSelected && this.#ariaOffset > 0)
      node.setAttribute('aria-selected', isSelected);
    slot.row.show(item, index);
  }
}
