// @ts-check
import {path} from '../app/api.js';
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {useApi} from '../app/use-api.js';
import {Body} from '../parts/body.js';
import {Id} from '../parts/copy.js';
import {Problem} from '../parts/problem.js';
import {DeadLetterActions} from './dead-letter-changes.js';

/** The dead-letter topic prefix. A dead letter is the original plus the server's properties. */
const LETTERS_OF = '%DLQ%';

/** The property with the dead-letter reason. */
const REASON = 'EMQ_DEATH_REASON';

/** @param {{group: string, broker?: string, queue: string, offset: string, done: () => void}} props */
export function DeadLetterDetails({group, broker, queue, offset, done}) {
  const {data, error, reload} = /** @type {Answer<Message>} */ (
    useApi(path('messages', LETTERS_OF + group, queue, offset), {query: {broker}}));
  if (!data) {
    return html`<${Problem} error=${error} retry=${reload} />`;
  }
  const reason = data.properties?.[REASON];
  const exception = [data.properties?.EMQ_EXCEPTION_CLASS, data.properties?.EMQ_EXCEPTION_MESSAGE ?? data.properties?.EMQ_STREAM_CAUSE].filter(Boolean).join(': ');
  const messages = [{broker: broker ?? data.broker, queue: Number(queue), offset: Number(offset)}];
  return html`
    <h2>${data.keys.join(' ') || data.uniqueId}</h2>
    ${data.uniqueId && html`<dl class="ids"><dt>${t('message.id')}</dt><dd><${Id} value=${data.uniqueId} /></dd></dl>`}
    <p>${t(reason ? `death.${reason}` : 'death.unknown')}.</p>
    ${exception && html`<dl class="properties"><dt>${t('letter.exception')}</dt><dd>${exception}</dd></dl>`}
    <div class="buttons"><${DeadLetterActions} group=${group} selection=${{messages}} done=${done} /></div>
    ${data.preview && html`<h3>${t('message.body')}</h3><${Body} preview=${data.preview} />`}
    <h3>${t('message.properties')}</h3>
    <dl class="properties">
      ${Object.entries(data.properties ?? {}).map(([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`)}
    </dl>`;
}
