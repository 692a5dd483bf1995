/**
 * Keyboard and mouse input: tabs, fields, buttons and shortcuts. In the HTML, `data-key` names the part of
 * the page state that a control sets.
 * @import { PageState, ViewName } from '../types.ts'
 */
import { byId, element, setAttribute, setText } from './dom.js';
import { views } from './page-state.js';

/** @param {Element} control */
const keyOf = (control) =>
  /** @type {keyof PageState} */ (control.closest('[data-key]')?.getAttribute('data-key'));

const fields = /** @type {NodeListOf<HTMLInputElement | HTMLSelectElement>} */ (
  document.querySelectorAll('input[data-key], select[data-key]')
);
/** Choices are groups in which one button is pressed; toggles switch a flag. */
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

/**
 * @typedef {object} Commands
 * @property {(view: ViewName) => void} goTo
 * @property {(rows: number) => void} move moves down, or up if negative
 * @property {(end: 'first' | 'last') => void} jump
 * @property {() => void} open opens the selected row
 * @property {() => void} back closes the topmost panel
 * @property {() => void} find
 * @property {() => void} toggleDown toggles the filter for caches that are down
 * @property {(by: 'next column' | 'reverse') => void} sort
 * @property {() => void} theme
 * @property {(isOpen: boolean) => void} help
 * @property {() => number} page returns the number of rows on screen
 */

/** The browser uses these keys to scroll the focused element. */
const scrollKeys = ['ArrowDown', 'ArrowUp', 'PageDown', 'PageUp', 'Home', 'End'];

/** @param {Commands} commands */
export function listenToKeys(commands) {
  const help = /** @type {HTMLDialogElement} */ (byId('help'));
  /** @type {Record<string, () => void>} */
  const keys = {
    j: () => commands.move(1),
    ArrowDown: () => commands.move(1),
    k: () => commands.move(-1),
    ArrowUp: () => commands.move(-1),
    PageDown: () => commands.move(commands.page()),
    PageUp: () => commands.move(-commands.page()),
    g: () => commands.jump('first'),
    Home: () => commands.jump('first'),
    G: () => commands.jump('last'),
    End: () => commands.jump('last'),
    Enter: () => commands.open(),
    d: () => commands.toggleDown(),
    s: () => commands.sort('next column'),
    S: () => commands.sort('reverse'),
    t: () => commands.theme(),
    '/': () => commands.find(),
    '?': () => commands.help(true),
  };
  views.forEach((view, index) => {
    keys[String(index + 1)] = () => commands.goTo(view);
  });
  byId('help-open').addEventListener('click', () => commands.help(true));
  help.addEventListener('click', ({ target }) => {
    if (target === help) help.close();
  });
  help.addEventListener('close', () => commands.help(help.open));
  document.addEventListener('keydown', (event) => {
    if (event.ctrlKey || event.metaKey || event.altKey || help.open) return;
    const { target } = event;
    const isTyping = target instanceof HTMLInputElement || target instanceof HTMLSelectElement;
    if (event.key === 'Escape') {
      if (isTyping) target.blur();
      else commands.back();
      return;
    }
    if (isTyping) {
      // Enter and ArrowDown move from the search field to the results.
      const leaves = target.type === 'search' && (event.key === 'Enter' || event.key === 'ArrowDown');
      if (!leaves) return;
      event.preventDefault();
      commands.jump('first');
      return;
    }
    // Buttons and links handle Enter themselves.
    const hasOwnEnter = target instanceof HTMLButtonElement || target instanceof HTMLAnchorElement;
    if (event.key === 'Enter' && hasOwnEnter) return;
    const command = keys[event.key];
    if (command === undefined) return;
    const isScrolling = scrollKeys.includes(event.key);
    // These keys move the selection in the Caches view, but still scroll the details and the sidebar.
    if (isScrolling && target instanceof Element && target.closest('#drawer, #beside') !== null) return;
    if (!isScrolling || !byId('view-caches').hidden) event.preventDefault();
    command();
  });
}

/** The key in `localStorage`. The theme `auto` follows the system setting. */
const THEME_KEY = 'traffic-monitor-theme';
const themes = ['auto', 'light', 'dark'];

/** @returns {string} */
function storedTheme() {
  try {
    return localStorage.getItem(THEME_KEY) ?? 'auto';
  } catch {
    // Storage may be blocked. The choice then lasts until the page is reloaded.
    return document.documentElement.dataset['theme'] ?? 'auto';
  }
}

/** @param {string} theme */
function applyTheme(theme) {
  document.documentElement.dataset['theme'] = theme;
  setText(byId('theme'), `Theme: ${theme}`);
}

export function nextTheme() {
  const next = themes[(themes.indexOf(storedTheme()) + 1) % themes.length] ?? 'auto';
  try {
    localStorage.setItem(THEME_KEY, next);
  } catch {
    // Storage may be blocked; the theme is still applied.
  }
  applyTheme(next);
}

export function startTheme() {
  applyTheme(themes.includes(storedTheme()) ? storedTheme() : 'auto');
  byId('theme').addEventListener('click', nextTheme);
}

const SHOWN_MS = 2000;

/** @param {string} text @returns {Promise<boolean>} true on success */
async function copy(text) {
  try {
    await navigator.clipboard.writeText(text);
    return true;
  } catch {
    // Pages that are served without TLS have no `navigator.clipboard`.
    const field = element('textarea', { class: 'unseen', readonly: true, 'aria-label': 'Link' }, text);
    document.body.append(field);
    field.select();
    const isCopied = document.execCommand('copy');
    field.remove();
    return isCopied;
  }
}

/** Activates the buttons that copy the page's URL. */
export function startCopyButtons() {
  for (const button of document.querySelectorAll('button[data-copy]')) {
    if (!(button instanceof HTMLElement)) continue;
    const label = button.textContent;
    button.addEventListener('click', async () => {
      setText(button, (await copy(location.href)) ? 'Copied' : 'Copy the address bar');
      button.focus();
      setTimeout(() => setText(button, label), SHOWN_MS);
    });
  }
}
