// @ts-check
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {href, route} from '../app/router.js';
import {may} from '../app/session.js';
import {useStore} from '../app/store.js';
import {useList} from '../app/use-api.js';
import {Filters, Nothing} from '../parts/filters.js';
import {Split} from '../parts/split.js';
import {Listed, table} from '../parts/table.js';
import {EditUser} from './user-changes.js';
import {UserDetails, rolesOf} from './user.js';

/** Users and permissions. */
export function Access() {
  const {path: [name], query} = useStore(route);
  const [isNew, setNew] = useState(false);
  const list = /** @type {Listing<User>} */ (useList('users', 'users', {query: {search: query.search}}));
  const close = () => {
    setNew(false);
    list.reload();
  };
  const content = html`
    <div class="heading">
      <h1>${t('page.access')}</h1>
      ${may('ADMIN') && html`<button type="button" onClick=${() => setNew(true)}>${t('user.add')}…</button>`}
    </div>
    <${Filters} names=${['search']} />
    <${Listed} list=${list} empty=${html`
        <${Nothing} names=${['search']} title=${t('user.none')}><p>${t('user.none.more')}</p><//>`}>
      ${table({
        label: t('page.access'),
        rows: list.rows,
        keyOf: (it) => it.name,
        link: (it) => href(['access', it.name], query),
        isOpen: (it) => it.name === name,
        columns: [
          {title: t('user.name'), wrap: true, cell: (it) => it.name},
          {title: t('user.roles'), cell: rolesOf},
          {title: t('user.state'), cell: (it) => (it.enabled ? '' : t('user.disabled'))},
        ],
      })}
    <//>
    ${isNew && html`<${EditUser} close=${close} />`}`;
  return html`<${Split} list=${content} back=${href(['access'], query)}
    details=${name && html`<${UserDetails} key=${name} name=${name} changed=${list.reload} />`} />`;
}
