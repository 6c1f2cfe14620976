// @ts-check
import {clock} from '../app/format.js';
import {number, t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {Problem} from './problem.js';

/**
 * @template T
 * @typedef {{
 *   title: string, cell: (row: T) => any, numeric?: boolean, spare?: boolean, clip?: boolean, wrap?: boolean,
 *   control?: boolean
 * }} Column `spare` is hidden when space is short; `wrap` shows all text, `clip` its start;
 *   the row's link does not cover a `control`
 */

/** Arrow keys move between rows. */
function onKeyDown(/** @type {KeyboardEvent} */ event) {
  const step = {ArrowDown: 1, ArrowUp: -1}[event.key];
  const from = /** @type {HTMLElement} */ (event.target);
  if (!step || !from.matches('a.row')) {
    return;
  }
  const links = /** @type {HTMLElement[]} */ ([...(from.closest('tbody')?.querySelectorAll('a.row') ?? [])]);
  links[links.indexOf(from) + step]?.focus();
  event.preventDefault();
}

/**
 * A table whose rows may be links, placed in the first cell that is not a control. A function, not a component, so that
 * row and cell types are checked.
 *
 * @template T
 * @param {{
 *   label: string, columns: Column<T>[], rows?: T[], keyOf: (row: T) => string | number,
 *   link?: (row: T) => string, isOpen?: (row: T) => boolean}} what
 */
export function table({label, columns, rows = [], keyOf, link, isOpen}) {
  const kind = (/** @type {Column<T>} */ {numeric, spare, clip, wrap, control}) =>
    Object.entries({numeric, spare, clip, wrap, control}).filter(([, is]) => is).map(([name]) => name).join(' ');
  const leading = columns.find(({control}) => !control);
  const cell = (/** @type {Column<T>} */ column, /** @type {T} */ row) =>
    link && column === leading
      ? html`<a class="row" href=${link(row)} aria-current=${isOpen?.(row) ? 'true' : undefined}>${column.cell(row)}</a>`
      : column.cell(row);
  return html`<table aria-label=${label}>
    <thead>
      <tr>${columns.map((column) => html`<th scope="col" class=${kind(column)}>${column.title}</th>`)}</tr>
    </thead>
    <tbody onKeyDown=${onKeyDown}>
      ${rows.map((row) => html`<tr key=${keyOf(row)} class=${isOpen?.(row) ? 'open' : ''}>
        ${columns.map((column) => html`<td class=${kind(column)}>${cell(column, row)}</td>`)}
      </tr>`)}
    </tbody>
  </table>`;
}

/**
 * Renders an API list, or its loading, error or empty state.
 *
 * @param {{list: Listing<any>, empty: any, children: any}} props
 */
export function Listed({list, empty, children}) {
  if (list.error && !list.rows) {
    return html`<${Problem} error=${list.error} retry=${list.reload} />`;
  }
  if (!list.rows) {
    return html`<div class="waiting" role="status" aria-label=${t('loading')}></div>`;
  }
  return html`<div class=${list.loading ? 'listed stale' : 'listed'}>
    ${list.rows.length > 0 ? children : !list.next && empty}
    ${list.next && html`<p class="more">
      <button type="button" onClick=${list.more}>${t('list.more')}</button>
      ${list.total !== undefined && html`<span class="muted">${t('list.of', {shown: list.rows.length, total: list.total})}</span>`}
      ${list.scanned !== undefined && html`<span class="muted">
        ${t('list.scanned', {count: list.scanned})}${list.backTo && `, ${t('list.back', {time: clock(list.backTo)})}`}
      </span>`}
    </p>`}
    ${list.error?.status !== 0 && html`<${Problem} error=${list.error} retry=${list.reload} />`}
  </div>`;
}

/**
 * Formats a number, or a dash if unknown.
 *
 * @param {number | undefined | null} value
 */
export function figure(value) {
  return value === undefined || value === null ? html`<span class="muted">–</span>` : number(value);
}
