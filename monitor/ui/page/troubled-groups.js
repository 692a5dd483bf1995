/** The strip of cachegroups with caches that are down, worst first. A click shows only that cachegroup. */
import { byId, element, placeInOrder, setAttribute, setText } from './dom.js';

/** The search field finds the others. */
const MOST_CHIPS = 40;

export class TroubledGroups {
  #strip = byId('troubled-groups');
  #title = element('span', { class: 'strip-title' }, 'Cachegroups with caches down');
  #more = element('span');
  /**
   * By cachegroup. Each keeps its element, because a click must end on the element on which it began.
   * @type {Map<string, { node: HTMLElement, figure: HTMLElement }>}
   */
  #chips = new Map();
  #isPointedAt = false;
  #chosen = '';
  #onChoose;

  /** @param {(cachegroup: string) => void} onChoose empty: all */
  constructor(onChoose) {
    this.#onChoose = onChoose;
    this.#strip.append(this.#title, this.#more);
    // Unlike :hover, this ends when a finger is lifted.
    this.#strip.addEventListener('pointerenter', () => {
      this.#isPointedAt = true;
    });
    this.#strip.addEventListener('pointerleave', () => {
      this.#isPointedAt = false;
    });
  }

  /** @param {Map<string, { all: number, available: number, down: number }>} cachegroups @param {string} chosen */
  show(cachegroups, chosen) {
    this.#chosen = chosen;
    const troubled = [...cachegroups]
      .filter(([, { down }]) => down > 0)
      .sort(([a, x], [b, y]) => y.down / y.all - x.down / x.all || (a < b ? -1 : 1))
      .map(([name]) => name);
    const worst = troubled.slice(0, MOST_CHIPS);
    // While the pointer or the keyboard focus is here, no chip moves or disappears. New ones come last.
    const isInUse = this.#isPointedAt || this.#strip.querySelector(':focus-visible') !== null;
    this.#place(isInUse ? [...new Set([...this.#chips.keys(), ...worst])] : worst);
    for (const [name, { node, figure }] of this.#chips) {
      const { all, down } = cachegroups.get(name) ?? { all: 0, down: 0 };
      setText(figure, `${down} of ${all}`);
      setAttribute(node, 'data-level', down === 0 ? 'none' : down === all ? 'all' : 'some');
      setAttribute(node, 'aria-pressed', String(name === chosen));
    }
    const left = troubled.filter((name) => !this.#chips.has(name)).length;
    setText(this.#more, left === 0 ? '' : `and ${left} more`);
    this.#strip.hidden = this.#chips.size === 0;
  }

  /** Shows chips for these names, in this order. Moves only wrong ones. @param {readonly string[]} names */
  #place(names) {
    const before = this.#chips;
    this.#chips = new Map(names.map((name) => [name, before.get(name) ?? this.#makeChip(name)]));
    const chips = [...this.#chips.values()].map(({ node }) => node);
    placeInOrder(this.#strip, [this.#title, ...chips, this.#more]);
  }

  /** @param {string} name */
  #makeChip(name) {
    const figure = element('span');
    const node = element('button', { type: 'button', class: 'chip' }, element('b', {}, name), ' ', figure);
    node.addEventListener('click', () => this.#onChoose(name === this.#chosen ? '' : name));
    return { node, figure };
  }
}
