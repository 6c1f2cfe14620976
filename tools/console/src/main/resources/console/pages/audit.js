// @ts-check
import {address} from '../app/api.js';
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {route} from '../app/router.js';
import {useStore} from '../app/store.js';
import {useList} from '../app/use-api.js';
import {Filters, Nothing} from '../parts/filters.js';
import {Listed, table} from '../parts/table.js';
import {Ago} from '../parts/time.js';

const LOOK_EVERY_MS = 10_000;

/** The audit log. */
export function Audit() {
  const {query: {user, action, subject}} = useStore(route);
  const list = /** @type {Listing<AuditEntry>} */ (
    useList('audit', 'entries', {query: {user, action, subject}, every: LOOK_EVERY_MS}));
  return html`<h1>${t('page.audit')}</h1>
    <${Filters} names=${['user', 'action', 'subject']}>
      <a class="button" href=${address('GET', 'audit/export', {user, action, subject})} download="audit.csv">${t('export')}</a>
    <//>
    <${Listed} list=${list} empty=${html`
        <${Nothing} names=${['user', 'action', 'subject']} title=${t('audit.none')}><p>${t('audit.none.more')}</p><//>`}>
      <div class="stacked">${table({
        label: t('page.audit'),
        rows: list.rows,
        keyOf: (it) => `${it.at} ${it.action} ${it.subject}`,
        columns: [
          {title: t('audit.at'), cell: (it) => html`<${Ago} at=${it.at} />`},
          {title: t('audit.user'), cell: (it) => it.user},
          {title: t('audit.action'), cell: (it) => html`<code>${it.action}</code>`},
          {title: t('audit.subject'), wrap: true, cell: (it) => it.subject},
          {title: t('audit.change'), wrap: true, cell: changeOf},
          {title: t('reason'), wrap: true, cell: (it) => it.reason},
        ],
      })}</div>
    <//>`;
}

/** @param {AuditEntry} entry */
function changeOf({before, after}) {
  const was = /** @type {Record<string, any>} */ (before ?? {});
  const is = /** @type {Record<string, any>} */ (after ?? {});
  const names = [...new Set([...Object.keys(was), ...Object.keys(is)])]
    .filter((name) => JSON.stringify(was[name]) !== JSON.stringify(is[name]));
  return html`<ul class="changes">
    ${names.map((name) => html`<li>
      <span class="muted">${name}</span> ${[was[name], is[name]].filter((value) => value !== undefined).map(text).join(' → ')}
    </li>`)}
  </ul>`;
}

/** @param {any} value */
function text(value) {
  return Array.isArray(value) && value.every((it) => typeof it === 'string')
    ? value.join(', ')
    : typeof value === 'string' ? value : JSON.stringify(value);
}
