// @ts-check
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {href, route} from '../app/router.js';
import {useStore} from '../app/store.js';
import {useList} from '../app/use-api.js';
import {Filters, Nothing} from '../parts/filters.js';
import {Short} from '../parts/short.js';
import {Split} from '../parts/split.js';
import {Listed, brokerColumn, table} from '../parts/table.js';
import {Timestamp} from '../parts/time.js';
import {DelayedDetails} from './delayed-message.js';

const LOOK_EVERY_MS = 10_000;

/** Delayed messages and their due times. */
export function Delayed() {
  const {path: [id], query} = useStore(route);
  const list = /** @type {Listing<DelayedMessage>} */ (
    useList('delayed', 'messages', {query: {topic: query.topic, key: query.key}, every: LOOK_EVERY_MS}));
  const back = href(['delayed'], query);
  const done = () => {
    list.reload();
    location.hash = back;
  };
  const messages = html`<h1>${t('page.delayed')}</h1>
    ${list.total !== undefined && html`<p class="lead">${t('delayed.total', {count: list.total})}</p>`}
    <${Filters} names=${['topic', 'key']} />
    <${Listed} list=${list} empty=${html`
        <${Nothing} names=${['topic', 'key']} title=${t('delayed.none')}><p>${t('delayed.none.more')}</p><//>`}>
      ${table({
        label: t('page.delayed'),
        rows: list.rows,
        keyOf: (it) => it.id,
        link: (it) => href(['delayed', it.id], query),
        isOpen: (it) => it.id === id,
        columns: [
          {title: t('message.keys'), sort: (it) => it.keys[0], cell: (it) => html`<${Short} value=${it.keys.join(' ') || it.uniqueId} />`},
          {title: t('delayed.due'), sort: (it) => it.dueAt, cell: (it) => html`<${Timestamp} at=${it.dueAt} />`},
          {title: t('tx.topic'), wrap: true, sort: (it) => it.topic, cell: (it) => html`<a href=${href(['topics', it.topic])}>${it.topic}</a>`},
          ...brokerColumn(list.rows),
          {title: t('delayed.held'), spare: true, sort: (it) => it.heldAt, cell: (it) => html`<${Timestamp} at=${it.heldAt} />`},
        ],
      })}
    <//>`;
  return html`<${Split} list=${messages} back=${back} details=${id && html`<${DelayedDetails} key=${id} id=${id} done=${done} />`} />`;
}
