// @ts-check
import {path} from '../app/api.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {href} from '../app/router.js';
import {may} from '../app/session.js';
import {useApi} from '../app/use-api.js';
import {Problem} from '../parts/problem.js';
import {PermissionTable} from './permissions.js';
import {DeleteUser, EditUser} from './user-changes.js';

/** @param {{name: string, changed: () => void}} props */
export function UserDetails({name, changed}) {
  const user = /** @type {Answer<User>} */ (useApi(path('users', name)));
  const [dialog, setDialog] = useState('');
  const close = () => {
    setDialog('');
    user.reload();
    changed();
  };
  if (!user.data) {
    return html`<${Problem} error=${user.error} retry=${user.reload} />`;
  }
  return html`
    <h2>${name}</h2>
    <p class="facts">
      <span>${rolesOf(user.data)}</span>
      ${!user.data.enabled && html`<span>${t('user.disabled')}</span>`}
      <a href=${href(['audit'], {user: name})}>${t('user.audit')}</a>
    </p>
    ${user.data.builtIn && html`<p class="muted">${t('user.built-in')}</p>`}
    ${may('ADMIN') && !user.data.builtIn && html`<p class="buttons">
      <button type="button" onClick=${() => setDialog('edit')}>${t('user.change')}…</button>
      <button type="button" onClick=${() => setDialog('delete')}>${t('user.delete')}…</button>
    </p>`}
    <${PermissionTable} subject=${name} />
    ${dialog === 'edit' && html`<${EditUser} user=${user.data} close=${close} />`}
    ${dialog === 'delete' && html`<${DeleteUser} name=${name} version=${user.data.version} close=${close} />`}`;
}

/**
 * A user or group of LDAP or OpenID Connect.
 *
 * @param {{name: string, changed: () => void}} props
 */
export function DirectoryDetails({name, changed}) {
  return html`
    <h2>${name}</h2>
    <p class="facts">
      <span>${t('directory.roles')}</span>
      ${name.startsWith('sso/') && html`<a href=${href(['audit'], {user: name})}>${t('user.audit')}</a>`}
    </p>
    <${PermissionTable} subject=${name} changed=${changed} />`;
}

/** @param {User} user */
export function rolesOf({type, roles}) {
  return type === 'SUPER' ? t('user.super') : roles.map((role) => t(`role.${role}`)).join(', ');
}
