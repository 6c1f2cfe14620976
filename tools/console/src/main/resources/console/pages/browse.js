// @ts-check
import {absolute} from '../app/format.js';
import {t} from '../app/i18n.js';
import {html, useEffect, useRef} from '../app/preact.js';
import {filter, href, route} from '../app/router.js';
import {useStore} from '../app/store.js';
import {useList} from '../app/use-api.js';
import {BodyLine} from '../parts/body.js';
import {Filter, Filters, Nothing} from '../parts/filters.js';
import {Listed, table} from '../parts/table.js';
import {Ago} from '../parts/time.js';

const MINUTE_MS = 60_000;
const USUAL_LIMIT = 50;

/** What the address says of the messages that are wanted; a key names them, the others look through the topic. */
const WANTED = ['key', 'text', 'queue', 'offset', 'from', 'to'];

/**
 * What of the address is about messages, to go on with them elsewhere.
 *
 * @param {Record<string, string>} query
 */
export function wantedOf(query) {
  return Object.fromEntries(WANTED.filter((name) => query[name]).map((name) => [name, query[name]]));
}

/**
 * Which messages of a topic: by key, content, queue and time.
 *
 * @param {{children?: any}} props
 */
export function MessageFilters({children}) {
  return html`<${Filters} names=${[]}>
    ${children}
    <${Filter} name="key" label=${t('filter.key')} also=${{text: '', queue: '', offset: ''}} />
    <${Filter} name="text" label=${t('filter.content')} also=${{key: '', offset: ''}} />
    <${Filter} name="queue" type="number" label=${t('topic.queue')} also=${{key: '', offset: ''}} />
    <span class="moments"><${Moment} name="from" /><${Moment} name="to" /></span>
  <//>`;
}

/**
 * A time, here in the zone of whoever looks and in the address in that of everybody.
 *
 * @param {{name: 'from' | 'to'}} props
 */
function Moment({name}) {
  const {query} = useStore(route);
  const input = useRef(/** @type {HTMLInputElement | null} */ (null));
  const wanted = localOf(query[name]);
  useEffect(() => {
    // Only then: half a time that somebody is writing would be gone.
    if (input.current && input.current.value !== wanted) {
      input.current.value = wanted;
    }
  }, [wanted]);
  const changed = (/** @type {any} */ {target: {value}}) => {
    const at = new Date(value);
    // While somebody writes a year, it is one of the first centuries.
    if (value === '' || at.getTime() > 0) {
      filter({offset: '', [name]: value && at.toISOString()});
    }
  };
  return html`<label class="moment">${t(`filter.${name}`)}
    <input ref=${input} name=${name} type="datetime-local" onChange=${changed} />
  </label>`;
}

/** @param {string | undefined} at */
function localOf(at) {
  const time = new Date(at ?? '');
  return Number.isNaN(time.getTime())
    ? ''
    : new Date(time.getTime() - time.getTimezoneOffset() * MINUTE_MS).toISOString().slice(0, 'yyyy-mm-ddThh:mm'.length);
}

/**
 * The messages that the address wants of a topic, the newest first; from an offset on in the order of the queue.
 *
 * @param {{topic: string, query: Record<string, string>, open?: string, limit?: number}} props
 *   `open` is the place of the one beside the list
 */
export function FoundMessages({topic, query, open, limit = USUAL_LIMIT}) {
  const {key, text, queue, offset, from, to} = query;
  const wanted = key ? {key, from, to} : {queue, offset, from, to, search: text};
  const list = /** @type {Listing<Message>} */ (useList('messages', 'messages', {query: {topic, limit, ...wanted}}));
  return html`
    ${offset && html`<p class="muted">${t('message.since', {queue, offset})}${' '}
      <button type="button" class="link" onClick=${() => filter({offset: ''})}>${t('message.newest')}</button></p>`}
    <${Listed} list=${list} empty=${html`
        <${Nothing} names=${WANTED} say=${sayFilter} title=${t('message.none', {topic})}><p>${t('message.none.more')}</p><//>`}>
      ${table({
        label: t('page.messages'),
        rows: list.rows,
        keyOf: placeOf,
        link: (it) => href(['messages', it.topic, it.queue, it.offset], {topic, ...wantedOf(query)}),
        isOpen: (it) => placeOf(it) === open,
        columns: [
          {title: t('message.keys'), wrap: true, cell: (it) => it.keys.join(' ') || it.uniqueId || placeOf(it)},
          {title: t('message.stored'), cell: (it) => html`<${Ago} at=${it.storedAt} />`},
          {title: t('message.place'), spare: true, numeric: true, cell: (it) => `${it.queue} · ${it.offset}`},
          {title: t('message.tag'), spare: true, wrap: true, cell: (it) => it.tags},
          {title: t('message.body'), spare: true, clip: true, cell: (it) => html`<${BodyLine} preview=${it.preview} />`},
        ],
      })}
    <//>`;
}

/**
 * @param {string} name
 * @param {string} value
 */
function sayFilter(name, value) {
  return name === 'from' || name === 'to' ? `${t(`filter.${name}`)} ${absolute(value)}` : t('filter.quoted', {text: value});
}

/** @param {Message} it */
function placeOf({topic, queue, offset}) {
  return `${topic}/${queue}/${offset}`;
}
