// @ts-check
import {path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {absolute} from '../app/format.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {useList} from '../app/use-api.js';
import {Change, Field} from '../parts/dialog.js';
import {behindFor} from '../parts/lag.js';
import {Listed, figure, table} from '../parts/table.js';
import {ChangeDialog} from './dead-letter-changes.js';
import {messageLink, queueName} from './group-queues.js';

const LOOK_EVERY_MS = 3000;
const PAGE_SIZE = 10;

/** @typedef {'retry' | 'resend' | 'skip'} KeyAction */

/**
 * The ordering keys whose messages wait, with the ways to let them continue.
 *
 * @param {{name: string, counts: WaitingKeyCounts, mayChange: boolean, changed: () => void}} props
 */
export function WaitingKeys({name, counts, mayChange, changed}) {
  const list = /** @type {Listing<WaitingKey>} */ (
    useList(path('groups', name, 'waiting-keys'), 'keys', {query: {limit: PAGE_SIZE}, every: LOOK_EVERY_MS}));
  const [open, setOpen] = useState(/** @type {{action: KeyAction, key: WaitingKey} | null} */ (null));
  const close = () => {
    setOpen(null);
    list.reload();
    changed();
  };
  const buttons = (/** @type {WaitingKey} */ key) => actionsOf(key).map((action) => html`<div>
    <button type="button" class="link" onClick=${() => setOpen({action, key})}>${t(`group.keys.${action}`)}…</button>
  </div>`);
  return html`<h3>${t('group.keys')}</h3>
    <p>${t('group.keys.counts', {...counts})}</p>
    <${Listed} list=${list} empty=${null}>${table({
      label: t('group.keys'),
      rows: list.rows ?? [],
      keyOf: (it) => `${it.topic} ${queueName(it)} ${it.offset}`,
      columns: [
        {title: t('group.keys.key'), wrap: true, cell: (it) => html`${messageLink(it, it.offset, it.key ?? `#${it.offset}`)}<br />
          <small class="muted">${it.topic} · ${queueName(it)}</small>`},
        {title: t('group.why'), wrap: true, cell: cause},
        {title: t('group.keys.waiting'), numeric: true, cell: (it) => figure(it.waiting)},
        {title: t('group.age'), numeric: true, cell: (it) => behindFor(it.ageMs)},
        ...(mayChange ? [{title: t('group.keys.actions'), cell: buttons}] : []),
      ],
    })}<//>
    ${open && (open.action === 'resend' && open.key.letter
      ? html`<${ChangeDialog} group=${name} action="resend" selection=${{messages: [{...open.key.letter, broker: open.key.broker}]}}
          done=${changed} close=${close} />`
      : html`<${ChangeKey} name=${name} action=${open.action} waiting=${open.key} close=${close} />`)}`;
}

/** @param {WaitingKey} it */
function cause(it) {
  const exception = [it.exceptionClass, it.exceptionMessage].filter(Boolean).join(': ');
  return html`${it.blocked && html`<span class="why why-blocked">${t('cause.BLOCKED')}</span> `}
    <span title=${it.retryAt && absolute(it.retryAt)}>${t(`group.keys.cause.${it.cause}`)}</span>
    ${it.failures > 0 && html` <span class="muted">${t('group.blocked.failures', {count: it.failures})}</span>`}
    ${exception && html`<br /><small><code>${exception}</code></small>`}`;
}

/**
 * @param {WaitingKey} it
 * @returns {KeyAction[]}
 */
function actionsOf(it) {
  if (it.cause === 'RESIZE') {
    return [];
  }
  if (it.retryAt) {
    return ['retry', 'skip'];
  }
  return it.cause === 'DEAD' && it.letter ? ['resend', 'skip'] : ['skip'];
}

/** @param {{name: string, action: KeyAction, waiting: WaitingKey, close: () => void}} props */
function ChangeKey({name, action, waiting, close}) {
  const [reason, setReason] = useState('');
  const {topic, queue, offset, broker} = waiting;
  const options = {broker, queue: String(queue), offset: String(offset), reason: reason || undefined};
  const isDead = ['DEAD', 'RESENT'].includes(waiting.cause);
  const run = async () => {
    const route = path('groups', name, action === 'retry' ? 'retries' : 'skips');
    await request('POST', route, {query: {broker}, body: {topic, queue, offset, reason: options.reason}});
    return t(`group.keys.${action}.done`);
  };
  return html`<${Change} title=${`${t(`group.keys.${action}`)}: ${waiting.key ?? `#${offset}`}`} action=${t(`group.keys.${action}`)}
      danger=${action === 'skip'} command=${command(['group', action], [name, topic], options)} run=${run} close=${close}>
    <p>${t(isDead ? 'group.keys.skip.dead' : `group.keys.${action}.effect`)}</p>
    <${Field} label=${t('reason')} name="reason" value=${reason} onChange=${setReason} focus />
  <//>`;
}
