// @ts-check
import {bytes} from '../app/format.js';
import {number, t} from '../app/i18n.js';
import {sizeText} from '../app/input.js';
import {html, useState} from '../app/preact.js';
import {route} from '../app/router.js';
import {may} from '../app/session.js';
import {useStore} from '../app/store.js';
import {useList} from '../app/use-api.js';
import {Filters, Nothing} from '../parts/filters.js';
import {Empty} from '../parts/problem.js';
import {Listed, table} from '../parts/table.js';
import {DeleteQuota, EditQuota, KINDS, UNLIMITED, entityOf} from './quota-changes.js';

const REFRESH_MS = 5000;

/**
 * @param {string} kind such as `bytes-in`
 * @param {number | undefined} value
 */
function amount(kind, value) {
  if (value === undefined) {
    return '–';
  }
  if (value === UNLIMITED) {
    return t('quota.unlimited');
  }
  return kind.startsWith('bytes') ? bytes(value) : number(value);
}

/**
 * Formats a limit in bytes as it was entered, if it was entered with a unit.
 *
 * @param {string} kind
 * @param {number | undefined} value
 */
function limit(kind, value) {
  return value && value % 1024 === 0 && kind.startsWith('bytes') ? sizeText(value) : amount(kind, value);
}

/** The limits of the recently active users and topics, and their use. */
function Usage() {
  const {query} = useStore(route);
  const list = /** @type {Listing<QuotaUsage>} */ (
    useList('quotas/usage', 'usage', {query: {search: query.search}, every: REFRESH_MS}));
  return html`
    <h2 class="below-table">${t('quota.usage')}</h2>
    <${Filters} names=${['search']} />
    <${Listed} list=${list} empty=${html`<${Nothing} names=${['search']} title=${t('quota.usage.none')} />`}>
      ${table({
        label: t('quota.usage'),
        rows: list.rows,
        keyOf: (it) => [it.broker, it.type, it.name, it.quota].join(' '),
        columns: [
          {title: t('quota.entity'), wrap: true, cell: (it) => (it.broker ? `${entityOf(it)} (${it.broker})` : entityOf(it))},
          {title: t('quota.kind'), sort: (it) => it.quota, cell: (it) => t(`quota.kind.${it.quota}`)},
          {title: t('quota.limit'), numeric: true, sort: (it) => it.limit, cell: (it) => limit(it.quota, it.limit)},
          {title: t('quota.current'), numeric: true, sort: (it) => it.current, cell: (it) => amount(it.quota, it.current)},
          {title: t('quota.delayed'), numeric: true, spare: true, sort: (it) => it.delayed, cell: (it) => number(it.delayed)},
          {title: t('quota.refused'), numeric: true, sort: (it) => it.refused, cell: (it) => number(it.refused)},
        ],
      })}
    <//>`;
}

/** The quotas of users and topics. */
export function Quotas() {
  const list = /** @type {Listing<Quota>} */ (useList('quotas', 'quotas'));
  const [dialog, setDialog] = useState(/** @type {{view: any, quota?: Quota} | null} */ (null));
  const close = () => {
    setDialog(null);
    list.reload();
  };
  /** @param {Quota} quota */
  const actions = (quota) => may('ADMIN') && html`
    <button type="button" onClick=${() => setDialog({view: EditQuota, quota})}>${t('quota.change')}…</button>${' '}
    <button type="button" onClick=${() => setDialog({view: DeleteQuota, quota})}>${t('quota.delete')}…</button>`;
  return html`
    <div class="heading">
      <h1>${t('page.quotas')}</h1>
      ${may('ADMIN') && html`<button type="button" onClick=${() => setDialog({view: EditQuota})}>${t('quota.add')}…</button>`}
    </div>
    <${Listed} list=${list} empty=${html`<${Empty} title=${t('quota.none')}><p>${t('quota.none.more')}</p><//>`}>
      ${table({
        label: t('page.quotas'),
        rows: list.rows,
        keyOf: (it) => `${it.type} ${it.name}`,
        columns: [
          {title: t('quota.entity'), wrap: true, cell: (it) => (it.exists ? entityOf(it) : t('quota.missing', {name: entityOf(it)}))},
          ...KINDS.map(({field, kind}) => ({
            title: t(`quota.kind.${kind}`), numeric: true, cell: (/** @type {Quota} */ it) => limit(kind, it.limits[field]),
          })),
          {title: t('quota.actions'), control: true, numeric: true, cell: actions},
        ],
      })}
    <//>
    ${Boolean(list.rows?.length) && html`<${Usage} />`}
    ${dialog && html`<${dialog.view} quota=${dialog.quota} existing=${list.rows} reload=${list.reload} close=${close} />`}`;
}
