// @ts-check
import {clock} from '../app/format.js';
import {number, t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {sorted} from '../app/sorting.js';
import {Problem} from './problem.js';

/**
 * @template T
 * @typedef {{
 *   title: string, cell: (row: T) => any, numeric?: boolean, spare?: boolean, clip?: boolean, wrap?: boolean,
 *   control?: boolean, sort?: string | ((row: T) => string | number | boolean | null | undefined)
 * }} Column `spare` is hidden when space is short; `wrap` shows all text, `clip` its start;
 *   the row's link does not cover a `control`; `sort` returns the value to sort by, or is the server's name of
 *   the column
 */

/** @typedef {{by: string, isDescending: boolean}} Order */

/**
 * @template T
 * @typedef {{
 *   label: string, columns: Column<T>[], rows?: T[], keyOf: (row: T) => string | number,
 *   link?: (row: T) => string, isOpen?: (row: T) => boolean, order?: Order, onOrder?: (order: Order) => void
 * }} TableProps with `order` and `onOrder`, the server sorts the rows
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
 * @param {TableProps<T>} props
 */
export function table(props) {
  return html`<${Table} ...${props} />`;
}

/**
 * @template T
 * @param {TableProps<T>} props
 */
function Table({label, columns, rows = [], keyOf, link, isOpen, order: serverOrder, onOrder}) {
  const [localOrder, setLocalOrder] = useState(/** @type {Order | undefined} */ (undefined));
  const order = serverOrder ?? localOrder;
  const valueOf = columns.find((column) => sortName(column) === order?.by)?.sort;
  const shown = order && typeof valueOf === 'function' ? sorted(rows, valueOf, order.isDescending) : rows;
  const kind = (/** @type {Column<T>} */ {numeric, spare, clip, wrap, control}) =>
    Object.entries({numeric, spare, clip, wrap, control}).filter(([, is]) => is).map(([name]) => name).join(' ');
  const leading = columns.find(({control}) => !control);
  const cell = (/** @type {Column<T>} */ column, /** @type {T} */ row) =>
    link && column === leading
      ? html`<a class="row" href=${link(row)} aria-current=${isOpen?.(row) ? 'true' : undefined}>${column.cell(row)}</a>`
      : column.cell(row);
  return html`<table aria-label=${label} class=${shown === rows ? '' : 'sorted'}>
    <thead>
      <tr>${columns.map((column) => html`
        <${Heading} column=${column} kind=${kind(column)} order=${order} onOrder=${onOrder ?? setLocalOrder} />`)}
      </tr>
    </thead>
    <tbody onKeyDown=${onKeyDown}>
      ${shown.map((row) => html`<tr key=${keyOf(row)} class=${isOpen?.(row) ? 'open' : ''}>
        ${columns.map((column) => html`<td class=${kind(column)}>${cell(column, row)}</td>`)}
      </tr>`)}
    </tbody>
  </table>`;
}

/** @param {Column<any>} column */
function sortName({sort, title}) {
  return typeof sort === 'string' ? sort : title;
}

/**
 * The first click sorts numbers in descending order, and other values in ascending order.
 *
 * @param {{column: Column<any>, kind: string, order?: Order, onOrder: (order: Order) => void}} props
 */
function Heading({column, kind, order, onOrder}) {
  const by = sortName(column);
  const current = order?.by === by ? order : undefined;
  const isDescending = current ? !current.isDescending : Boolean(column.numeric);
  return html`<th scope="col" class=${kind} aria-sort=${current && (current.isDescending ? 'descending' : 'ascending')}>
    ${column.sort ? html`<button type="button" onClick=${() => onOrder({by, isDescending})}>${column.title}</button>` : column.title}
  </th>`;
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
    ${list.rows.length > 0 ? children : !list.next && (list.isIncomplete ? html`<p class="muted">${t('brokers.empty')}</p>` : empty)}
    ${list.leftOut && html`<p class="muted">${t('list.incomplete', {reason: list.leftOut})}</p>`}
    ${list.next && html`<p class="more">
      <button type="button" onClick=${list.more}>${t('list.more')}</button>
      <span class="muted if-sorted">${t('list.sorted')}</span>
      ${list.total !== undefined && html`<span class="muted">${t('list.of', {shown: list.rows.length, total: list.total})}</span>`}
      ${list.scanned !== undefined && html`<span class="muted">
        ${t('list.scanned', {count: list.scanned})}${list.backTo && `, ${t('list.back', {time: clock(list.backTo)})}`}
      </span>`}
    </p>`}
    ${list.error?.status !== 0 && html`<${Problem} error=${list.error} retry=${list.reload} />`}
  </div>`;
}

/**
 * Returns the column with each row's broker, or no column on a single server.
 *
 * @param {Array<{broker?: string}>} [rows]
 * @returns {Column<any>[]}
 */
export function brokerColumn(rows) {
  return rows?.some((it) => it.broker)
    ? [{title: t('broker'), spare: true, sort: (it) => it.broker, cell: (it) => html`<span class="state">${it.broker}</span>`}]
    : [];
}

/**
 * Formats a number, or a dash if unknown.
 *
 * @param {number | undefined | null} value
 */
export function figure(value) {
  return value === undefined || value === null ? html`<span class="muted">–</span>` : number(value);
}
