// @ts-check
import {path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {usePreview} from '../app/use-api.js';
import {Change, Check, Field} from '../parts/dialog.js';
import {Problem} from '../parts/problem.js';

/**
 * @typedef {{
 *   applied: boolean, count: number, to?: string, groups?: string[], resentBefore?: number,
 *   complete?: boolean, nextCursor?: string}} Result
 */

/** @typedef {{messages?: Array<{queue: number, offset: number}>, all?: {topic?: string, search?: string, to: string}}} Which */

/**
 * @param {string} group
 * @param {Which} which
 * @param {boolean} again
 * @param {string} reason
 */
function resendCommand(group, {messages = [], all}, again, reason) {
  const letters = messages.map(({queue, offset}) => `${queue}-${offset}`);
  const chosen = all && {all: '', topic: all.topic || undefined, search: all.search || undefined, to: all.to};
  return command(['dead-letter', 'resend'], [group, ...letters], {
    ...chosen,
    again: again ? '' : undefined,
    reason: reason || undefined,
  });
}

/**
 * Resends dead letters, after a preview of count and recipients.
 *
 * @param {{group: string, which: Which, close: () => void}} props `which` has `messages` or the filter `all`
 */
export function Resend({group, which, close}) {
  const [again, setAgain] = useState(false);
  const [reason, setReason] = useState('');
  const resends = path('dead-letters', group, 'resends');
  const wish = {...which, again};
  const preview = /** @type {Foreseen<Result>} */ (
    usePreview('POST', resends, {body: wish}));
  const {data} = preview;

  const run = async () => {
    let sent = 0;
    /** @type {Result} */
    let done = {applied: false, count: 0};
    // A long list takes several requests; only the first is checked against the preview.
    do {
      done = await request('POST', resends, {
        body: {...wish, reason: reason || undefined, cursor: done.nextCursor, expected: sent === 0 ? data?.count : undefined},
      });
      sent += done.count;
    } while (done.nextCursor);
    return t('resend.done', {count: sent});
  };

  return html`<${Change} title=${t('resend.title', {group})} action=${t('letter.resend')}
      ready=${(data?.count ?? 0) > 0} command=${resendCommand(group, which, again, reason)} run=${run}
      refused=${preview.again} close=${close}>
    <${Problem} error=${preview.error} />
    ${data && html`<p class="effect">
      <strong>${t('resend.effect', {count: data.count})}</strong>
      ${' '}${data.to && t(`resend.to.${data.to}`, {group})}
      ${(data.groups?.length ?? 0) > 0 && html` ${t('resend.groups', {groups: data.groups?.join(', ')})}`}
    </p>`}
    ${(again || (data?.resentBefore ?? 0) > 0) && html`<${Check} name="again" checked=${again} onChange=${setAgain}
      label=${again ? t('resend.again') : t('resend.before', {count: data?.resentBefore})} />`}
    <${Field} label=${t('reason')} name="reason" value=${reason} onChange=${setReason} focus />
  <//>`;
}
