// @ts-check
import {path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {t} from '../app/i18n.js';
import {sizeOf, sizeText} from '../app/input.js';
import {html, useState} from '../app/preact.js';
import {Change, Field} from '../parts/dialog.js';

/** The API's value for a limit that overrides the default with no limit. */
export const UNLIMITED = -1;

/** The kinds of limit: the API's field, and the name in options and usage. */
export const KINDS = [
  {field: 'messagesIn', kind: 'messages-in'},
  {field: 'bytesIn', kind: 'bytes-in'},
  {field: 'messagesOut', kind: 'messages-out'},
  {field: 'bytesOut', kind: 'bytes-out'},
  {field: 'connections', kind: 'connections'},
];

const SCOPES = ['user', 'topic', 'default-user', 'default-topic'];

/** @typedef {{type: string, name: string}} Entity the name is empty for a default */

/** @param {Entity} entity */
export function entityOf({type, name}) {
  return name === '' ? t(`quota.scope.default-${type}`) : `${t(`quota.scope.${type}`)} ${name}`;
}

/** @param {Entity} entity */
function pathOf({type, name}) {
  return name === '' ? path('quotas', 'defaults', `${type}s`) : path('quotas', `${type}s`, name);
}

/** @param {Entity} entity */
function optionOf({type, name}) {
  return {[name === '' ? `default-${type}` : type]: name};
}

/**
 * @param {string} kind
 * @param {number | undefined} limit
 */
function textOf(kind, limit) {
  if (limit === UNLIMITED) {
    return 'unlimited';
  }
  return limit && kind.startsWith('bytes') ? sizeText(limit) : String(limit ?? '');
}

/**
 * Returns NaN if the text is not a limit.
 *
 * @param {string} kind
 * @param {string} text
 */
function limitOf(kind, text) {
  if (text.toLowerCase() === 'unlimited') {
    return UNLIMITED;
  }
  const limit = kind.startsWith('bytes') || /^\d+$/.test(text) ? sizeOf(text) : NaN;
  return limit >= 1 && Number.isSafeInteger(limit) ? limit : NaN;
}

/**
 * Adds or changes a quota. A field that was not edited shows, and keeps, the stored limit: the server refuses the
 * change if the quota is no longer the one shown.
 *
 * @param {{quota?: Quota, existing?: Quota[], reload: () => void, close: () => void}} props
 */
export function EditQuota({quota, existing = [], reload, close}) {
  const [scope, setScope] = useState('user');
  const [name, setName] = useState('');
  const [edits, setEdits] = useState(/** @type {Record<string, string>} */ ({}));
  const [reason, setReason] = useState('');
  const isNamed = !quota && !scope.startsWith('default-');
  const entity = quota ?? {type: scope.replace('default-', ''), name: isNamed ? name.trim() : ''};
  const isComplete = !isNamed || entity.name !== '';
  const stored = isComplete ? existing.find((it) => it.type === entity.type && it.name === entity.name) : undefined;
  const fields = KINDS.filter(({kind}) => entity.type === 'user' || kind !== 'connections')
    .map((it) => ({...it, text: edits[it.field] ?? textOf(it.kind, stored?.limits[it.field])}));
  const given = fields.filter((it) => it.text !== '');
  const run = async () => {
    const body = Object.fromEntries(given.map((it) => [it.field, limitOf(it.kind, it.text)]));
    await request('PUT', pathOf(entity), {query: {version: stored ? stored.version : 'none', reason: reason || undefined}, body});
    return t('quota.saved', {name: entityOf(entity)});
  };
  const limits = Object.fromEntries(fields
    .filter((it) => it.text !== textOf(it.kind, stored?.limits[it.field]))
    .map((it) => [it.kind, it.text || 'default']));
  const ready = isComplete && given.length > 0;
  return html`<${Change} title=${quota ? t('quota.change.title', {name: entityOf(quota)}) : t('quota.add')}
      action=${t('quota.save')} ready=${ready} run=${run} refused=${reload} close=${close}
      command=${ready ? command(['quota', 'set'], [], {...optionOf(entity), ...limits, reason: reason || undefined}) : undefined}>
    ${!quota && html`<${Field} label=${t('quota.entity')} name="scope" value=${scope} onChange=${setScope} focus
      options=${SCOPES.map((it) => [it, t(`quota.scope.${it}`)])} />`}
    ${isNamed && html`<${Field} label=${t('quota.name')} name="name" value=${name} onChange=${setName} required />`}
    <p class="muted">${t('quota.hint')}</p>
    ${fields.map(({field, kind, text}) => html`<${Field} key=${kind} label=${t(`quota.kind.${kind}`)} name=${kind} value=${text}
      problem=${text !== '' && Number.isNaN(limitOf(kind, text)) && t(kind.startsWith('bytes') ? 'quota.invalid.size' : 'quota.invalid.count')}
      onChange=${(/** @type {string} */ value) => setEdits((all) => ({...all, [field]: value.trim()}))} />`)}
    <${Field} label=${t('quota.reason')} name="reason" value=${reason} onChange=${setReason} />
  <//>`;
}

/** @param {{quota: Quota, close: () => void}} props */
export function DeleteQuota({quota, close}) {
  const name = entityOf(quota);
  const run = async () => {
    await request('DELETE', pathOf(quota), {query: {version: quota.version}});
    return t('quota.deleted', {name});
  };
  return html`<${Change} title=${t('quota.delete.title', {name})} action=${t('quota.delete')} danger run=${run} close=${close}
      command=${command(['quota', 'delete'], [], optionOf(quota))}>
    <p>${t('quota.delete.effect')}</p>
  <//>`;
}
