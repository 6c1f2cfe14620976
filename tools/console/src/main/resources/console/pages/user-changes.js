// @ts-check
import {path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {go} from '../app/router.js';
import {Change, Check, Field} from '../parts/dialog.js';

/** @type {Role[]} */
const ROLES = ['LOOK', 'OPERATE', 'SETTLE', 'ADMIN'];

const ACTIONS = ['Pub', 'Sub', 'Create', 'Update', 'Delete', 'Get', 'List'];

/**
 * Adds a user, or changes secret and roles.
 *
 * @param {{user?: User, close: () => void}} props
 */
export function EditUser({user, close}) {
  const [name, setName] = useState(user?.name ?? '');
  const [secret, setSecret] = useState('');
  const [roles, setRoles] = useState(/** @type {Role[]} */ (user?.roles ?? ['LOOK']));
  const [enabled, setEnabled] = useState(user?.enabled ?? true);
  const run = async () => {
    const body = {secret: secret || undefined, type: user?.type ?? 'NORMAL', enabled, roles};
    await request('PUT', path('users', name), {body});
    go(['access', name]);
    return t(user ? 'user.changed' : 'user.added', {name});
  };
  const isReady = name !== '' && (Boolean(user) || secret !== '');
  const options = {roles: roles.join(',').toLowerCase() || 'none', enabled: enabled ? undefined : 'false'};
  return html`<${Change}
      title=${user ? t('user.change.title', {name}) : t('user.add')}
      action=${t(user ? 'user.change' : 'user.add')}
      ready=${isReady}
      command=${command(['user', 'set'], [name], options)}
      run=${run}
      close=${close}>
    ${!user && html`<${Field} label=${t('user.name')} name="name" value=${name} onChange=${setName} required focus />`}
    <${Field} label=${t('user.secret')} name="secret" type="password" value=${secret} onChange=${setSecret}
      autocomplete="new-password" required=${!user} hint=${t(user ? 'user.secret.keep' : 'user.secret.hint')} />
    <fieldset>
      <legend>${t('user.roles')}</legend>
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
function Choices({names, chosen, choose, label}) {
  const turn = (/** @type {string} */ name) =>
    choose(chosen.includes(name) ? chosen.filter((it) => it !== name) : [...chosen, name]);
  return names.map((name) => html`
    <${Check} label=${label(name)} name=${name} checked=${chosen.includes(name)} onChange=${() => turn(name)} />`);
}

/** @param {{user: string, entries: RightsEntry[], close: () => void}} props */
export function AddRight({user, entries, close}) {
  const [resource, setResource] = useState('Topic:');
  const [actions, setActions] = useState(/** @type {string[]} */ (['Pub']));
  const [decision, setDecision] = useState('ALLOW');
  const run = async () => {
    const others = entries.filter((it) => it.resource !== resource || it.decision !== decision);
    const body = {entries: [...others, {resource, actions, decision}]};
    await request('PUT', path('users', user, 'rights'), {body});
    return t('right.added', {user, resource});
  };
  const words = ['acl', decision === 'ALLOW' ? 'allow' : 'deny'];
  return html`<${Change} title=${t('right.add.title', {user})} action=${t('right.add')}
      ready=${/^\w+:./.test(resource) && actions.length > 0}
      command=${command(words, [user, resource, actions.join(',').toLowerCase()])} run=${run} close=${close}>
    <${Field} label=${t('right.resource')} name="resource" value=${resource} onChange=${setResource}
      hint=${t('right.resource.hint')} required focus />
    <${Field} label=${t('right.decision')} name="decision" value=${decision} onChange=${setDecision}
      options=${['ALLOW', 'DENY'].map((it) => [it, t(`right.${it}`)])} />
    <fieldset class="inline">
      <legend>${t('right.actions')}</legend>
      <${Choices} names=${ACTIONS} chosen=${actions} choose=${setActions} label=${(/** @type {string} */ it) => it} />
    </fieldset>
  <//>`;
}

/** @param {{name: string, close: () => void}} props */
export function DeleteUser({name, close}) {
  const run = async () => {
    await request('DELETE', path('users', name));
    go(['access']);
    return t('user.deleted', {name});
  };
  return html`<${Change} title=${t('user.delete.title', {name})} action=${t('user.delete')} danger
      command=${command(['user', 'remove'], [name])} run=${run} close=${close}>
    <p>${t('user.delete.effect')}</p>
  <//>`;
}
