// @ts-check
import {address} from '../app/api.js';
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {route} from '../app/router.js';
import {useStore} from '../app/store.js';
import {useList} from '../app/use-api.js';
import {Filters, Nothing} from '../parts/filters.js';
import {RangePicker, useRange} from '../parts/range.js';
import {Listed, brokerColumn, table} from '../parts/table.js';
import {Timestamp} from '../parts/time.js';

const LOOK_EVERY_MS = 10_000;

/** The audit log. */
export function Audit() {
  const {query: {user, action, subject}} = useStore(route);
  const query = {user, action, subject, ...useRange('all').times};
  const list = /** @type {Listing<AuditEntry>} */ (
    useList('audit', 'entries', {query, every: LOOK_EVERY_MS}));
  return html`<h1>${t('page.audit')}</h1>
    <${Filters} names=${['user', 'action', 'subject']}>
      <${RangePicker} initial="all" />
      <a class="button" href=${address('GET', 'audit/export', {...query, bom: true})} download="audit.csv">${t('export')}</a>
    <//>
    <${Listed} list=${list} empty=${html`
        <${Nothing} names=${['user', 'action', 'subject']} title=${t('audit.none')}><p>${t('audit.none.more')}</p><//>`}>
      <div class="stacked">${table({
        label: t('page.audit'),
        rows: list.rows,
        keyOf: (it) => `${it.broker} ${it.at} ${it.action} ${it.subject}`,
        columns: [
          {title: t('audit.at'), cell: (it) => html`<${Timestamp} at=${it.at} />`},
          {title: t('audit.user'), cell: (it) => it.user},
          {title: t('audit.action'), cell: (it) => html`<code>${it.action}</code>`},
          {title: t('audit.subject'), wrap: true, cell: (it) => it.subject},
          ...brokerColumn(list.rows),
          {title: t('audit.change'), wrap: true, cell: changeOf},
          {title: t('reason'), wrap: true, cell: (it) => it.reason},
        ],
      })}</div>
    <//>`;
}

/** @param {AuditEntry} entry */
function changeOf({changes = []}) {
  return html`<ul class="changes">
    ${changes.map(({field, before, after}) => html`<li>
      <span class="muted">${field}</span> ${[before, after].filter((value) => value !== undefined).join(' → ')}
    </li>`)}
  </ul>`;
}
