// @ts-check
import {path} from '../app/api.js';
import {bytes} from '../app/format.js';
import {number, t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {filter, href, route} from '../app/router.js';
import {may} from '../app/session.js';
import {useStore} from '../app/store.js';
import {useApi, useList} from '../app/use-api.js';
import {Filters, Nothing} from '../parts/filters.js';
import {HistoryCharts} from '../parts/history.js';
import {Why, behindFor} from '../parts/lag.js';
import {Empty, Problem} from '../parts/problem.js';
import {Split} from '../parts/split.js';
import {Listed, figure, table} from '../parts/table.js';
import {FoundMessages, MessageFilters} from './browse.js';
import {queueName} from './group-queues.js';
import {SendMessage} from './send-message.js';
import {ChangeTopic, CreateTopic, DeleteTopic} from './topic-changes.js';
import {ChangeRetention, retentionText} from './topic-retention.js';

const LOOK_EVERY_MS = 5000;

/** Few at first, because more details follow below. */
const SHOWN_MESSAGES = 10;

/** Topics, their message counts and consumer groups. */
export function Topics() {
  const {path: [name], query} = useStore(route);
  const [isNew, setNew] = useState(false);
  const listQuery = {search: query.search, system: query.system, sort: query.sort, order: query.order};
  const list = /** @type {Listing<Topic>} */ (
    useList('topics', 'topics', {query: listQuery, every: LOOK_EVERY_MS}));
  const content = html`
    <div class="heading">
      <h1>${t('page.topics')}</h1>
      ${may('OPERATE') && html`<button type="button" onClick=${() => setNew(true)}>${t('topic.create')}…</button>`}
    </div>
    <${Filters} names=${['search']}>
      <label class="moment">
        <input type="checkbox" name="system" checked=${query.system === 'true'}
          onChange=${(/** @type {any} */ event) => filter({system: event.target.checked ? 'true' : ''})} />
        ${t('topic.system')}
      </label>
    <//>
    <${Listed} list=${list} empty=${html`
        <${Nothing} names=${['search']} title=${t('topic.none')}>
          <p>${t('topic.none.more')}</p>
          <pre>${FIRST_MESSAGE}</pre>
        <//>`}>
      ${table({
        label: t('page.topics'),
        rows: list.rows,
        keyOf: (it) => it.name,
        link: (it) => href(['topics', it.name], {...listQuery, range: query.range, start: query.start, end: query.end}),
        isOpen: (it) => it.name === name,
        order: {by: query.sort ?? 'name', isDescending: query.order === 'desc'},
        onOrder: ({by, isDescending}) => filter({sort: by, order: isDescending ? 'desc' : 'asc'}),
        columns: [
          {title: t('topic.name'), wrap: true, sort: 'name', cell: (it) => it.name},
          {title: t('topic.messages'), numeric: true, sort: 'messages', cell: (it) => figure(it.messages)},
          {title: t('topic.size'), numeric: true, sort: 'size', cell: ({usage}) => usage?.sizeBytes === undefined ? figure(null) : bytes(usage.sizeBytes)},
          {title: t('topic.in'), spare: true, numeric: true, sort: 'in', cell: (it) => figure(it.usage?.inPerSecond)},
          {title: t('topic.out'), spare: true, numeric: true, sort: 'out', cell: (it) => figure(it.usage?.outPerSecond)},
          {title: t('topic.groups'), spare: true, clip: true, cell: (it) => it.consumerGroups?.join(', ') || figure(null)},
          {title: t('topic.queues'), spare: true, numeric: true, cell: (it) => figure(it.readQueues)},
          {title: t('retention'), spare: true, cell: (it) => retentionText(it.retention)},
        ],
      })}
    <//>
    ${isNew && html`<${CreateTopic} close=${() => {
      setNew(false);
      list.reload();
    }} />`}`;
  return html`<${Split} list=${content} back=${href(['topics'], listQuery)}
    details=${name && html`<${TopicDetails} key=${name} name=${name} query=${query} changed=${list.reload} />`} />`;
}

const FIRST_MESSAGE = `DefaultMQProducer producer = new DefaultMQProducer("my-service");
producer.setNamesrvAddr("127.0.0.1:9876");
producer.start();
producer.send(new Message("orders", "hello".getBytes()));`;

/** @param {{name: string, query: Record<string, string>, changed: () => void}} props */
function TopicDetails({name, query, changed}) {
  const {data, error, reload} = /** @type {Answer<TopicAnswer>} */ (useApi(path('topics', name), {every: LOOK_EVERY_MS}));
  const [dialog, setDialog] = useState('');
  const [changes, setChanges] = useState(0);
  if (!data) {
    return html`<${Problem} error=${error} retry=${reload} />`;
  }
  const {topic, queues} = data;
  const close = () => {
    setDialog('');
    setChanges(changes + 1);
    reload();
    changed();
  };
  return html`
    <h2>${name}</h2>
    <p class="facts">
      <span>${t('topic.browse', {count: data.messages})}</span>
      <${Rates} topic=${data} />
      ${!topic.writable && html`<span>${t('topic.not.writable')}</span>`}
      ${!topic.readable && html`<span>${t('topic.not.readable')}</span>`}
      ${topic.ordered && html`<span>${t('topic.ordered')}</span>`}
      ${topic.retention && html`<span>${t('retention.fact', {retention: retentionText(topic.retention)})}</span>`}
      ${data.sizeBytes !== undefined && html`<span>${bytes(data.sizeBytes)}</span>`}
    </p>
    ${topic.retention?.ignored.map((attribute) => html`<p class="muted">${t('retention.ignored', {attribute})}</p>`)}
    ${may('OPERATE') && html`<p class="buttons">
      <button type="button" onClick=${() => setDialog('send')}>${t('send')}…</button>
      <button type="button" onClick=${() => setDialog('change')}>${t('topic.change')}…</button>
      ${topic.retention && html`<button type="button" onClick=${() => setDialog('retention')}>${t('retention')}…</button>`}
      <button type="button" onClick=${() => setDialog('delete')}>${t('topic.delete')}…</button>
    </p>`}
    <h3>${t('topic.groups')}</h3>
    <${Readers} readers=${data.readers ?? []} />
    <${HistoryCharts} topic=${name} />
    <h3>${t('page.messages')}</h3>
    <${MessageFilters} />
    <${FoundMessages} key=${changes} topic=${name} query=${query} limit=${SHOWN_MESSAGES} />
    <h3>${t('topic.queues')}</h3>
    ${table({
      label: t('topic.queues'),
      rows: queues,
      keyOf: queueName,
      link: (it) => href(['messages'], {topic: name, queue: it.queue, queueOf: it.broker}),
      columns: [
        {title: t('topic.queue'), sort: (it) => it.queue, cell: queueName},
        {title: t('topic.first'), numeric: true, sort: (it) => it.minOffset, cell: (it) => figure(it.minOffset)},
        {title: t('topic.next'), numeric: true, sort: (it) => it.maxOffset, cell: (it) => figure(it.maxOffset)},
        {title: t('topic.messages'), numeric: true, sort: (it) => it.messages, cell: (it) => figure(it.messages)},
      ],
    })}
    ${dialog === 'send' && html`<${SendMessage} topic=${name} close=${close} />`}
    ${dialog === 'change' && html`<${ChangeTopic} topic=${topic} close=${close} />`}
    ${dialog === 'retention' && html`<${ChangeRetention} name=${name} retention=${topic.retention} close=${close} />`}
    ${dialog === 'delete' && html`<${DeleteTopic} name=${name} close=${close} />`}`;
}

/**
 * Message rates over the last minute, if the server reports them.
 *
 * @param {{topic: TopicAnswer}} props
 */
function Rates({topic: {inPerSecond, readers = []}}) {
  if (inPerSecond === undefined) {
    return null;
  }
  const outPerSecond = readers.reduce((sum, reader) => sum + (reader.outPerSecond ?? 0), 0);
  return html`<span>${t('topic.rate', {in: number(inPerSecond), out: number(outPerSecond)})}</span>`;
}

/** @param {{readers: TopicReader[]}} props */
function Readers({readers}) {
  return readers.length === 0
    ? html`<${Empty} title=${t('topic.groups.none')}><p>${t('topic.groups.none.more')}</p><//>`
    : table({
        label: t('topic.groups'),
        rows: readers,
        keyOf: (it) => it.group,
        link: (it) => href(['groups', it.group]),
        columns: [
          {title: t('group.name'), wrap: true, sort: (it) => it.group, cell: (it) => it.group},
          {title: t('group.behind'), numeric: true, sort: (it) => it.lag, cell: (it) => figure(it.lag)},
          {title: t('group.oldest'), spare: true, numeric: true, sort: (it) => it.lagMs, cell: (it) => behindFor(it.lagMs)},
          {title: t('group.why'), sort: (it) => it.cause, cell: (it) => html`<${Why} cause=${it.cause} />`},
          {title: t('group.members'), spare: true, numeric: true, sort: (it) => it.members, cell: (it) => figure(it.members)},
          {title: t('topic.gets'), numeric: true, sort: (it) => it.outPerSecond, cell: (it) => figure(it.outPerSecond)},
        ],
      });
}
