// @ts-check
import {path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {Change, Field} from '../parts/dialog.js';
import {useReason} from './decide.js';

/**
 * The states in which a step awaits a reply, with the replies an operator may give.
 *
 * @type {Record<string, string[]>}
 */
const ANSWERS = {COMPOSING: [], DOING: ['DONE'], SETTLING: ['DONE', 'REFUSED'], CONFIRMING: ['CONFIRMED'], UNDOING: ['UNDONE']};

/** @param {SagaStep} step */
export function isAsked({state}) {
  return state in ANSWERS;
}

/**
 * Returns the possible operator actions.
 *
 * @param {Saga} saga
 * @returns {SagaWish[]}
 */
export function wishesOf({steps}) {
  const asked = steps.filter(isAsked);
  if (asked.length === 0) {
    return [];
  }
  const lastWayBack = steps.find(({pivot}) => pivot)?.stage ?? Infinity;
  const mayTurnBack = ['COMPOSING', 'DOING'].includes(asked[0].state) && asked[0].stage <= lastWayBack;
  return [
    {wish: 'RETRY'},
    ...(mayTurnBack ? [{wish: 'TURN_BACK'}] : []),
    ...asked.flatMap(({name, state}) => ANSWERS[state].map((wish) => ({wish, step: name}))),
  ];
}

/**
 * The dialog for an operator action on a saga.
 *
 * @param {{wish: SagaWish, id: string, close: () => void}} props
 */
export function Steer({wish: {wish, step, answer: proposed}, id, close}) {
  const [typed, setTyped] = useState(proposed ?? '');
  const word = wish.toLowerCase().replace('_', '-');
  const verb = step ? 'answer' : word;
  const said = {step, outcome: step && word, answer: wish === 'DONE' ? typed || 'JSON' : undefined};
  const why = useReason(({reason, operator}) => command(['saga', verb], [id], {...said, reason, as: operator}));

  const run = async () => {
    const answer = await request('POST', path('sagas', id, verb), {body: {...why.said(), ...said}});
    return t(`steered.${answer.outcome}`);
  };

  return html`<${Change}
    title=${t(`steer.${wish}`, {step})}
    action=${t(`steer.${wish}`, {step})}
    danger=${wish !== 'RETRY' && wish !== 'WITHDRAW'}
    ready=${why.ready && (wish !== 'DONE' || typed.trim() !== '')}
    command=${why.command}
    run=${run}
    close=${close}>
    <p>${t(`steer.effect.${wish}`)}</p>
    ${wish === 'DONE' && html`<${Field} label=${t('saga.answer')} name="answer" value=${typed} onChange=${setTyped} long required
      hint=${t('steer.answer.hint')} />`}
    ${why.fields}
  <//>`;
}
