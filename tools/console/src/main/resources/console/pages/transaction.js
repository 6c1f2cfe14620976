// @ts-check
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {href} from '../app/router.js';
import {may} from '../app/session.js';
import {path, session} from '../app/api.js';
import {useApi} from '../app/use-api.js';
import {Id} from '../parts/copy.js';
import {State} from '../parts/marks.js';
import {Problem} from '../parts/problem.js';
import {Short} from '../parts/short.js';
import {TimeLine} from '../parts/time-line.js';
import {Timestamp, Lasting} from '../parts/time.js';
import {Decide} from './decide.js';
import {HeldMessages} from './held-messages.js';
import {isJoint} from './joint.js';

const LOOK_EVERY_MS = 3000;

/**
 * A transaction's timeline.
 *
 * @param {{handle: string}} props
 */
export function TransactionDetails({handle}) {
  const {data, error, reload} = /** @type {Answer<TransactionAnswer>} */ (
    useApi(path('transactions', handle), {every: LOOK_EVERY_MS}));
  const [wish, setWish] = useState(/** @type {import('./decide.js').Wish | null} */ (null));
  if (!data) {
    return html`<${Problem} error=${error} retry=${reload} />`;
  }
  const {transaction: it, messages, proposal, blockedBy, blocking} = data;
  const broker = data.broker ?? it.broker;
  const close = () => {
    setWish(null);
    reload();
  };
  return html`
    <h2><${Short} value=${keysOf(messages) || it.key || it.handle} /></h2>
    <p class="facts">
      <span><${State} state=${it.state} />${' '}${it.state === 'PARKED' && html`<${Lasting} since=${parkedAt(data)} />`}</span>
      ${broker && html`<span>${broker}</span>`}
      <span>${t('tx.of')} <a href=${href(['transactions'], {group: it.producerGroup})}>${it.producerGroup}</a></span>
      <span>${t('tx.to')} ${messages && isJoint(it.topic) ? topicsOf(messages) : html`<${Target} transaction=${it} broker=${broker} />`}</span>
    </p>
    <dl class="ids">
      <dt>${t('tx.handle')}</dt><dd><${Id} value=${it.handle} /></dd>
      ${it.key && html`<dt>${t('tx.key')}</dt><dd><${Id} value=${it.key} /></dd>`}
    </dl>
    ${blockedBy && html`<p class="callout">
      ${t('tx.blocked')}${' '}<a href=${href(['transactions', blockedBy.handle])}><${Short} value=${blockedBy.key} /></a>
    </p>`}
    ${blocking && html`<p class="callout">${t('tx.blocking', {count: blocking.waiting})}</p>`}
    ${proposal && html`<${ProposalNote} proposal=${proposal} choose=${setWish} />`}
    ${it.open && may('SETTLE') && html`<p class="buttons">
      ${it.state === 'PARKED' && html`<button type="button" onClick=${() => setWish('rearm')}>${t('decide.rearm')}</button>`}
      ${proposal?.decision !== 'COMMIT' && html`<button type="button" onClick=${() => setWish('commit')}>${t('decide.commit')}…</button>`}
      ${proposal?.decision !== 'ROLLBACK' && html`<button type="button" onClick=${() => setWish('rollback')}>${t('decide.rollback')}…</button>`}
    </p>`}
    <${TimeLine} start=${it.heldAt} steps=${stepsOf(data)} />
    ${messages && html`<${HeldMessages} messages=${messages} />`}
    ${!data.eventsComplete && html`<p class="muted">${t('tx.events.newest')}</p>`}
    ${wish && html`<${Decide} wish=${wish} transaction=${it} messages=${messages?.length ?? 1} close=${close} />`}`;
}

/** @param {{proposal: Proposal, choose: (wish: import('./decide.js').Wish) => void}} props */
function ProposalNote({proposal, choose}) {
  const same = proposal.decision === 'COMMIT' ? 'commit' : 'rollback';
  const isOwn = proposal.operator === session.get()?.user;
  return html`<div class="callout">
    <p>
      <strong>${t(`proposal.${proposal.decision}`, {operator: proposal.operator})}</strong> “${proposal.reason}”.
      ${' '}${t('proposal.second')} <${Timestamp} at=${proposal.until} />.
    </p>
    ${may('SETTLE') && html`<p class="buttons">
      ${!isOwn && html`<button type="button" class="primary" onClick=${() => choose(same)}>${t('decide.approve')}…</button>`}
      <button type="button" onClick=${() => choose('withdraw')}>${t('decide.withdraw')}…</button>
    </p>`}
  </div>`;
}

