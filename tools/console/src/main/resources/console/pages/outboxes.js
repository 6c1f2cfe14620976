// @ts-check
import {path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {duration, number} from '../app/format.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {href, route} from '../app/router.js';
import {may} from '../app/session.js';
import {useStore} from '../app/store.js';
import {useApi, useList} from '../app/use-api.js';
import {Change, Field} from '../parts/dialog.js';
import {Nothing} from '../parts/filters.js';
import {Mark} from '../parts/marks.js';
import {Problem} from '../parts/problem.js';
import {Split} from '../parts/split.js';
import {Listed, table} from '../parts/table.js';
import {Timestamp} from '../parts/time.js';

const REFRESH_MS = 5000;

/** @param {Outbox} outbox */
const nameOf = ({description, source}) => description || source;

/** The outbox tables of applications, those with problems first. */
export function Outboxes() {
  const {open} = useStore(route).query;
  const list = /** @type {Listing<Outbox>} */ (useList('outboxes', 'outboxes', {every: REFRESH_MS}));
  const opened = list.rows?.find((it) => it.source === open);
  const all = html`
    <h1>${t('page.outboxes')}</h1>
    <${Listed} list=${list} empty=${html`<${Nothing} names=${[]} title=${t('outbox.none')}><p>${t('outbox.none.more')}</p><//>`}>
      ${table({
        label: t('page.outboxes'),
        rows: list.rows?.slice().sort((a, b) => Math.sign(b.problems.length) - Math.sign(a.problems.length)),
        keyOf: (it) => it.source,
        link: (it) => href(['outboxes'], {open: it.source}),
        isOpen: (it) => it.source === open,
        columns: [
          {title: t('outbox.name'), cell: (it) => html`<${Mark} state=${it.problems.length > 0 ? 'ACT' : 'WELL'} />${nameOf(it)}`},
          {title: t('outbox.waiting'), sort: (it) => it.waitingRows, cell: (it) => number(it.waitingRows)},
          {title: t('outbox.oldest'), sort: (it) => it.oldestAgeMs, cell: (it) => (it.oldestAgeMs > 0 ? duration(it.oldestAgeMs, true) : '')},
          {title: t('outbox.rejected'), sort: (it) => it.rejectedRows, cell: (it) => number(it.rejectedRows)},
          {title: t('outbox.reported'), spare: true, sort: (it) => it.reportedAt, cell: (it) => html`<${Timestamp} at=${it.reportedAt} />`},
        ],
      })}
    <//>`;
  return html`<${Split} list=${all} back=${href(['outboxes'], {})}
    details=${opened && html`<${OutboxDetails} key=${open} outbox=${opened} reload=${list.reload} />`} />`;
}

/** @param {{outbox: Outbox, reload: () => void}} props */
function OutboxDetails({outbox, reload}) {
  const {source, holder, epoch, user, error, problems, reportedAt} = outbox;
  const [dismissing, setDismissing] = useState(false);
  const dismiss = async () => {
    await request('DELETE', path('outboxes', source));
    reload();
    return t('outbox.dismissed');
  };
  return html`
    <h2>${nameOf(outbox)}</h2>
    <p class="facts"><span><code>${source}</code></span><span>${t('outbox.reported')} <${Timestamp} at=${reportedAt} /></span></p>
    <p class="facts"><span>${t('outbox.relay', {holder, epoch})}</span>${user && html`<span>${t('outbox.user', {user})}</span>`}</p>
    ${problems.map((code) => html`<div class="callout">
      <p><strong>${t(`finding.${code}`, {subject: nameOf(outbox)})}</strong><br />${t(`outbox.remedy.${code}`)}</p>
    </div>`)}
    ${error && html`<p class="muted">${error}</p>`}
    ${outbox.rejectedRows > 0 && html`<${RejectedRows} outbox=${outbox} />`}
    ${problems.includes('OUTBOX_SILENT') && may('OPERATE')
      && html`<p><button type="button" onClick=${() => setDismissing(true)}>${t('outbox.dismiss')}…</button></p>`}
    ${dismissing && html`<${Change} title=${t('outbox.dismiss')} action=${t('outbox.dismiss')} run=${dismiss}
      close=${() => setDismissing(false)} command=${command(['outbox', 'dismiss'], [source], {})}>
      <p>${t('outbox.dismiss.effect')}</p>
    <//>`}`;
}

/** @param {{outbox: Outbox}} props */
function RejectedRows({outbox: {source, problems}}) {
  const {data, error} = /** @type {Answer<RejectedRowList>} */ (useApi(path('outboxes', source, 'rejected'), {every: REFRESH_MS}));
  const [selected, setSelected] = useState(/** @type {string[] | null} */ (null));
  const canResend = may('OPERATE') && !problems.includes('OUTBOX_SILENT');
  return html`
    <h3>${t('outbox.rows')}</h3>
    <${Problem} error=${error} />
    ${data && data.rows.length > 0 && html`
      ${canResend && html`<p><button type="button" onClick=${() => setSelected([])}>${t('outbox.resend.all')}…</button></p>`}
      ${data.rows.map((row) => html`<section key=${row.messageId}>
        <p class="facts">
          <span><strong>${row.keys.join(' ') || row.orderingKey}</strong> <code>${row.messageId}</code></span>
          <span>${row.topic}</span>
          <span><${Timestamp} at=${row.createdAt} /></span>
        </p>
        <p>
          ${row.reason}${' '}
          ${canResend && html`<button type="button" class="link" onClick=${() => setSelected([row.messageId])}>${t('outbox.resend')}…</button>`}
        </p>
      </section>`)}`}
    ${data && data.unlisted > 0 && html`<p class="muted">${t('outbox.unlisted', {rows: number(data.unlisted)})}</p>`}
    ${selected && html`<${ResendDialog} source=${source} messageIds=${selected} close=${() => setSelected(null)} />`}`;
}

/** @param {{source: string, messageIds: string[], close: () => void}} props no ids select all rows */
function ResendDialog({source, messageIds, close}) {
  const [reason, setReason] = useState('');
  const all = messageIds.length === 0;
  const resend = async () => {
    const {requested} = await request('POST', path('outboxes', source, 'resend'), {body: {...(all ? {all} : {messageIds}), reason: reason || undefined}});
    return t('outbox.resend.requested', {rows: number(requested)});
  };
  return html`<${Change} title=${all ? t('outbox.resend.all') : t('outbox.resend')} action=${t('outbox.resend')} run=${resend} close=${close}
    command=${command(['outbox', 'resend'], [source, ...messageIds], {all: all ? '' : undefined, reason: reason || undefined})}>
    <p>${t('outbox.resend.effect')}</p>
    <${Field} label=${t('outbox.resend.reason')} name="reason" value=${reason} onChange=${setReason} />
  <//>`;
}
