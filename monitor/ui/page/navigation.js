/**
 * Keeps the state of the page in the URL and in the browser's history.
 * @import { PageState } from '../types.ts'
 */
import { readState, writeState } from './page-state.js';

/** Parts of the state that open something. Opening is a step in the history, so Back closes it. */
const openers = /** @type {const} */ (['help', 'cache', 'incident', 'ds']);

export class Navigation {
  #state = readState(location.hash);
  #isUndoing = false;
  #onChange;

  /** @param {() => void} onChange */
  constructor(onChange) {
    this.#onChange = onChange;
    addEventListener('popstate', () => {
      if (this.#isUndoing) {
        this.#isUndoing = false;
        // Filters may have changed while it was open.
        history.replaceState(history.state, '', writeState(this.#state));
        return;
      }
      this.#state = readState(location.hash);
      onChange();
    });
  }

  get state() {
    return this.#state;
  }

  /** Back undoes a change of the view, and closes what was opened. It does not undo filters or typing.
   * @param {Partial<PageState>} change */
  change(change) {
    const before = this.#state;
    const state = { ...before, ...change };
    this.#state = state;
    const opened = openers.find((key) => !before[key] && state[key]);
    const closed = openers.find((key) => before[key] && !state[key] && history.state === key);
    if (state.view !== before.view) history.pushState(null, '', writeState(state));
    else if (opened !== undefined) history.pushState(opened, '', writeState(state));
    else if (closed !== undefined && !this.#isUndoing) {
      this.#isUndoing = true;
      history.back();
    } else history.replaceState(history.state, '', writeState(state));
    this.#onChange();
  }
}
