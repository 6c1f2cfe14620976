// @ts-check
import {path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {go} from '../app/router.js';
import {Change, Check, Field} from '../parts/dialog.js';

/** @type {Role[]} */
const ROLES = ['LOOK', 'OPERATE', 'MAINTAIN', 'SETTLE', 'ADMIN', 'UNMASK'];

/**
 * Adds a user, or changes secret and roles.
 *
 * @param {{user?: User, close: () => void}} props
 */
export function EditUser({user, close}) {
  const [name, setName] = useState(user?.name ?? '');
  const [secret, setSecret] = useState('');
  const [roles, setRoles] = useState(/** @type {Role[]} */ (user?.roles ?? []));
  const [enabled, setEnabled] = useState(user?.enabled ?? true);
  // The version at the time when the form was filled.
  const [version] = useState(user?.version);
  const run = async () => {
    const body = {secret: secret || undefined, enabled, roles, version};
    await request(user ? 'PUT' : 'POST', path('users', name), {body});
    go(['access', name]);
    return t(user ? 'user.changed' : 'user.added', {name});
  };
  const options = {roles: roles.join(',').toLowerCase() || 'none', enabled: enabled === (user?.enabled ?? true) ? undefined : String(enabled)};
  return html`<${Change}
      title=${user ? t('user.change.title', {name}) : t('user.add')}
      action=${t(user ? 'user.change' : 'user.add')}
      command=${command(['user', user ? 'update' : 'create'], [name], options)}
      run=${run}
      close=${close}>
    ${!user && html`<${Field} label=${t('user.name')} name="name" value=${name} onChange=${setName} required focus />`}
    <${Field} label=${t('user.secret')} name="secret" type="password" value=${secret} onChange=${setSecret}
      autocomplete="new-password" required=${!user} hint=${t(user ? 'user.secret.keep' : 'user.secret.hint')} />
    <fieldset>
      <legend>${t('user.roles')}</legend>
      <p class="muted">${t('user.roles.hint')}</p>
      <${Choices} names=${ROLES} chosen=${roles} choose=${setRoles} label=${roleText} />
    </fieldset>
    <${Check} label=${t('user.enabled')} name="enabled" checked=${enabled} onChange=${setEnabled} />
  <//>`;
}

/** @param {string} role */
function roleText(role) {
  return `${t(`role.${role}`)}: ${t(`role.${role}.may`)}`;
}

/** @param {{names: string[], chosen: string[], choose: (names: any[]) => void, label: (name: string) => string}} props */
export function Choices({names, chosen, choose, label}) {
  const turn = (/** @type {string} */ name) =>
    choose(chosen.includes(name) ? chosen.filter((it) => it !== name) : [...chosen, name]);
  return names.map((name) => html`
    <${Check} label=${label(name)} name=${name} checked=${chosen.includes(name)} onChange=${() => turn(name)} />`);
}

/** @param {{name: string, version?: string, close: () => void}} props */
export function DeleteUser({name, version, close}) {
  const run = async () => {
    await request('DELETE', path('users', name), {query: {version}});
    go(['access']);
    return t('user.deleted', {name});
  };
  return html`<${Change} title=${t('user.delete.title', {name})} action=${t('user.delete')} danger
      command=${command(['user', 'delete'], [name])} run=${run} close=${close}>
    <p>${t('user.delete.effect')}</p>
  <//>`;
}