/** @param {HeldMessage[]} [messages] */
function keysOf(messages = []) {
  return [...new Set(messages.flatMap(({keys}) => keys ?? []))].slice(0, 3).join(' ');
}

/** @param {Array<{topic: string}>} messages */
function topicsOf(messages) {
  return [...new Set(messages.map(({topic}) => topic))].join(', ');
}

/**
 * Links to a single message's topic, and to the message once it is visible.
 *
 * @param {{transaction: Transaction, broker?: string}} props
 */
function Target({transaction: {topic, queue, offset}, broker}) {
  if (isJoint(topic)) {
    return t('tx.several');
  }
  return html`<a href=${href(['topics', topic])}>${topic}</a>
    ${offset !== undefined && html` (<a href=${href(['messages', topic, queue ?? 0, offset], {topic, broker})}>${t('tx.message')}</a>)`}`;
}

/** @param {TransactionAnswer} answer */
function parkedAt({events}) {
  return events.find(({event}) => event === 'PARKED')?.at;
}

/** @typedef {import('../parts/time-line.js').Step} Step */

/**
 * Returns the recorded events and the next check-back.
 *
 * @param {TransactionAnswer} answer
 * @returns {Step[]}
 */
function stepsOf({transaction: it, messages, events}) {
  /** @type {Array<Step | undefined>} */
  const steps = [
    it.heldAt
      ? {at: it.heldAt, mark: 'HELD', title: t('step.held'), text: senderOf(it), list: isJoint(it.topic) ? messages?.map(messageText) : undefined}
      : undefined,
    it.open?.lastAskedAt
      ? {
          at: it.open.lastAskedAt,
          mark: 'ASKED',
          title: t('step.asked', {count: it.attempts ?? 0}),
          text: t('step.asked.last', {client: it.open.lastAsked ?? ''}),
        }
      : undefined,
    ...events.map(stepOf),
    it.decided && !events.some(({event}) => event === 'DECIDED')
      ? {at: it.decided.at, mark: it.state, title: t(`state.${it.state}`), text: whoOf(it.decided), quote: it.decided.reason}
      : undefined,
    it.open?.nextCheckAt
      ? {at: it.open.nextCheckAt, mark: 'NEXT', title: t('step.next'), text: ''}
      : undefined,
  ];
  return steps.filter((step) => step !== undefined).sort((a, b) => Date.parse(a.at) - Date.parse(b.at));
}

/** @param {Transaction} it */
function senderOf(it) {
  return it.open?.sender ? t('step.held.by', {client: it.open.sender}) : '';
}

/** @param {{topic: string, queue: number, deliverAt?: string}} message */
function messageText({topic, queue, deliverAt}) {
  return t(deliverAt ? 'step.message.delayed' : 'step.message', {topic, queue});
}

/**
 * @param {TransactionEvent} event
 * @returns {Step}
 */
function stepOf(event) {
  /** @type {Record<string, import('../parts/marks.js').MarkState>} */
  const marks = {PARKED: 'PARKED', CONFLICT: 'CONFLICT', REARMED: 'HELD', PROPOSED: 'LOOK', CONFIRMED: 'LOOK'};
  const isDecided = event.event === 'DECIDED';
  const decided = event.decision === 'COMMIT' ? 'COMMITTED' : 'ROLLED_BACK';
  return {
    at: event.at,
    mark: isDecided ? decided : (marks[event.event] ?? 'ASKED'),
    title: isDecided ? t(`state.${decided}`) : t(`event.${event.event}`),
    text: event.event === 'PARKED' ? t(`parked.${event.reason}`) : whoOf(event),
    quote: event.event === 'PARKED' ? '' : event.reason,
    detail: event.event === 'CONFLICT'
      ? t('step.conflict', {recorded: t(`decision.${event.recorded}`), requested: t(`decision.${event.requested}`)})
      : '',
  };
}

/** @param {{by: string, identity: string}} of */
function whoOf({by, identity}) {
  return identity ? `${t(`by.${by}`)}, ${identity}` : t(`by.${by}`);
}

