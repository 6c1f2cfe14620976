// @ts-check
import {path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {go} from '../app/router.js';
import {useApi, usePreview} from '../app/use-api.js';
import {Change, Check, Field} from '../parts/dialog.js';
import {useLossLimit} from '../parts/loss-limit.js';
import {Problem} from '../parts/problem.js';

const TYPES = ['MIXED', 'NORMAL', 'FIFO', 'DELAY', 'TRANSACTION', 'PRIORITY'];

/** @param {{value: string, onChange: (type: string) => void}} props */
function TypeField({value, onChange}) {
  return html`<${Field} label=${t('topic.type')} name="type" value=${value} onChange=${onChange}
    options=${[...new Set([...TYPES, value])].map((it) => [it, it])}
    hint=${value === 'PRIORITY' ? t('topic.type.priority') : t('topic.type.hint')} />`;
}

/** @param {{close: () => void}} props */
export function CreateTopic({close}) {
  const [name, setName] = useState('');
  const [queues, setQueues] = useState('8');
  const [type, setType] = useState(/** @type {string | undefined} */ (undefined));
  const brokers = /** @type {Answer<Cluster>} */ (useApi('cluster')).data?.brokers.length ?? 0;
  const total = brokers > 1 ? ` ${t('topic.queues.total', {brokers, count: brokers * Number(queues)})}` : '';
  const run = async () => {
    await request('POST', 'topics', {body: {name, queues: Number(queues), type}});
    go(['topics', name]);
    return t('topic.created', {name});
  };
  return html`<${Change} title=${t('topic.create')} action=${t('topic.create')} ready=${name !== ''}
      command=${command(['topic', 'create'], [name], {queues, type})} run=${run} close=${close}>
    <${Field} label=${t('topic.name')} name="name" value=${name} onChange=${setName} required focus />
    <${Field} label=${t(brokers > 1 ? 'topic.queues.each' : 'topic.queues')} name="queues" type="number" min="1" value=${queues} onChange=${setQueues}
      hint=${t('topic.queues.hint') + total} required />
    <${TypeField} value=${type ?? 'MIXED'} onChange=${setType} />
  <//>`;
}

/** @param {{topic: Topic, close: () => void}} props */
export function ChangeTopic({topic, close}) {
  // The page keeps `topic` up to date. A field shows its value until the user edits the field.
  const [editedQueues, setQueues] = useState(/** @type {string | undefined} */ (undefined));
  const [editedWritable, setWritable] = useState(/** @type {boolean | undefined} */ (undefined));
  const queues = editedQueues ?? String(topic.writeQueues);
  const writable = editedWritable ?? topic.writable;
  const [type, setType] = useState(/** @type {string | undefined} */ (undefined));
  const [spreads, setSpreads] = useState(false);
  const isCluster = (/** @type {Answer<Cluster>} */ (useApi('cluster')).data?.brokers.length ?? 0) > 1;
  // Brokers can differ, so only the edited fields are sent. Entering the same count removes the queues that have been read.
  const resizes = editedQueues !== undefined && (Number(queues) !== topic.writeQueues || topic.readQueues !== topic.writeQueues);
  const body = {
    queues: resizes ? Number(queues) : undefined,
    writable: writable === topic.writable ? undefined : writable,
    type,
    brokers: spreads ? ['all'] : undefined,
  };
  const isChanged = queues !== '' && Object.values(body).some((it) => it !== undefined);
  const preview = /** @type {Foreseen<{note?: string, version: string}>} */ (
    usePreview('PUT', isChanged ? path('topics', topic.name) : null, {query: {preview: true}, body}));
  const run = async () => {
    const changed = await request('PUT', path('topics', topic.name), {query: {version: preview.data?.version}, body});
    // The dialog has shown the note already, unless messages have arrived since the preview.
    return [t('topic.changed', {name: topic.name}), changed.note !== preview.data?.note && changed.note].filter(Boolean).join('. ');
  };
  return html`<${Change} title=${t('topic.change.title', {name: topic.name})} action=${t('topic.change')}
      ready=${Boolean(preview.data)} run=${run} refused=${preview.again} close=${close}>
    <${Field} label=${t(isCluster ? 'topic.queues.each' : 'topic.queues')} name="queues" type="number" min="1" value=${queues} onChange=${setQueues}
      hint=${Number(queues) < topic.readQueues ? t('topic.queues.fewer') : t('topic.queues.hint')} required focus />
    <${TypeField} value=${type ?? topic.attributes['message.type'] ?? 'MIXED'} onChange=${setType} />
    <${Check} label=${t('topic.writable')} name="writable" checked=${writable} onChange=${setWritable} />
    ${isCluster && html`<${Check} label=${t('topic.spread')} name="spread" checked=${spreads} onChange=${setSpreads} />`}
    <${Problem} error=${preview.error} retry=${preview.again} />
    ${preview.data?.note && html`<p class="effect" role="note">${preview.data.note}</p>`}
  <//>`;
}

/** @typedef {{messages: number, unread: number, delayed: number, inTransactions: number, groups: string[], version: string}} Loss */

/** @param {{loss?: Loss}} props */
function Lost({loss}) {
  if (!loss) {
    return html`<p class="muted">${t('loading')}</p>`;
  }
  return html`<p><strong>${t('topic.delete.effect', {messages: loss.messages, unread: loss.unread})}</strong></p>
    ${loss.delayed > 0 && html`<p>${t('topic.delete.delayed', {count: loss.delayed})}</p>`}
    ${loss.inTransactions > 0 && html`<p>${t('topic.delete.transactions', {count: loss.inTransactions})}</p>`}
    ${loss.groups.length > 0 && html`<p>${t('topic.delete.groups', {groups: loss.groups.join(', ')})}</p>`}`;
}

/**
 * Previews the loss; the server rejects the deletion if it has grown.
 *
 * @param {{name: string, close: () => void}} props
 */
export function DeleteTopic({name, close}) {
  const preview = /** @type {Foreseen<Loss>} */ (
    usePreview('DELETE', path('topics', name)));
  const limit = useLossLimit(preview.again);
  const run = async () => {
    await request('DELETE', path('topics', name), {query: {expected: limit.of(preview.data?.unread), version: preview.data?.version}});
    go(['topics']);
    return t('topic.deleted', {name});
  };
  return html`<${Change} title=${t('topic.delete.title', {name})} action=${t('topic.delete')} danger ready=${Boolean(preview.data) && !preview.data?.inTransactions}
      command=${command(['topic', 'delete'], [name])} run=${run} refused=${limit.refused} close=${close}>
    <${Problem} error=${preview.error} />
    <${Lost} loss=${preview.data} />
    ${limit.control}
  <//>`;
}
