/**
 * Keyboard and mouse input: tabs, fields, buttons and shortcuts. In the HTML, `data-key` names the part of
 * the page state that a control sets.
 */

import { saveCsv } from './csv.ts';
import { byId, element, setAttribute, setText } from './dom.ts';
import { viewKeys, views } from './page-state.ts';
import type { PageState, ViewName } from './types.ts';

const keyOf = (control: Element) =>
  control.closest('[data-key]')?.getAttribute('data-key') as keyof PageState;

const fields = document.querySelectorAll<HTMLInputElement | HTMLSelectElement>(
  'input[data-key], select[data-key]',
);
/** Choices are groups in which one button is pressed; toggles switch a flag. */
const choices = document.querySelectorAll('[data-key] > button');
const toggles = document.querySelectorAll('button[data-key]');

const choiceOf = (button: Element) => button.getAttribute('data-show') ?? button.getAttribute('value') ?? '';

export function listenToControls(navigate: (change: Partial<PageState>) => void) {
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

export function showControls(state: PageState) {
  for (const view of views) {
    byId(`view-${view}`).hidden = view !== state.view;
    const tab = byId(`tab-${view}`);
    if (view === state.view) tab.setAttribute('aria-current', 'page');
    else tab.removeAttribute('aria-current');
  }
  document.body.dataset['view'] = state.view;
  byId('events-times').hidden = state.period !== 'custom';
  for (const field of fields) {
    const value = String(state[keyOf(field)]);
    if (field.value !== value) field.value = value;
  }
  for (const button of choices)
    setAttribute(button, 'aria-pressed', String(state[keyOf(button)] === choiceOf(button)));
  for (const button of toggles) setAttribute(button, 'aria-pressed', String(state[keyOf(button)]));
}

/**
 * Sets the options of a list. An option with an empty value stays.
 * @param id of a `select` or `datalist`
 */
export function fillOptions(id: string, names: readonly string[]) {
  const list = byId(id);
  const key = names.join('\n');
  if (list.dataset['names'] === key) return;
  list.dataset['names'] = key;
  const options = names.map((name) => element('option', { value: name }, name));
  list.replaceChildren(...list.querySelectorAll('option[value=""]'), ...options);
}

interface Commands {
  readonly goTo: (view: ViewName) => void;
  /** Moves down, or up if negative. */
  readonly move: (rows: number) => void;
  readonly jump: (end: 'first' | 'last') => void;
  /** Opens the selected row. */
  readonly open: () => void;
  /** Closes the topmost panel. */
  readonly back: () => void;
  readonly find: () => void;
  /** Toggles the filter for caches that are down. */
  readonly toggleDown: () => void;
  readonly sort: (by: 'next column' | 'reverse') => void;
  /** 0 shows the whole map. */
  readonly zoom: (factor: number) => void;
  /** Opens the time picker. */
  readonly pickTime: () => void;
  readonly theme: () => void;
  readonly help: (isOpen: boolean) => void;
  /** Returns the number of rows on screen. */
  readonly page: () => number;
}

/** The browser uses these keys to scroll the focused element. */
const scrollKeys = ['ArrowDown', 'ArrowUp', 'PageDown', 'PageUp', 'Home', 'End'];

export function listenToKeys(commands: Commands) {
  const help = byId('help') as HTMLDialogElement;
  const keys: Record<string, () => void> = {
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
    '+': () => commands.zoom(2),
    '=': () => commands.zoom(2),
    '-': () => commands.zoom(0.5),
    0: () => commands.zoom(0),
    p: () => commands.pickTime(),
    t: () => commands.theme(),
    '/': () => commands.find(),
    '?': () => commands.help(true),
  };
  for (const view of views) keys[viewKeys[view]] = () => commands.goTo(view);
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
    // These keys move the selection in the Caches view and on the map, but still scroll the details and the sidebar.
    if (isScrolling && target instanceof Element && target.closest('#drawer, #beside') !== null) return;
    if (!isScrolling || !byId('view-caches').hidden || !byId('view-map').hidden) event.preventDefault();
    command();
  });
}

/** The key in `localStorage`. The theme `auto` follows the system setting. */
const THEME_KEY = 'traffic-monitor-theme';
const themes = ['auto', 'light', 'dark'];

function storedTheme(): string {
  try {
    return localStorage.getItem(THEME_KEY) ?? 'auto';
  } catch {
    // Storage may be blocked. The choice then lasts until the page is reloaded.
    return document.documentElement.dataset['theme'] ?? 'auto';
  }
}

function applyTheme(theme: string) {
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

/** @returns true on success */
async function copy(text: string): Promise<boolean> {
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

/**
 * @param tables builds the text for each button `csv-NAME`
 * @param shownMs returns the time that the open view is from
 */
export function startCsvButtons(
  tables: Readonly<Record<string, () => string | Promise<string>>>,
  shownMs: () => number,
) {
  for (const [name, textOf] of Object.entries(tables)) {
    const button = byId(`csv-${name}`);
    button.addEventListener('click', async () => {
      try {
        saveCsv(name, await textOf(), shownMs());
        setText(button, 'CSV');
      } catch {
        setText(button, 'No response; try CSV again');
      }
    });
  }
}
