// @ts-check
import {path} from '../app/api.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {href} from '../app/router.js';
import {may} from '../app/session.js';
import {useApi} from '../app/use-api.js';
import {Code} from '../parts/code.js';
import {Id} from '../parts/copy.js';
import {Mark} from '../parts/marks.js';
import {Problem} from '../parts/problem.js';
import {Short} from '../parts/short.js';
import {TimeLine} from '../parts/time-line.js';
import {Timestamp} from '../parts/time.js';
import {Steer, wishesOf} from './steer.js';

const LOOK_EVERY_MS = 2000;

/** @typedef {Record<string, import('../parts/marks.js').MarkState>} Marks */

/** @type {Marks} */
export const STATUS_MARKS = {
  PARKED: 'ACT', FAILING: 'LOOK', TURNING_BACK: 'HELD', RUNNING: 'HELD', COMPLETE: 'COMMITTED', UNDONE: 'ROLLED_BACK',
};

/** @type {Marks} */
export const STEP_MARKS = {
  WAITING: 'ASKED', LEFT_OUT: 'ASKED', DONE: 'COMMITTED', CONFIRMED: 'COMMITTED', REFUSED: 'ROLLED_BACK', UNDONE: 'ROLLED_BACK',
};

/** @type {Marks} */
const NOTE_MARKS = {
  STARTED: 'HELD', DONE: 'COMMITTED', CONFIRMED: 'COMMITTED', COMPLETE: 'COMMITTED', REFUSED: 'ROLLED_BACK', STEP_UNDONE: 'ROLLED_BACK',
  UNDONE: 'ROLLED_BACK', FAILED: 'LOOK', EXPIRED: 'LOOK', PROPOSED: 'LOOK', PARKED: 'ACT', CONFLICT: 'CONFLICT',
  PENDING: 'HELD', CANCELLED: 'ROLLED_BACK',
};

/**
 * A saga's commands, replies and timeline.
 *
 * @param {{id: string}} props
 */
export function SagaDetails({id}) {
  const {data, error, reload} = /** @type {Answer<SagaAnswer>} */ (useApi(path('sagas', id), {every: LOOK_EVERY_MS}));
  const [wish, setWish] = useState(/** @type {SagaWish | null} */ (null));
  if (!data) {
    return html`<${Problem} error=${error} retry=${reload} />`;
  }
  const {saga, notes, proposal, unserved = []} = data;
  const wishes = wishesOf(saga).filter((it) => may(it.wish === 'RETRY' ? 'OPERATE' : 'SETTLE'));
  const close = () => {
    setWish(null);
    reload();
  };
  return html`
    <h2><${Short} value=${saga.key} /></h2>
    <p class="facts">
      <span><${Mark} state=${STATUS_MARKS[saga.status]} />${t(`saga.status.${saga.status}`)}</span>
      <a href=${href(['sagas'], {saga: saga.saga})}>${saga.saga}</a>
      ${saga.cause && html`<span>${saga.cause}</span>`}
    </p>
    <dl class="ids"><dt>${t('saga.id')}</dt><dd><${Id} value=${saga.id} /></dd></dl>
    ${unserved.map((step) => html`<p class="callout">${t('saga.unserved', {step})}</p>`)}
    ${proposal && html`<${Proposed} proposal=${proposal} choose=${setWish} />`}
    ${wishes.length > 0 && html`<p class="buttons">
      ${wishes.map((it) => html`<button type="button" onClick=${() => setWish(it)}>${t(`steer.${it.wish}`, {step: it.step})}…</button>`)}
    </p>`}
    <ol class="steps">${saga.steps.map((step) => html`<${Step} key=${step.name} step=${step} />`)}</ol>
    <${TimeLine} start=${saga.startedAt} steps=${notes.map(lineOf)} />
    ${wish && html`<${Steer} wish=${wish} id=${id} close=${close} />`}`;
}

/** @param {{proposal: SagaProposal, choose: (wish: SagaWish) => void}} props */
function Proposed({proposal, choose}) {
  const what = t(`steer.${proposal.wish}`, {step: proposal.step});
  return html`<div class="callout">
    <p>
      <strong>${t('saga.proposal', {operator: proposal.operator, what})}</strong> “${proposal.reason}”.
      ${' '}${t('proposal.second')} <${Timestamp} at=${proposal.until} />.
    </p>
    ${may('SETTLE') && html`<p class="buttons">
      <button type="button" onClick=${() => choose(proposal)}>${what}…</button>
      <button type="button" onClick=${() => choose({wish: 'WITHDRAW'})}>${t('steer.WITHDRAW')}…</button>
    </p>`}
  </div>`;
}

/** @param {{step: SagaStep}} props */
function Step({step: {name, pivot, state, failures, command, answer, hidden, pending}}) {
  return html`<li><details>
    <summary>
      <${Mark} state=${failures > 0 && !pending ? 'LOOK' : (STEP_MARKS[state] ?? 'HELD')} /><strong>${name}</strong>
      ${' '}${t(`saga.step.${state}`)}
      <span class="muted">${pivot && ` · ${t('saga.pivot')}`}${pending && ` · ${t('saga.pending')}`}${failures > 0 && ` · ${t('saga.failures', {count: failures})}`}</span>
    </summary>
    ${!command && html`<p class="muted">${t(hidden ? 'saga.hidden' : 'saga.command.none')}</p>`}
    ${command && html`<figure class="body"><${Code} text=${command} /><figcaption class="muted">${t('saga.command')}</figcaption></figure>`}
    ${answer && html`<figure class="body"><${Code} text=${answer} /><figcaption class="muted">${t('saga.answer')}</figcaption></figure>`}
  </details></li>`;
}

/**
 * @param {SagaNote} note
 * @returns {import('../parts/time-line.js').Step}
 */
export function lineOf({at, event, step, text}) {
  const isSent = event === 'SENT';
  return {
    at,
    mark: NOTE_MARKS[event] ?? 'ASKED',
    title: isSent ? t(`saga.sent.${text}`) : t(`saga.event.${event}`),
    text: step,
    quote: isSent ? '' : text,
  };
}
