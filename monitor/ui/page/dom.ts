/** Helpers to create and update DOM elements. Strings are always inserted as text, never as markup. */

import { levelOfUse } from './capacity.ts';
import { visible } from './format.ts';

/** Returns an element that must exist. */
export function byId(id: string) {
  const found = document.getElementById(id);
  if (found === null) throw new Error(`the page has no element "${id}"`);
  return found;
}

/**
 * Creates an HTML element.
 * @param attributes true sets an empty attribute
 */
export function element<T extends keyof HTMLElementTagNameMap>(
  tag: T,
  attributes: Record<string, string | number | boolean> = {},
  ...children: (Node | string)[]
): HTMLElementTagNameMap[T] {
  const created = document.createElement(tag);
  setAttributes(created, attributes);
  created.append(...children.map((child) => (typeof child === 'string' ? visible(child) : child)));
  return created;
}

/** Creates an SVG element. */
export function svg(
  tag: string,
  attributes: Record<string, string | number | boolean> = {},
  ...children: Node[]
) {
  const created = document.createElementNS('http://www.w3.org/2000/svg', tag);
  setAttributes(created, attributes);
  created.append(...children);
  return created;
}

function setAttributes(created: Element, attributes: Record<string, string | number | boolean>) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value === false) continue;
    setAttribute(created, name, value === true ? '' : String(value));
  }
}

/** Sets the text only if it differs, because every change forces a new layout. */
export function setText(target: Element, text: string) {
  const shown = visible(text);
  if (target.textContent !== shown) target.textContent = shown;
}

/**
 * Puts `children` into `target`, but keeps nodes that are equal, and with them their selection and focus.
 * Elements that differ only in their content stay too, so `children` must have no listeners of their own.
 */
export function replaceChanged(target: Node, children: readonly Node[]) {
  for (const [index, child] of children.entries()) {
    const old = target.childNodes[index];
    if (old === undefined) target.appendChild(child);
    else if (old.isEqualNode(child)) continue;
    else if (old.cloneNode().isEqualNode(child.cloneNode())) replaceChanged(old, [...child.childNodes]);
    else old.replaceWith(child);
  }
  while (target.childNodes.length > children.length) target.lastChild?.remove();
}

/**
 * Makes `children` the children of `target`. Only misplaced ones are moved, because a moved element loses the
 * focus.
 */
export function placeInOrder(target: Element, children: readonly Element[]) {
  const wanted = new Set(children);
  for (const old of [...target.children]) if (!wanted.has(old)) old.remove();
  let next = target.firstElementChild;
  for (const child of children) {
    if (child === next) next = child.nextElementSibling;
    else target.insertBefore(child, next);
  }
}

export function setAttribute(target: Element, name: string, value: string) {
  const shown = name === 'title' || name === 'aria-label' ? visible(value) : value;
  if (target.getAttribute(name) !== shown) target.setAttribute(name, shown);
}

/** Makes a click on a table row follow the link in its header cell. */
export function followRowLinks(rows: HTMLElement) {
  rows.addEventListener('click', ({ target }) => {
    // Ignore clicks that select text or hit a link.
    if (!(target instanceof Element) || target.closest('a') !== null || String(getSelection()) !== '') return;
    const link = target.closest('tr')?.querySelector('th a');
    if (link instanceof HTMLElement) link.click();
  });
}

/** Creates a bar from 0 to 1. With `use` a high value is bad, with `health` a low one. */
export function meter(share: number | null, kind: 'use' | 'health') {
  const fill = element('span', { class: 'meter-fill' });
  const bar = element('span', { class: `meter ${kind}`, 'aria-hidden': 'true' }, fill);
  setMeter(bar, share);
  return bar;
}

export function setMeter(bar: HTMLElement, share: number | null) {
  const fill = bar.firstElementChild;
  if (!(fill instanceof HTMLElement)) return;
  fill.style.transform = `scaleX(${Math.min(1, share ?? 0)})`;
  setAttribute(bar, 'data-level', levelOfUse(share, false));
}
