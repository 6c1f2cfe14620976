// @ts-check
import {t} from '../app/i18n.js';
import {html, useEffect, useState} from '../app/preact.js';
import {Problem} from './problem.js';

/**
 * A page whose code is loaded when the page is first opened, which keeps the console's first load small.
 *
 * @param {() => Promise<any>} load returns the page's component
 */
export function lazy(load) {
  return (/** @type {object} */ props) => {
    const [page, setPage] = useState(/** @type {{view?: any, failed?: boolean}} */ ({}));
    useEffect(() => {
      load().then((view) => setPage({view}), () => setPage({failed: true}));
    }, []);
    if (page.failed) {
      // Browsers remember a failed import until the document is reloaded.
      return html`<${Problem} error=${{status: 0}} retry=${() => location.reload()} />`;
    }
    return page.view ? html`<${page.view} ...${props} />` : html`<p class="muted">${t('loading')}</p>`;
  };
}
