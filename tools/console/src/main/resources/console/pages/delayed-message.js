// @ts-check
import {path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {may} from '../app/session.js';
import {useApi, usePreview} from '../app/use-api.js';
import {Body} from '../parts/body.js';
import {Id} from '../parts/copy.js';
import {Change, Field} from '../parts/dialog.js';
import {Problem} from '../parts/problem.js';
import {Timestamp} from '../parts/time.js';

/** @typedef {'deliver' | 'cancel'} Action */

/** @param {{id: string, done: () => void}} props `done` is called after a delivery or a cancellation */
export function DelayedDetails({id, done}) {
  const {data, error, reload} = /** @type {Answer<{message: DelayedMessage, properties: Record<string, string>, preview: Preview}>} */ (
    useApi(path('delayed', id)));
  const [action, setAction] = useState(/** @type {Action | null} */ (null));
  if (!data) {
    return html`<${Problem} error=${error} retry=${reload} />`;
  }
  const {message} = data;
  return html`
    <h2>${message.keys.join(' ') || message.uniqueId}</h2>
    <dl class="ids">
      <dt>${t('message.id')}</dt><dd><${Id} value=${message.uniqueId} /></dd>
      <dt>${t('tx.topic')}</dt><dd>${message.topic}</dd>
      <dt>${t('delayed.due')}</dt><dd><${Timestamp} at=${message.dueAt} /></dd>
    </dl>
    ${may('OPERATE') && !/^(%RETRY%|EMQ_SAGA$)/.test(message.topic) && html`<p class="buttons">
      <button type="button" onClick=${() => setAction('deliver')}>${t('delayed.deliver')}…</button>
      <button type="button" class="danger" onClick=${() => setAction('cancel')}>${t('delayed.cancel')}…</button>
    </p>`}
    <h3>${t('message.body')}</h3>
    <${Body} preview=${data.preview} />
    <h3>${t('message.properties')}</h3>
    <dl class="properties">
      ${Object.entries(data.properties).map(([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`)}
    </dl>
    ${action && html`<${ActionDialog} action=${action} message=${message} done=${done} close=${() => setAction(null)} />`}`;
}

/** @param {{action: Action, message: DelayedMessage, done: () => void, close: () => void}} props */
function ActionDialog({action, message: {id, topic}, done, close}) {
  const [reason, setReason] = useState('');
  const [method, resource] = action === 'cancel' ? ['DELETE', path('delayed', id)] : ['POST', path('delayed', id, 'deliver')];
  const preview = usePreview(method, resource);
  const run = async () => {
    await request(method, resource, {query: {reason}});
    done();
    return t(`delayed.${action}.done`);
  };
  return html`<${Change} title=${t(`delayed.${action}.title`)} action=${t(`delayed.${action}`)} danger=${action === 'cancel'}
      ready=${Boolean(preview.data)} command=${command(['delayed', action], [id], {reason: reason || undefined})} run=${run} close=${close}>
    <${Problem} error=${preview.error} />
    ${preview.data && html`<p class="effect">${t(`delayed.${action}.effect`, {topic})}</p>`}
    <${Field} label=${t('reason')} name="reason" value=${reason} onChange=${setReason} focus />
  <//>`;
}
