// @ts-check
import {address, path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {number} from '../app/format.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {href, route} from '../app/router.js';
import {may} from '../app/session.js';
import {useStore} from '../app/store.js';
import {useApi, useList} from '../app/use-api.js';
import {Change, Field} from '../parts/dialog.js';
import {Nothing} from '../parts/filters.js';
import {HeldMessages} from '../parts/held-messages.js';
import {Mark} from '../parts/marks.js';
import {Problem} from '../parts/problem.js';
import {Listed, table} from '../parts/table.js';
import {Timestamp} from '../parts/time.js';

const EVENTS = 'recovery-events';
const REFRESH_MS = 10_000;
const MARKS = {NEEDS_ATTENTION: 'ACT', DETECTED: 'LOOK', REPAIRED: 'WELL', CLOSED: 'ROLLED_BACK'};

/** @param {RecoveryEvent} event */
const titleOf = ({kind, subject}) => t(`recovery.title.${kind}`, {subject});

/** @param {RecoveryEvent} event */
const stateOf = ({state}) => html`<span class="state"><${Mark} state=${MARKS[state]} />${t(`recovery.state.${state}`)}</span>`;

/** @param {RecoveryEvent} event */
const lossOf = ({loss, unresolvedMessages, heldMessages}) => {
  const count = Math.max(unresolvedMessages, heldMessages);
  return t(`recovery.loss.${loss === 'UNKNOWN' && unresolvedMessages > 0 ? 'PARTLY_KNOWN' : loss}`, {count: loss === 'UNKNOWN' ? unresolvedMessages : count});
};

/** @param {RecoveryEvent} event */
const adviceOf = ({kind, subject, held, heldMessages}) => {
  if (kind === 'SENDER_REWOUND' && subject === 'escrow_intake') return t('recovery.advice.HOME_INTAKE');
  return t(`recovery.advice.${heldMessages === 0 ? kind : held.SENDER_UNKNOWN ? 'SENDER_UNKNOWN' : 'NO_TRANSACTION'}`);
};

/** @param {string} [at] */
const timeOf = (at) => (at ? html`<${Timestamp} at=${at} />` : t('recovery.unknown'));

/** Stores that went back in time, and refused copies. */
export function Recovery() {
  const [id] = useStore(route).path;
  return id ? html`<${EventPage} key=${id} id=${id} />` : html`<${EventList} />`;
}

function EventList() {
  const list = /** @type {Listing<RecoveryEvent>} */ (useList(EVENTS, 'items', {query: {all: true, limit: undefined}, every: REFRESH_MS}));
  return html`<h1>${t('page.recovery')}</h1>
    <${Listed} list=${list} empty=${html`<${Nothing} names=${[]} title=${t('recovery.none')}><p>${t('recovery.none.more')}</p><//>`}>
      ${table({
        label: t('page.recovery'),
        rows: list.rows,
        keyOf: (it) => it.id,
        link: (it) => href(['recovery', it.id], {}),
        columns: [
          {title: t('recovery.event'), wrap: true, cell: titleOf},
          {title: t('recovery.state'), cell: stateOf},
          {title: t('recovery.noticed'), spare: true, sort: (it) => it.noticedAt, cell: (it) => timeOf(it.noticedAt)},
          {title: t('recovery.loss'), spare: true, sort: (it) => it.unresolvedMessages, cell: lossOf},
          {title: t('recovery.held'), spare: true, sort: (it) => it.heldMessages, cell: (it) => number(it.heldMessages)},
        ],
      })}
    <//>`;
}

/** @param {{id: string}} props */
function EventPage({id}) {
  const {data: event, error, reload} = /** @type {Answer<RecoveryEvent>} */ (useApi(path(EVENTS, id), {every: REFRESH_MS}));
  const [closing, setClosing] = useState(false);
  if (!event) {
    return html`<${Problem} error=${error} retry=${reload} />`;
  }
  const {closed, unrepaired} = event;
  const repairs = Object.entries(event.repaired);
  return html`<h1>${titleOf(event)}</h1>
    <p class="facts">
      ${stateOf(event)}<span>${lossOf(event)}</span><span>${t('recovery.period')} ${timeOf(event.from)} – ${timeOf(event.to)}</span><span><code>${event.id}</code></span>
    </p>
    ${closed
      ? html`<p>${timeOf(closed.at)} <strong>${closed.user}</strong> “${closed.reason}”</p>`
      : html`<div class="callout">
        <p>${adviceOf(event)}</p>
        ${may('OPERATE') && event.heldMessages === 0 && html`<button type="button" onClick=${() => setClosing(true)}>${t('recovery.close')}…</button>`}
      </div>`}
    ${event.replaying && html`<p>${t('recovery.replaying')}</p>`}
    ${event.uncheckedMessages > 0 && html`<p>${t('recovery.unchecked', {count: event.uncheckedMessages})}</p>`}
    ${Object.entries(event.decided).map(([action, count]) => html`<p>${t(`recovery.decided.${action}`, {count})}</p>`)}
    ${event.heldMessages > 0 && html`<${HeldMessages} event=${event} reload=${reload} />`}
    ${repairs.length > 0 && html`<h2 class="section">${t('recovery.repaired')}</h2>
      <p class="facts">${repairs.map(([repair, count]) => html`<span>${t(`recovery.repair.${repair}`, {count})}</span>`)}</p>`}
    ${unrepaired.length > 0 && html`<h2 class="section">${t('recovery.unrepaired')} (${number(event.unrepairedPeriods)})</h2>
      <div class="stacked">${table({
        label: t('recovery.unrepaired'),
        rows: unrepaired,
        keyOf: (it) => String(unrepaired.indexOf(it)),
        columns: [
          {title: t('audit.subject'), wrap: true, cell: (it) => it.subject},
          {title: t('recovery.period'), cell: (it) => html`${timeOf(it.from)} – ${timeOf(it.to)}`},
          {title: t('reason'), wrap: true, cell: (it) => it.reason},
        ],
      })}</div>`}
    ${event.unresolvedMessages > 0 && html`<${UnresolvedMessages} id=${id} count=${event.unresolvedMessages} />`}
    ${closing && html`<${CloseDialog} id=${id} reload=${reload} close=${() => setClosing(false)} />`}`;
}

/** @param {{id: string, count: number}} props */
function UnresolvedMessages({id, count}) {
  const list = /** @type {Listing<UnresolvedMessage>} */ (useList(path(EVENTS, id, 'messages'), 'messages', {every: REFRESH_MS}));
  return html`<h2 class="section">${t('recovery.messages')} (${number(count)})</h2>
    <p><a class="button" href=${address('GET', path(EVENTS, id, 'export'), {bom: true})} download="recovery-${id}.csv">${t('export')}</a></p>
    <${Listed} list=${list}>
      <div class="stacked">${table({
        label: t('recovery.messages'),
        rows: list.rows,
        keyOf: (it) => it.messageId,
        columns: [
          {title: t('message'), cell: (it) => (it.offset === undefined
            ? it.messageId
            : html`<a href=${href(['messages', it.topic, it.queue ?? 0, it.offset], {topic: it.topic, broker: it.broker})}>${it.messageId}</a>`)},
          {title: t('recovery.topic'), cell: (it) => it.topic},
          {title: t('recovery.keys'), wrap: true, cell: (it) => it.keys},
          {title: t('audit.at'), cell: (it) => timeOf(it.storedAt)},
          {title: t('reason'), wrap: true, cell: (it) => t(`recovery.reason.${it.reason}`)},
        ],
      })}</div>
    <//>`;
}

/** @param {{id: string, reload: () => void, close: () => void}} props */
function CloseDialog({id, reload, close}) {
  const [reason, setReason] = useState('');
  const run = async () => {
    await request('POST', path(EVENTS, id, 'close'), {body: {reason}});
    reload();
    return t('recovery.closed');
  };
  return html`<${Change} title=${t('recovery.close')} action=${t('recovery.close')} run=${run} close=${close}
    command=${command(['recovery', 'close'], [id], {reason})}>
    <p>${t('recovery.close.effect')}</p>
    <${Field} label=${t('reason')} name="reason" value=${reason} onChange=${setReason} required focus />
  <//>`;
}
