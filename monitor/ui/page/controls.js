/**
 * The tabs, fields, lists and buttons that set a part of the page's state. In the HTML, `data-key` names that part.
 * @import { PageState } from '../types.ts'
 */
import { byId, element, setAttribute } from './dom.js';
import { views } from './page-state.js';

/** @param {Element} control */
const keyOf = (control) =>
  /** @type {keyof PageState} */ (control.closest('[data-key]')?.getAttribute('data-key'));

const fields = /** @type {NodeListOf<HTMLInputElement | HTMLSelectElement>} */ (
  document.querySelectorAll('input[data-key], select[data-key]')
);
/** Buttons of which one is pressed, and those that turn a flag on and off. */
const choices = document.querySelectorAll('[data-key] > button');
const toggles = document.querySelectorAll('button[data-key]');

/** @param {Element} button */
const choiceOf = (button) => button.getAttribute('data-show') ?? button.getAttribute('value') ?? '';

/** @param {(change: Partial<PageState>) => void} navigate */
export function listenToControls(navigate) {
  for (const field of fields)
    field.addEventListener('input', () => navigate({ [keyOf(field)]: field.value }));
  for (const button of choices) {
    button.addEventListener('click', () => navigate({ [keyOf(button)]: choiceOf(button) }));
  }
  for (const button of toggles) {
    button.addEventListener('click', () => navigate({ [keyOf(button)]: button.ariaPressed !== 'true' }));
  }
  for (const view of views) {
    byId(`tab-${view}`).addEventListener('click', (event) => {
      event.preventDefault();
      navigate({ view });
    });
  }
}

/** @param {PageState} state */
export function showControls(state) {
  for (const view of views) {
    byId(`view-${view}`).hidden = view !== state.view;
    const tab = byId(`tab-${view}`);
    if (view === state.view) tab.setAttribute('aria-current', 'page');
    else tab.removeAttribute('aria-current');
  }
  document.body.dataset['view'] = state.view;
  for (const field of fields) {
    const value = String(state[keyOf(field)]);
    if (field.value !== value) field.value = value;
  }
  for (const button of choices)
    setAttribute(button, 'aria-pressed', String(state[keyOf(button)] === choiceOf(button)));
  for (const button of toggles) setAttribute(button, 'aria-pressed', String(state[keyOf(button)]));
}

/** Sets the options of a list. An option with an empty value stays.
 * @param {string} id of a `select` or `datalist` @param {readonly string[]} names */
export function fillOptions(id, names) {
  const list = byId(id);
  const key = names.join('\n');
  if (list.dataset['names'] === key) return;
  list.dataset['names'] = key;
  const options = names.map((name) => element('option', { value: name }, name));
  list.replaceChildren(...list.querySelectorAll('option[value=""]'), ...options);
}
