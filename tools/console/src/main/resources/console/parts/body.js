// @ts-check
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {Code} from './code.js';

/**
 * The start of a message's body, always as text.
 *
 * @param {{preview: Preview}} props
 */
export function Body({preview}) {
  if (isWithheld(preview)) {
    return html`<p class="muted">${t(`body.masked.${preview.masked}`)}</p>`;
  }
  return html`<figure class="body">
    <${Code} text=${preview.text} syntax=${['JSON', 'XML'].find((it) => it === preview.kind)} />
    <figcaption class="muted">
      ${t(`body.${preview.kind}`)}
      ${preview.packed && ` · ${t('body.packed', {by: preview.packed})}`}
      ${preview.masked && ` · ${t('body.masked.FIELDS')}`}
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
  if (preview && isWithheld(preview)) {
    return html`<span class="muted">${t('body.withheld')}</span>`;
  }
  return preview ? html`<code class="line">${preview.text.replace(/\s+/g, ' ')}</code>` : null;
}

/** @param {Preview} preview */
export function isWithheld({masked}) {
  return masked !== undefined && masked !== 'FIELDS';
}
