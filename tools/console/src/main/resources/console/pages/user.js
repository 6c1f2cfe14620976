// @ts-check
import {path} from '../app/api.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {href} from '../app/router.js';
import {may} from '../app/session.js';
import {useApi} from '../app/use-api.js';
import {Empty, Problem} from '../parts/problem.js';
import {table} from '../parts/table.js';
import {AddRight, DeleteUser, EditUser} from './user-changes.js';

/** @param {{name: string, changed: () => void}} props */
export function UserDetails({name, changed}) {
  const user = /** @type {Answer<User>} */ (useApi(path('users', name)));
  const rights = /** @type {Answer<{entries: RightsEntry[]}>} */ (useApi(path('users', name, 'rights')));
  const [dialog, setDialog] = useState('');
  const close = () => {
    setDialog('');
    user.reload();
    rights.reload();
    changed();
  };
  if (!user.data) {
    return html`<${Problem} error=${user.error} retry=${user.reload} />`;
  }
  const entries = rights.data?.entries ?? [];
  return html`
    <h2>${name}</h2>
    <p class="facts">
      <span>${rolesOf(user.data)}</span>
      ${!user.data.enabled && html`<span>${t('user.disabled')}</span>`}
      <a href=${href(['audit'], {user: name})}>${t('user.audit')}</a>
    </p>
    ${may('ADMIN') && html`<p class="buttons">
      <button type="button" onClick=${() => setDialog('edit')}>${t('user.change')}…</button>
      <button type="button" onClick=${() => setDialog('right')}>${t('right.add')}…</button>
      <button type="button" onClick=${() => setDialog('delete')}>${t('user.delete')}…</button>
    </p>`}
    <h3>${t('user.rights')}</h3>
    ${entries.length === 0
      ? html`<${Empty} title=${t('right.none')}><p>${t('right.none.more')}</p><//>`
      : table({
          label: t('user.rights'),
          rows: entries,
          keyOf: (it) => it.resource + it.decision,
          columns: [
            {title: t('right.resource'), cell: (it) => html`<code>${it.resource}</code>`},
            {title: t('right.decision'), cell: (it) => t(`right.${it.decision}`)},
            {title: t('right.actions'), cell: (it) => it.actions.join(', ')},
            {title: t('right.addresses'), cell: (it) => it.addresses?.join(', ')},
          ],
        })}
    ${dialog === 'edit' && html`<${EditUser} user=${user.data} close=${close} />`}
    ${dialog === 'right' && html`<${AddRight} user=${name} entries=${entries} close=${close} />`}
    ${dialog === 'delete' && html`<${DeleteUser} name=${name} close=${close} />`}`;
}

/** @param {User} user */
export function rolesOf({type, roles}) {
  return type === 'SUPER' ? t('user.super') : roles.map((role) => t(`role.${role}`)).join(', ');
}
