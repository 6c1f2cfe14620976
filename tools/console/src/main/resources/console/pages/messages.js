// @ts-check
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {filter, href, route} from '../app/router.js';
import {may} from '../app/session.js';
import {useStore} from '../app/store.js';
import {useApi} from '../app/use-api.js';
import {Filter} from '../parts/filters.js';
import {Empty} from '../parts/problem.js';
import {Split} from '../parts/split.js';
import {FoundMessages, MessageFilters, isTailing} from './browse.js';
import {MessageDetails} from './message.js';
import {SendMessage} from './send-message.js';

const MAX_TOPICS = 20;

/** The message browser. */
export function Messages() {
  const {path, query} = useStore(route);
  const [isSending, setSending] = useState(false);
  const [sends, setSends] = useState(0);
  const closeSend = () => {
    setSending(false);
    setSends(sends + 1);
  };
  const [topic, queue, offset] = path;
  const wanted = query.topic ?? topic ?? '';
  const isLive = isTailing(query);
  const toggleLive = () => filter({live: isLive ? '' : 'true', offset: '', from: '', to: ''});
  const content = html`
    <div class="heading">
      <h1>${t('page.messages')}</h1>
      ${wanted && html`<button type="button" class=${isLive ? 'primary' : undefined} aria-pressed=${isLive}
        onClick=${toggleLive}>${t('message.live')}</button>`}
      ${may('OPERATE') && wanted && html`<button type="button" onClick=${() => setSending(true)}>${t('send')}…</button>`}
    </div>
    <${MessageFilters}><${TopicChoice} /><//>
    ${wanted
      ? html`<${FoundMessages} key=${`${wanted}/${sends}`} topic=${wanted} query=${query} open=${path.join('/')} />`
      : html`<${Empty} title=${t('message.choose')}><p>${t('message.choose.more')}</p><//>`}
    ${isSending && html`<${SendMessage} topic=${wanted} close=${closeSend} />`}`;
  return html`<${Split} list=${content} back=${href(['messages'], {topic: wanted, ...query})}
    details=${offset && html`<${MessageDetails} key=${[query.broker, ...path].join('/')}
      topic=${topic} queue=${queue} offset=${offset} broker=${query.broker} />`} />`;
}

/** Suggests only topics that match the input, because there may be thousands. */
function TopicChoice() {
  const [text, setText] = useState('');
  const {data} = /** @type {Answer<{topics: Topic[]}>} */ (useApi('topics', {query: {limit: MAX_TOPICS, search: text.trim()}}));
  return html`
    <${Filter} name="topic" label=${t('filter.topic')} also=${{queue: '', queueOf: '', offset: ''}} list="topics" onInput=${setText} />
    <datalist id="topics">${(data?.topics ?? []).map(({name}) => html`<option value=${name} />`)}</datalist>`;
}
