// @ts-check
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';

const SHOWN_MS = 1500;

/** @param {string} text */
async function copied(text) {
  if (navigator.clipboard) {
    await navigator.clipboard.writeText(text);
    return;
  }
  // Without TLS, the Clipboard API is unavailable.
  const field = document.createElement('textarea');
  field.value = text;
  (document.querySelector('dialog[open]') ?? document.body).append(field);
  field.select();
  document.execCommand('copy');
  field.remove();
}

/** @param {string} text */
function useCopy(text) {
  const [done, setDone] = useState(false);
  const copy = async () => {
    await copied(text);
    setDone(true);
    setTimeout(() => setDone(false), SHOWN_MS);
  };
  return {done, copy};
}

/**
 * An id, copied on click.
 *
 * @param {{value: string}} props
 */
export function Id({value}) {
  const {done, copy} = useCopy(value);
  return html`<button type="button" class="id" title=${t('copy')} onClick=${copy}>
    <code>${value}</code><span class="done" role="status">${done && t('copied')}</span>
  </button>`;
}

/**
 * A copyable command.
 *
 * @param {{text: string}} props
 */
export function Command({text}) {
  const {done, copy} = useCopy(text);
  return html`<div class="command">
    <code>${text}</code>
    <button type="button" class="quiet" title=${t('copy')} aria-label=${t('copy')} onClick=${copy}>
      ${done ? t('copied') : html`<svg viewBox="0 0 16 16" aria-hidden="true"><path d="M5.5 5.5v-3h8v8h-3M2.5 5.5h8v8h-8z" /></svg>`}
    </button>
  </div>`;
}
