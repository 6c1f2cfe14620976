// @ts-check
import {broker, path} from '../app/api.js';
import {t} from '../app/i18n.js';
import {html, useEffect, useState} from '../app/preact.js';
import {href, route} from '../app/router.js';
import {useStore} from '../app/store.js';
import {useList} from '../app/use-api.js';
import {BodyLine} from '../parts/body.js';
import {Filters, Nothing} from '../parts/filters.js';
import {Moment} from '../parts/moment.js';
import {Split} from '../parts/split.js';
import {Listed, brokerColumn, figure, table} from '../parts/table.js';
import {Timestamp} from '../parts/time.js';
import {DeadLetterDetails} from './dead-letter.js';
import {DeadLetterActions} from './dead-letter-changes.js';
import {Reasons, errorOf} from './dead-letter-reasons.js';

const LOOK_EVERY_MS = 10_000;

const FILTERS = ['search', 'error', 'topic', 'from', 'to'];

/** Lists, resends, moves, exports and purges dead letters. */
export function DeadLetters() {
  const {path: [group, queue, offset], query} = useStore(route);
  const [changes, setChanges] = useState(0);
  // A selection must not keep rows that the broker filter hides.
  const listKey = [useStore(broker), group, changes].join();
  const open = offset && placeOf({broker: query.broker, queue, offset});
  const back = href(['dead-letters', group], {...query, broker: undefined});
  const done = () => {
    setChanges(changes + 1);
    location.hash = back;
  };
  if (!group) {
    return html`<${GroupsWithLetters} query=${query} />`;
  }
  return html`<${Split}
    list=${html`<${Letters} key=${listKey} group=${group} query=${query} open=${open} done=${done} />`}
    back=${back}
    details=${offset && html`<${DeadLetterDetails} key=${`${group}/${open}`} group=${group} broker=${query.broker} queue=${queue} offset=${offset} done=${done} />`} />`;
}

/** @param {{query: Record<string, string>}} props */
function GroupsWithLetters({query}) {
  const list = /** @type {Listing<{group: string, messages: number, open: number, newestAt: string}>} */ (
    useList('dead-letters', 'groups', {query: {search: query.search}, every: LOOK_EVERY_MS}));
  return html`<h1>${t('page.dead-letters')}</h1>
    <p class="lead">${t('letter.lead')}</p>
    <${Filters} names=${['search']} />
    <${Listed} list=${list} empty=${html`
        <${Nothing} names=${['search']} title=${t('letter.none')}><p>${t('letter.none.more')}</p><//>`}>
      ${table({
        label: t('page.dead-letters'),
        rows: list.rows,
        keyOf: (it) => it.group,
        link: (it) => href(['dead-letters', it.group]),
        columns: [
          {title: t('group.name'), wrap: true, sort: (it) => it.group, cell: (it) => it.group},
          {title: t('letter.open'), numeric: true, sort: (it) => it.open, cell: (it) => figure(it.open)},
          {title: t('letter.stored'), numeric: true, sort: (it) => it.messages, cell: (it) => figure(it.messages)},
          {title: t('letter.newest'), sort: (it) => it.newestAt, cell: (it) => html`<${Timestamp} at=${it.newestAt} />`},
        ],
      })}
    <//>`;
}

/** @param {{group: string, query: Record<string, string>, open?: string, done: () => void}} props */
function Letters({group, query, open, done}) {
  const all = Object.fromEntries(FILTERS.filter((name) => query[name]).map((name) => [name, query[name]]));
  const list = /** @type {Listing<DeadLetter>} */ (
    useList(path('dead-letters', group), 'deadLetters', {query: all, every: LOOK_EVERY_MS}));
  const [chosen, setChosen] = useState(/** @type {Map<string, DeadLetter>} */ (new Map()));
  useEffect(() => setChosen(new Map()), [JSON.stringify(all)]);
  const rows = list.rows ?? [];
  const choose = (/** @type {DeadLetter} */ it) => {
    const next = new Map(chosen);
    setChosen(next.delete(placeOf(it)) ? next : next.set(placeOf(it), it));
  };
  // A row stays selected when newer ones push it off the page, because an empty selection means all dead letters.
  const messages = [...chosen.values()].map((it) => ({broker: it.broker, queue: it.queue, offset: it.offset}));
  // A click on a button also applies the filter that has just been typed, so the buttons must stay while the list reloads.
  const isFiltered = Object.keys(all).length > 0;
  const hasActions = !open && (isFiltered || list.rows?.length !== 0);
  return html`
    <p class="crumbs"><a href="#/dead-letters">${t('page.dead-letters')}</a></p>
    <div class="heading">
      <h1>${group}</h1>
      ${hasActions && html`
        <span class="muted">${messages.length > 0
          ? t('letter.scope.chosen', {count: messages.length})
          : t(isFiltered ? 'letter.scope.found' : 'letter.scope.all')}</span>
        <${DeadLetterActions} group=${group} selection=${messages.length > 0 ? {messages} : {all}} done=${done} />`}
    </div>
    <${Reasons} group=${group} query=${all} total=${list.total} />
    <${Filters} names=${['search', 'error', 'topic']} labels=${{search: 'filter.text'}}>
      <span class="moments"><${Moment} name="from" /><${Moment} name="to" /></span>
    <//>
    <${Listed} list=${list} empty=${html`
        <${Nothing} names=${FILTERS} title=${t('letter.none')}><p>${t('letter.none.more')}</p><//>`}>
      ${table({
        label: group,
        rows,
        keyOf: placeOf,
        link: (it) => href(['dead-letters', group, it.queue, it.offset], {...query, broker: it.broker}),
        isOpen: (it) => placeOf(it) === open,
        columns: [
          {
            title: '',
            control: true,
            cell: (it) => html`<input type="checkbox" checked=${chosen.has(placeOf(it))} onChange=${() => choose(it)}
              aria-label=${t('letter.choose', {key: it.keys.join(' ') || it.uniqueId})} />`,
          },
          {title: t('message.keys'), wrap: true, sort: (it) => it.keys[0], cell: (it) => it.keys.join(' ') || it.uniqueId || placeOf(it)},
          {title: t('letter.died'), sort: (it) => it.diedAt, cell: (it) => html`<${Timestamp} at=${it.diedAt} />`},
          {title: t('letter.resent'), spare: true, sort: (it) => it.resentAt, cell: (it) => it.resentAt && html`<${Timestamp} at=${it.resentAt} />`},
          ...(rows.some((it) => it.handling)
            ? [{title: t('letter.handling'), spare: true, cell: (/** @type {{handling?: string}} */ it) => it.handling && t(`letter.handling.${it.handling}`)}]
            : []),
          {title: t('tx.topic'), spare: true, wrap: true, sort: (it) => it.topic, cell: (it) => it.topic},
          ...brokerColumn(rows),
          {title: t('letter.attempts'), spare: true, numeric: true, sort: (it) => it.attempts, cell: (it) => figure(it.attempts)},
          {title: t('message.body'), spare: true, clip: true, cell: (it) => html`<${BodyLine} preview=${it.preview} />`},
          {title: t('letter.exception'), clip: true, sort: errorOf, cell: (it) => html`<span title=${errorOf(it)}>${errorOf(it)}</span>`},
        ],
      })}
    <//>`;
}

/** @param {{broker?: string, queue: number | string, offset: number | string}} it */
function placeOf(it) {
  return `${it.broker ? `${it.broker}/` : ''}${it.queue}/${it.offset}`;
}
