// @ts-check
import {request} from '../app/api.js';
import {command} from '../app/commands.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {go} from '../app/router.js';
import {may} from '../app/session.js';
import {useApi} from '../app/use-api.js';
import {Change, Check, Field} from '../parts/dialog.js';
import {Empty, Problem} from '../parts/problem.js';
import {table} from '../parts/table.js';
import {Choices} from './user-changes.js';

const ACTIONS = ['Pub', 'Sub', 'Create', 'Update', 'Delete', 'Get', 'List', 'All'];

/**
 * The ACL entries of a user or directory group.
 *
 * @param {{subject: string, changed?: () => void}} props
 */
export function PermissionTable({subject, changed}) {
  const {data, error, reload} = /** @type {Answer<PermissionList>} */ (useApi('permissions', {query: {subject}}));
  const [dialog, setDialog] = useState(/** @type {any} */ (null));
  const close = () => {
    setDialog(null);
    reload();
    changed?.();
  };
  if (!data) {
    return html`<${Problem} error=${error} retry=${reload} />`;
  }
  const [{entries, version}] = data.permissions;
  const add = () => setDialog(html`<${AddPermission} subject=${subject} close=${close} />`);
  const remove = (/** @type {RightsEntry} */ entry) =>
    setDialog(html`<${RemovePermission} subject=${subject} entry=${entry} version=${version} close=${close} />`);
  return html`
    <h3>${t('user.rights')}</h3>
    ${may('ADMIN') && html`<p class="buttons"><button type="button" onClick=${add}>${t('right.add')}…</button></p>`}
    ${entries.length === 0
      ? html`<${Empty} title=${t('right.none')}><p>${t('right.none.more')}</p><//>`
      : table({
          label: t('user.rights'),
          rows: entries,
          keyOf: (it) => JSON.stringify(it),
          columns: [
            {title: t('right.resource'), sort: (it) => it.resource, cell: (it) => html`<code>${it.resource}</code>`},
            {title: t('right.decision'), sort: (it) => it.decision, cell: (it) => t(`right.${it.decision}`)},
            {title: t('right.actions'), wrap: true, cell: (it) => it.actions.join(', ')},
            {title: t('right.addresses'), wrap: true, cell: (it) => it.addresses?.join(', ')},
            {title: t('user.change'), cell: (it) =>
              may('ADMIN') && html`<button type="button" onClick=${() => remove(it)}>${t('right.remove')}…</button>`},
          ],
        })}
    ${dialog}`;
}

/**
 * @param {string} subject
 * @param {{resource: string, actions: string[], decision: string}} entry
 */
function commandToAdd(subject, {resource, actions, decision}) {
  return command(['acl', decision.toLowerCase()], [subject, resource, actions.join(',').toLowerCase()]);
}

/** @param {{subject: string, close: () => void}} props */
function AddPermission({subject, close}) {
  const [resource, setResource] = useState('Topic:');
  const [actions, setActions] = useState(/** @type {string[]} */ (['Pub']));
  const [decision, setDecision] = useState('ALLOW');
  const entry = {resource, actions, decision};
  const run = async () => {
    await request('POST', 'permissions/add', {body: {subject, entries: [entry]}});
    return t('right.added', {user: subject, resource});
  };
  return html`<${Change} title=${t('right.add.title', {user: subject})} action=${t('right.add')}
      command=${commandToAdd(subject, entry)} run=${run} close=${close}>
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

/** @param {{subject: string, entry: RightsEntry, version: string, close: () => void}} props */
function RemovePermission({subject, entry, version, close}) {
  const facts = {user: subject, resource: entry.resource, actions: entry.actions.join(', ')};
  const run = async () => {
    await request('POST', 'permissions/remove', {body: {subject, entries: [entry], version}});
    return t('right.removed', facts);
  };
  const options = {decision: entry.decision.toLowerCase(), from: entry.addresses?.join(',')};
  return html`<${Change} title=${t('right.remove.title', facts)} action=${t('right.remove')} danger
      command=${command(['acl', 'delete'], [subject, entry.resource], options)} run=${run} close=${close}>
    <p>${t(`right.remove.${entry.decision}`, facts)}</p>
  <//>`;
}

/**
 * Denies all topics to a directory user or group, and allows the listed ones, in one change.
 *
 * @param {{close: () => void}} props
 */
export function LimitToTopics({close}) {
  const [prefix, setPrefix] = useState('sso-group/');
  const [name, setName] = useState('');
  const [topics, setTopics] = useState('');
  const [mayChange, setMayChange] = useState(false);
  const subject = name.startsWith(prefix) ? name : prefix + name;
  const actions = mayChange ? ['Get', 'Create', 'Update', 'Delete', 'Pub'] : ['Get'];
  const entries = [
    {resource: 'Topic:*', actions: ['All'], decision: 'DENY'},
    ...topics.split(/[\s,]+/).filter(Boolean).map((topic) => ({resource: `Topic:${topic}`, actions, decision: 'ALLOW'})),
  ];
  const run = async () => {
    const stored = await request('POST', 'permissions/add', {body: {subject, entries}});
    go(['access', stored.subject]);
    return t('directory.limited', {name: stored.subject});
  };
  return html`<${Change} title=${t('directory.limit')} action=${t('directory.limit')} ready=${entries.length > 1}
      command=${entries.map((it) => commandToAdd(subject, it)).join(' && ')} run=${run} close=${close}>
    <${Field} label=${t('directory.kind')} name="kind" value=${prefix} onChange=${setPrefix}
      options=${[['sso-group/', t('directory.group')], ['sso/', t('directory.user')]]} />
    <${Field} label=${t('user.name')} name="name" value=${name} onChange=${setName} hint=${t('directory.name.hint')} required focus />
    <${Field} label=${t('page.topics')} name="topics" value=${topics} onChange=${setTopics} hint=${t('directory.topics.hint')} required />
    <${Check} label=${t('directory.change')} name="change" checked=${mayChange} onChange=${setMayChange} />
  <//>`;
}
