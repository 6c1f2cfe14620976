// @ts-check
import {absolute} from '../app/format.js';
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {filter, href} from '../app/router.js';
import {BodyLine} from '../parts/body.js';
import {Filter, Filters, Nothing} from '../parts/filters.js';
import {Moment} from '../parts/moment.js';
import {Listed, brokerColumn, table} from '../parts/table.js';
import {Timestamp} from '../parts/time.js';
import {ScanStatus, identityOf, useScan} from './message-scan.js';

const DEFAULT_LIMIT = 50;

/** Query parameters that select messages: a key is looked up, the others scan the topic. */
const WANTED = ['key', 'text', 'where', 'queue', 'queueOf', 'offset', 'from', 'to'];

/**
 * Returns the query parameters that select messages, for links.
 *
 * @param {Record<string, string>} query
 */
export function wantedOf(query) {
  return Object.fromEntries(WANTED.filter((name) => query[name]).map((name) => [name, query[name]]));
}

/**
 * Whether the live tail is on. A time range or an offset ends it.
 *
 * @param {Record<string, string>} query
 */
export function isTailing({live, offset, from, to}) {
  return Boolean(live) && !offset && !from && !to;
}

/**
 * Filters messages by key, content, queue and time.
 *
 * @param {{children?: any}} props
 */
export function MessageFilters({children}) {
  return html`<${Filters} names=${[]}>
    ${children}
    <${Filter} name="key" label=${t('filter.key')} also=${{text: '', where: '', queue: '', queueOf: '', offset: ''}} />
    <${Filter} name="text" label=${t('filter.content')} also=${{key: '', offset: ''}} />
    <${Filter} name="where" label=${t('filter.where')} also=${{key: '', offset: ''}} />
    <${Filter} name="queue" type="number" label=${t('topic.queue')} also=${{key: '', queueOf: '', offset: ''}} />
    <span class="moments"><${Moment} name="from" /><${Moment} name="to" /></span>
  <//>`;
}

/**
 * Lists a topic's matching messages: newest first, or in queue order from an offset. The parameter
 * `queueOf` names the broker of the queue.
 *
 * @param {{topic: string, query: Record<string, string>, open?: string, limit?: number}} props
 *   `open` is the position of the selected message
 */
export function FoundMessages({topic, query, open, limit = DEFAULT_LIMIT}) {
  const {key, text, where, queue, offset, from, to} = query;
  const isLive = isTailing(query);
  const broker = queue && !key ? query.queueOf : undefined;
  const wanted = key ? {key, from, to} : {queue, offset, from, to, where, search: text};
  const scan = useScan({topic, limit, broker, ...wanted}, isLive);
  const next = scan.isRunning ? undefined : scan.page?.nextCursor;
  const isIncomplete = Boolean(scan.page?.missingBrokers?.length);
  const list = {isIncomplete, rows: scan.rows, error: scan.error, loading: false, next, more: scan.more, reload: scan.reload};
  return html`
    <${ScanStatus} scan=${scan} isLive=${isLive} />
    ${offset && html`<p class="muted">${t('message.since', {queue, offset})}${' '}
      <button type="button" class="link" onClick=${() => filter({offset: ''})}>${t('message.newest')}</button></p>`}
    <${Listed} list=${list} empty=${!scan.isRunning && !isLive && html`
        <${Nothing} names=${WANTED} say=${sayFilter} title=${t('message.none', {topic})}><p>${t('message.none.more')}</p><//>`}>
      ${table({
        label: t('page.messages'),
        rows: list.rows,
        keyOf: identityOf,
        link: (it) => href(['messages', it.topic, it.queue, it.offset], {topic, ...wantedOf(query), live: query.live, broker: it.broker}),
        isOpen: (it) => placeOf(it) === open && it.broker === query.broker,
        columns: [
          {title: t('message.keys'), wrap: true, sort: (it) => it.keys[0], cell: (it) => it.keys.join(' ') || it.uniqueId || placeOf(it)},
          {title: t('message.stored'), sort: (it) => it.storedAt, cell: (it) => html`<${Timestamp} at=${it.storedAt} />`},
          ...brokerColumn(list.rows),
          {title: t('message.place'), spare: true, numeric: true, cell: (it) => `${it.queue} · ${it.offset}`},
          {title: t('message.tag'), spare: true, wrap: true, sort: (it) => it.tags, cell: (it) => it.tags},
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
