// @ts-check
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {filter, href, route} from '../app/router.js';
import {useStore} from '../app/store.js';
import {useList} from '../app/use-api.js';
import {Filters, Nothing} from '../parts/filters.js';
import {Why, behindFor} from '../parts/lag.js';
import {Split} from '../parts/split.js';
import {Listed, figure, table} from '../parts/table.js';
import {GroupDetails} from './group.js';

const LOOK_EVERY_MS = 5000;

/** Consumer groups, their lag and its cause. */
export function Groups() {
  const {path: [name], query} = useStore(route);
  const {search, sort = 'lag', order = 'desc'} = query;
  const list = /** @type {Listing<Group>} */ (
    useList('groups', 'groups', {query: {search, sort, order}, every: LOOK_EVERY_MS}));
  const content = html`
    <h1>${t('page.groups')}</h1>
    <${Filters} names=${['search']} />
    <${Listed} list=${list} empty=${html`
        <${Nothing} names=${['search']} title=${t('group.none')}><p>${t('group.none.more')}</p><//>`}>
      ${table({
        label: t('page.groups'),
        rows: list.rows,
        keyOf: (it) => it.name,
        link: (it) => href(['groups', it.name], query),
        isOpen: (it) => it.name === name,
        order: {by: sort, isDescending: order === 'desc'},
        onOrder: ({by, isDescending}) => filter({sort: by, order: isDescending ? 'desc' : 'asc'}),
        columns: [
          {title: t('group.name'), wrap: true, sort: 'name', cell: (it) => it.name},
          {title: t('group.behind'), numeric: true, sort: 'lag', cell: (it) => figure(it.lag)},
          {title: t('group.oldest'), numeric: true, cell: (it) => behindFor(it.lagMs)},
          {title: t('group.why'), cell: (it) => html`<${Why} cause=${it.cause} />`},
          {title: t('group.members'), spare: true, numeric: true, cell: (it) => it.active && it.members.length === 0 ? t('group.members.unregistered') : figure(it.members.length)},
        ],
      })}
    <//>`;
  return html`<${Split} list=${content} back=${href(['groups'], query)}
    details=${name && html`<${GroupDetails} key=${name} name=${name} changed=${list.reload} />`} />`;
}
