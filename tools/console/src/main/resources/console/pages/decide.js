// @ts-check
import {path, request, session} from '../app/api.js';
import {command} from '../app/commands.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {Change, Field} from '../parts/dialog.js';

/** @typedef {'commit' | 'rollback' | 'rearm' | 'withdraw'} Wish */

const OPERATOR = 'escrowmq.operator';

/** The format of an operator's name on a server without login. */
const NAME_AT_HOST = /^[^@\s]{1,60}@[^@\s]{1,60}$/;

/**
 * Fields for a manual decision's reason and, without login, its operator.
 *
 * @param {(fields: {reason: string, operator?: string}) => string} commandOf builds the equivalent command
 */
export function useReason(commandOf) {
  const [reason, setReason] = useState('');
  const [operator, setOperator] = useState(localStorage.getItem(OPERATOR) ?? '');
  const isAsked = session.get()?.asked;
  return {
    ready: reason.trim() !== '',
    command: commandOf({reason: reason || 'TEXT', operator: isAsked || !operator ? undefined : operator}),
    /** Returns the request's fields, and stores the name. */
    said: () => {
      if (!isAsked) {
        localStorage.setItem(OPERATOR, operator);
      }
      return {reason, operator: isAsked ? undefined : operator};
    },
    fields: html`<${Field} label=${t('decide.reason')} name="reason" value=${reason} onChange=${setReason} long required focus
      hint=${t('decide.reason.hint')} />
    ${!isAsked && html`<${Field} label=${t('decide.operator')} name="operator" value=${operator} onChange=${setOperator}
      placeholder="ann@desk-4" hint=${t('decide.operator.hint')} required
      problem=${operator !== '' && !NAME_AT_HOST.test(operator) && t('decide.operator.format')} />`}`,
  };
}

/**
 * The dialog for a manual decision: effect, reason and operator.
 *
 * @param {{wish: Wish, transaction: Transaction, messages: number, close: () => void}} props
 */
export function Decide({wish, transaction, messages, close}) {
  const {handle} = transaction;
  const isDecision = wish === 'commit' || wish === 'rollback';
  const why = useReason(({reason, operator}) => command(['tx', wish], [handle], {reason, as: operator}));

  const run = async () => {
    const answer = await request('POST', path('transactions', handle, isDecision ? 'decision' : wish), {
      body: {...why.said(), decision: isDecision ? wish : undefined},
    });
    return t(`decide.${wish}.${answer.outcome}`);
  };

  return html`<${Change}
    title=${t(`decide.${wish}.title`)}
    action=${t(`decide.${wish}`)}
    danger=${wish === 'rollback'}
    ready=${why.ready}
    command=${why.command}
    run=${run}
    close=${close}>
    <p>${t(`decide.${wish}.effect`, {count: messages, topic: transaction.topic})}</p>
    ${why.fields}
  <//>`;
}
