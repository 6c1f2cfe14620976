// @ts-check
import {address, path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {number} from '../app/format.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {href} from '../app/router.js';
import {may} from '../app/session.js';
import {useList} from '../app/use-api.js';
import {Change, Field} from './dialog.js';
import {Listed, table} from './table.js';
import {Timestamp} from './time.js';

const EVENTS = 'recovery-events';
const REFRESH_MS = 10_000;

/** The reasons for which a person can decide. The other messages only wait for these. */
const DECIDABLE = ['NO_TRANSACTION', 'SENDER_UNKNOWN'];

/**
 * The messages that a recovery event holds, with their export and the decisions on them.
 *
 * @param {{event: RecoveryEvent, reload: () => void}} props
 */
export function HeldMessages({event, reload}) {
  const {id} = event;
  const list = /** @type {Listing<HeldAfterRestore>} */ (useList(path(EVENTS, id, 'held'), 'messages', {every: REFRESH_MS}));
  const [action, setAction] = useState('');
  const reloadAll = () => {
    reload();
    list.reload();
  };
  return html`<h2 class="section">${t('recovery.held')} (${number(event.heldMessages)})</h2>
    <p class="buttons">
      <a class="button" href=${address('GET', path(EVENTS, id, 'held', 'export'), {bom: true})} download="held-${id}.csv">${t('export')}</a>
      ${may('OPERATE') && DECIDABLE.some((it) => event.held[it])
        && ['release', 'discard'].map((it) => html`<button type="button" onClick=${() => setAction(it)}>${t(`recovery.${it}`)}…</button>`)}
    </p>
    <${Listed} list=${list}>
      <div class="stacked">${table({
        label: t('recovery.held'),
        rows: list.rows,
        keyOf: (it) => `${it.group} ${it.messageId}`,
        columns: [
          {title: t('message'), cell: (it) => html`<a href=${href(['messages', it.storedIn, it.queue, it.offset], {topic: it.storedIn, broker: it.broker})}>${it.messageId}</a>`},
          {title: t('recovery.group'), cell: (it) => it.group},
          {title: t('recovery.keys'), wrap: true, cell: (it) => it.keys},
          {title: t('audit.at'), cell: (it) => html`<${Timestamp} at=${it.storedAt} />`},
          {title: t('reason'), wrap: true, cell: (it) => t(`recovery.reason.${it.reason}`)},
        ],
      })}</div>
    <//>
    ${action && html`<${DecisionDialog} event=${event} action=${action} reload=${reloadAll} close=${() => setAction('')} />`}`;
}

/**
 * Decides on the messages of one reason. The server refuses the decision if their count is not the
 * one on the screen.
 *
 * @param {{event: RecoveryEvent, action: string, reload: () => void, close: () => void}} props
 */
function DecisionDialog({event, action, reload, close}) {
  const reasons = DECIDABLE.filter((it) => event.held[it]);
  const [only, setOnly] = useState(reasons[0]);
  const [reason, setReason] = useState('');
  const count = event.held[only] ?? 0;
  const run = async () => {
    await request('POST', path(EVENTS, event.id, action), {body: {reason, only, expected: count}});
    reload();
    return t(`recovery.decided.${action.toUpperCase()}`, {count});
  };
  return html`<${Change} title=${t(`recovery.${action}`)} action=${t(`recovery.${action}`)} danger ready=${count > 0} run=${run} close=${close} refused=${reload}
    command=${command(['recovery', action], [event.id], {only: only.toLowerCase().replace('_', '-'), reason: reason || undefined})}>
    <p>${t('recovery.decide.count', {count})} ${t(`recovery.${action}.effect`)}</p>
    <${Field} label=${t('recovery.decide.only')} name="only" value=${only} onChange=${setOnly}
      options=${[...new Set([only, ...reasons])].map((it) => [it, t(`recovery.reason.${it}`)])} />
    <${Field} label=${t('reason')} name="reason" value=${reason} onChange=${setReason} required focus />
  <//>`;
}
