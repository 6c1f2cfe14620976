// @ts-check
import {ApiError} from '../app/api.js';
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';

/**
 * The server's error message, with a retry button.
 *
 * @param {{error?: ApiError, retry?: () => void}} props
 */
export function Problem({error, retry}) {
  if (!error) {
    return null;
  }
  return html`<div class="problem" role="alert">
    <p><strong>${error.status === 0 ? t('problem.connection') : error.message}</strong></p>
    ${error.hint && html`<p>${error.hint}</p>`}
    ${retry && html`<button type="button" onClick=${retry}>${t('problem.retry')}</button>`}
  </div>`;
}

/**
 * Describes a defect of the console like an error of the server.
 *
 * @param {unknown} error
 */
export function unexpected(error) {
  return new ApiError(500, {detail: t('problem.unexpected'), hint: String(error)});
}

/**
 * A placeholder that explains how content gets here.
 *
 * @param {{title: string, children?: any}} props
 */
export function Empty({title, children}) {
  return html`<div class="empty" role="status"><p class="title">${title}</p>${children}</div>`;
}
