/** Helpers to create and update DOM elements. Strings are always inserted as text, never as markup. */

/** Returns an element that must exist. @param {string} id */
export function byId(id) {
  const found = document.getElementById(id);
  if (found === null) throw new Error(`the page has no element "${id}"`);
  return found;
}

/**
 * Creates an HTML element.
 * @template {keyof HTMLElementTagNameMap} T
 * @param {T} tag @param {Record<string, string | number | boolean>} [attributes] true sets an empty attribute
 * @param {(Node | string)[]} children
 * @returns {HTMLElementTagNameMap[T]}
 */
export function element(tag, attributes = {}, ...children) {
  const created = document.createElement(tag);
  setAttributes(created, attributes);
  created.append(...children);
  return created;
}

/**
 * Creates an SVG element.
 * @param {string} tag @param {Record<string, string | number | boolean>} [attributes] @param {Node[]}
 * children
 */
export function svg(tag, attributes = {}, ...children) {
  const created = document.createElementNS('http://www.w3.org/2000/svg', tag);
  setAttributes(created, attributes);
  created.append(...children);
  return created;
}

/** @param {Element} created @param {Record<string, string | number | boolean>} attributes */
function setAttributes(created, attributes) {
  for (const [name, value] of Object.entries(attributes)) {
    if (value === false) continue;
    created.setAttribute(name, value === true ? '' : String(value));
  }
}

/**
 * Sets the text only if it differs, because every change forces a new layout.
 * @param {Element} target @param {string} text
 */
export function setText(target, text) {
  if (target.textContent !== text) target.textContent = text;
}

/** Puts `children` into `target`, but keeps nodes that are equal, and with them their selection and focus.
 * Elements that differ only in their content stay too, so `children` must have no listeners of their own.
 * @param {Node} target @param {readonly Node[]} children */
export function replaceChanged(target, children) {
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
 * @param {Element} target @param {readonly Element[]} children
 */
export function placeInOrder(target, children) {
  const wanted = new Set(children);
  for (const old of [...target.children]) if (!wanted.has(old)) old.remove();
  let next = target.firstElementChild;
  for (const child of children) {
    if (child === next) next = child.nextElementSibling;
    else target.insertBefore(child, next);
  }
}

/** @param {Element} target @param {string} name @param {string} value */
export function setAttribute(target, name, value) {
  if (target.getAttribute(name) !== value) target.setAttribute(name, value);
}

/**
 * Creates a bar from 0 to 1. With `use` a high value is bad, with `health` a low one.
 * @param {number | null} share @param {'use' | 'health'} kind
 */
export function meter(share, kind) {
  const fill = element('span', { class: 'meter-fill' });
  const bar = element('span', { class: `meter ${kind}`, 'aria-hidden': 'true' }, fill);
  setMeter(bar, share);
  return bar;
}

/** @param {HTMLElement} bar @param {number | null} share */
export function setMeter(bar, share) {
  const fill = bar.firstElementChild;
  if (!(fill instanceof HTMLElement)) return;
  fill.style.transform = `scaleX(${share ?? 0})`;
  setAttribute(bar, 'data-level', share !== null && share >= 0.9 ? 'high' : 'usual');
}
