// @ts-check
import {address, path} from '../app/api.js';
import {bytes} from '../app/format.js';
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {href} from '../app/router.js';
import {useApi} from '../app/use-api.js';
import {Body} from '../parts/body.js';
import {Id} from '../parts/copy.js';
import {Problem} from '../parts/problem.js';
import {MessageHistory} from './message-history.js';

const LOOK_EVERY_MS = 5000;

/**
 * A message's history and content.
 *
 * @param {{topic: string, queue: string, offset: string, broker?: string}} props `broker` overrides the selected one
 */
export function MessageDetails({topic, queue, offset, broker}) {
  const place = path('messages', topic, queue, offset);
  const {data, error, reload} = /** @type {Answer<Message>} */ (useApi(place, {query: {broker}}));
  if (!data) {
    return html`<${Problem} error=${error} retry=${reload} />`;
  }
  return html`
    <h2>${data.keys.join(' ') || data.uniqueId || t('message')}</h2>
    <p class="facts">
      <a href=${href(['topics', topic])}>${topic}</a>
      ${broker && html`<span>${broker}</span>`}
      <span>${t('message.at', {queue, offset})}</span>
      ${data.tags && html`<span>${t('message.tag')} ${data.tags}</span>`}
      <span>${bytes(data.bodyBytes)}</span>
    </p>
    ${data.uniqueId && html`<dl class="ids"><dt>${t('message.id')}</dt><dd><${Id} value=${data.uniqueId} /></dd></dl>`}
    <${LifeLine} place=${place} broker=${broker} />
    ${data.preview && html`<h3>${t('message.body')}</h3><${Body} preview=${data.preview} />`}
    ${data.bodyBytes > 0 && html`<p>
      <a class="button" href=${address('GET', `${place}/body`, {broker})} download>${t('message.download')}</a></p>`}
    <h3>${t('message.properties')}</h3>
    <dl class="properties">
      <dt>${t('message.from')}</dt><dd>${data.bornHost}</dd>
      ${Object.entries(data.properties ?? {}).map(([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`)}
    </dl>`;
}

/**
 * A message's history, and its state in each group.
 *
 * @param {{place: string, broker?: string}} props
 */
function LifeLine({place, broker}) {
  const {data, error} = /** @type {Answer<Life>} */ (useApi(`${place}/life`, {query: {broker}, every: LOOK_EVERY_MS}));
  if (!data) {
    return error?.isMissingRoute ? null : html`<${Problem} error=${error} />`;
  }
  return html`<${MessageHistory} history=${data} />`;
}
