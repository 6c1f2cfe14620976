// @ts-check
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';

/**
 * The start of a message's body, always as text.
 *
 * @param {{preview: Preview}} props
 */
export function Body({preview}) {
  return html`<figure class="body">
    <pre>${preview.text}</pre>
    <figcaption class="muted">
      ${t(`body.${preview.kind}`)}
      ${preview.packed && ` · ${t('body.packed', {by: preview.packed})}`}
      ${preview.cut && ` · ${t('body.cut')}`}
    </figcaption>
  </figure>`;
}

/**
 * The body preview on one line.
 *
 * @param {{preview?: Preview}} props
 */
export function BodyLine({preview}) {
  return preview ? html`<code class="line">${preview.text.replace(/\s+/g, ' ')}</code>` : null;
}
