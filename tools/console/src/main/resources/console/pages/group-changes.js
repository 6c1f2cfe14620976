// @ts-check
import {path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {go} from '../app/router.js';
import {usePreview} from '../app/use-api.js';
import {Change, Field} from '../parts/dialog.js';
import {Problem} from '../parts/problem.js';
import {figure, table} from '../parts/table.js';

/** @typedef {{again: number, skipped: number, queues: Array<{queue: number, from: number, to: number}>}} Reset */

/**
 * Resets a group's offsets in a topic, after a preview.
 *
 * @param {{group: GroupAnswer, close: () => void}} props
 */
export function ResetOffsets({group, close}) {
  const topics = [...new Set(group.queues.map(({topic}) => topic))].filter((topic) => !topic.startsWith('%'));
  const [topic, setTopic] = useState(topics[0] ?? '');
  const [to, setTo] = useState('EARLIEST');
  const [time, setTime] = useState('');
  const [reason, setReason] = useState('');
  const at = to === 'TIME' && time ? new Date(time).toISOString() : undefined;
  const isComplete = topic !== '' && (to !== 'TIME' || at !== undefined);
  const resets = path('groups', group.name, 'offset-resets');
  const preview = /** @type {Foreseen<Reset>} */ (
    usePreview('POST', isComplete ? resets : null, {body: {topic, to, at}}));
  const run = async () => {
    const expected = preview.data?.skipped;
    const done = await request('POST', resets, {body: {topic, to, at, expected, reason: reason || undefined}});
    return t('reset.done', {group: group.name, again: done.again, skipped: done.skipped});
  };
  return html`<${Change}
      title=${t('reset.title', {group: group.name})}
      action=${t('group.reset')}
      danger
      ready=${Boolean(preview.data)}
      command=${resetCommand(group.name, topic, to, at, reason)}
      run=${run}
      refused=${preview.again}
      close=${close}>
    <${Field} label=${t('reset.topic')} name="topic" value=${topic} onChange=${setTopic}
      options=${topics.map((it) => [it, it])} focus />
    <${Field} label=${t('reset.to')} name="to" value=${to} onChange=${setTo}
      options=${['EARLIEST', 'LATEST', 'TIME'].map((it) => [it, t(`reset.to.${it}`)])} />
    ${to === 'TIME' && html`<${Field} label=${t('reset.at')} name="at" type="datetime-local" step="1"
      value=${time} onChange=${setTime} required />`}
    <${Problem} error=${preview.error} />
    ${preview.data && html`<${Effect} reset=${preview.data} />`}
    <${Field} label=${t('reason')} name="reason" value=${reason} onChange=${setReason} />
  <//>`;
}

/**
 * @param {string} group
 * @param {string} topic
 * @param {string} to
 * @param {string} [at]
 * @param {string} [reason]
 */
function resetCommand(group, topic, to, at, reason) {
  const place = to === 'TIME' ? {at: at ?? 'TIME'} : {[to.toLowerCase()]: ''};
  return command(['group', 'reset'], [group, topic], {...place, reason: reason || undefined});
}

/** @param {{reset: Reset}} props */
function Effect({reset}) {
  return html`<p class="effect">
      <strong>${t('reset.effect', {again: reset.again, skipped: reset.skipped})}</strong>
    </p>
    ${table({
      label: t('group.queues'),
      rows: reset.queues,
      keyOf: (it) => it.queue,
      columns: [
        {title: t('topic.queue'), cell: (it) => String(it.queue)},
        {title: t('reset.from'), numeric: true, cell: (it) => figure(it.from)},
        {title: t('reset.new'), numeric: true, cell: (it) => figure(it.to)},
      ],
    })}`;
}

/** @typedef {{messages: number, deadLetters: number, waitingForRetry: number, unread: number, members: string[]}} Loss */

/** @param {{group: GroupAnswer, close: () => void}} props */
export function DeleteGroup({group, close}) {
  const {data: loss, error, again} = /** @type {Foreseen<Loss>} */ (
    usePreview('DELETE', path('groups', group.name)));
  const run = async () => {
    await request('DELETE', path('groups', group.name), {query: {expected: loss?.messages}});
    go(['groups']);
    return t('group.deleted', {name: group.name});
  };
  return html`<${Change} title=${t('group.delete.title', {name: group.name})} action=${t('group.delete')} danger
      ready=${loss?.members.length === 0}
      command=${command(['group', 'delete'], [group.name])} run=${run} refused=${again} close=${close}>
    <${Problem} error=${error} />
    ${loss && html`<p>
      <strong>${t('group.delete.effect', {...loss, members: 0})}</strong> ${t('group.delete.unread', {count: loss.unread})}
    </p>`}
    ${(loss?.members.length ?? 0) > 0 && html`<p class="callout">
      ${t('group.delete.members', {members: loss?.members.join(', ')})}
    </p>`}
  <//>`;
}
