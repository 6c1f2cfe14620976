// @ts-check
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {href} from '../app/router.js';
import {behindFor} from '../parts/lag.js';
import {figure, table} from '../parts/table.js';

/** The prefix of a group's retry topics. */
export const RETRIES_OF = '%RETRY%';

/**
 * Returns a queue's number, with its broker if there are several.
 *
 * @param {{queue: number, broker?: string}} it
 */
export function queueName(it) {
  return it.broker ? `${it.broker}/${it.queue}` : String(it.queue);
}

/**
 * A group's progress in each queue, after the messages that block ordered consumption.
 *
 * @param {{group: GroupAnswer, onSkip?: (queue: GroupQueue) => void}} props
 */
export function GroupQueues({group, onSkip}) {
  if (group.queues.length === 0) {
    return null;
  }
  const label = (/** @type {GroupQueue} */ it) =>
    `${it.topic === RETRIES_OF + group.name ? t('group.retries') : it.topic} · ${queueName(it)}`;
  const count = (/** @type {string} */ title, /** @type {(it: GroupQueue) => number} */ valueOf) =>
    ({title, numeric: true, sort: valueOf, cell: (/** @type {GroupQueue} */ it) => figure(valueOf(it))});
  return html`${group.queues.map((it) => it.blockedBy && html`<div class="callout">
      <p>
        <strong>${t('group.blocked', {queue: label(it), offset: String(it.blockedBy.offset)})}</strong>
        ${' '}${it.blockedBy.failures > 0 && t('group.blocked.failures', {count: it.blockedBy.failures})}
        ${' '}${messageLink(it, it.blockedBy.offset, t('group.blocked.view'))}
      </p>
      ${onSkip && html`<button type="button" onClick=${() => onSkip(it)}>${t('group.blocked.skip')}…</button>`}
    </div>`)}
    <h3>${t('group.queues')}</h3>
    ${table({
      label: t('group.queues'),
      rows: group.queues,
      keyOf: label,
      columns: [
        {title: t('topic.queue'), wrap: true, sort: label, cell: (it) => html`${messageLink(it, it.committed, label(it))}
          ${it.owner && html`<br /><small class="muted" title=${it.owner}>${t('group.owner', {owner: ownerName(group, it.owner)})}</small>`}`},
        count(t('group.at'), (it) => it.committed),
        {...count(t('group.end'), (it) => it.maxOffset), spare: true},
        count(t('group.behind'), (it) => it.lag),
        count(t('group.flight'), (it) => it.inFlight),
        {title: t('group.age'), numeric: true, sort: (it) => it.lagMs, cell: (it) => behindFor(it.lagMs)},
      ],
    })}`;
}

/**
 * Returns a client id without its generated suffix, and with the client's address if the client is a member.
 *
 * @param {GroupAnswer} group
 * @param {string} clientId
 */
function ownerName(group, clientId) {
  const name = clientId.replace(/[-#@][0-9a-f]{12,}$/i, '');
  const address = group.consumers?.find((it) => it.clientId === clientId)?.address;
  return address ? `${name} (${address})` : name;
}

/**
 * @param {{topic: string, queue: number, broker?: string}} it
 * @param {number} offset
 * @param {string} text
 */
export function messageLink(it, offset, text) {
  return html`<a href=${href(['messages'], {topic: it.topic, queue: it.queue, queueOf: it.broker, offset})}>${text}</a>`;
}
