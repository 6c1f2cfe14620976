// @ts-check
import {t} from '../app/i18n.js';
import {html, useEffect} from '../app/preact.js';
import {ErrorBoundary} from './boundary.js';

/**
 * A list with the selected item's details, which Escape closes.
 *
 * @param {{list: any, details?: any, back: string}} props `back` is the list's URL
 */
export function Split({list, details, back}) {
  const isOpen = Boolean(details);
  useEffect(() => {
    const onKey = (/** @type {KeyboardEvent} */ event) => {
      // Escape clears a non-empty input instead.
      const isFilled = event.target instanceof HTMLInputElement && event.target.value !== '';
      if (event.key === 'Escape' && !isFilled && !event.defaultPrevented && !document.querySelector('dialog[open]')) {
        location.hash = back;
      }
    };
    if (isOpen) {
      addEventListener('keydown', onKey);
    }
    return () => removeEventListener('keydown', onKey);
  }, [isOpen, back]);
  return html`<div class=${isOpen ? 'split open' : 'split'}>
    <section class="list">${list}</section>
    ${isOpen && html`<aside class="details">
      <a class="close" href=${back} title=${t('details.close')} aria-label=${t('details.close')}>✕</a>
      <${ErrorBoundary}>${details}<//>
    </aside>`}
  </div>`;
}
