/** The buttons that copy the address of the page. */
import { element, setText } from './dom.js';

const SHOWN_MS = 2000;

/** @param {string} text @returns {Promise<boolean>} whether it is copied */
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
