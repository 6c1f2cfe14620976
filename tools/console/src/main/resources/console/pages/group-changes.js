// @ts-check
import {path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {t} from '../app/i18n.js';
import {instantOf} from '../app/input.js';
import {html, useState} from '../app/preact.js';
import {go} from '../app/router.js';
import {usePreview} from '../app/use-api.js';
import {Change, Check, Field} from '../parts/dialog.js';
import {useLossLimit} from '../parts/loss-limit.js';
import {Problem} from '../parts/problem.js';
import {figure, table} from '../parts/table.js';
import {queueName} from './group-queues.js';

/** @typedef {{again: number, skipped: number, handled?: number, queues: Array<{queue: number, from: number, to: number}>}} Reset */

/**
 * Resets a group's offsets in a topic, after a preview.
 *
 * @param {{group: GroupAnswer, close: () => void}} props
 */
export function ResetOffsets({group, close}) {
  const topics = [...new Set(group.queues.map(({topic}) => topic))]
    .filter((topic) => !topic.startsWith('%'));
  const [topic, setTopic] = useState(topics[0] ?? '');
  const [chosen, setChosen] = useState('');
  const [wanted, setTo] = useState('EARLIEST');
  const [time, setTime] = useState('');
  const [digits, setDigits] = useState('');
  const [reason, setReason] = useState('');
  const [handled, setHandled] = useState(false);
  const queues = group.queues.filter((it) => it.topic === topic);
  const only = queues.find((it) => queueName(it) === chosen);
  const targets = ['EARLIEST', 'LATEST', 'TIME', ...(only ? ['OFFSET'] : [])];
  const to = targets.includes(wanted) ? wanted : 'EARLIEST';
  const at = to === 'TIME' ? instantOf(time) : undefined;
  const offset = to === 'OFFSET' && /^\d+$/.test(digits) ? Number(digits) : undefined;
  const isComplete = topic !== '' && (to !== 'TIME' || at !== undefined) && (to !== 'OFFSET' || offset !== undefined);
  const resets = path('groups', group.name, 'offset-resets');
  const query = {broker: only?.broker};
  const body = {topic, queue: only?.queue, to, at, offset, handled: handled || undefined};
  const preview = /** @type {Foreseen<Reset>} */ (usePreview('POST', isComplete ? resets : null, {query, body}));
  const target = to === 'TIME' ? {at: at ?? 'TIME'} : {[to.toLowerCase()]: to === 'OFFSET' ? digits || 'N' : ''};
  const options = {...query, queue: only?.queue.toString(), ...target, handled: handled ? '' : undefined, reason: reason || undefined};
  const limit = useLossLimit(preview.again);
  const run = async () => {
    const expected = to === 'OFFSET' ? preview.data?.skipped : limit.of(preview.data?.skipped);
    const done = await request('POST', resets, {query, body: {...body, expected, reason: reason || undefined}});
    return t('reset.done', {group: group.name, again: done.again, skipped: done.skipped});
  };
  return html`<${Change}
      title=${t('reset.title', {group: group.name})}
      action=${t('group.reset')}
      danger
      ready=${Boolean(preview.data)}
      command=${command(['group', 'reset'], [group.name, topic], options)}
      run=${run}
      refused=${to === 'OFFSET' ? preview.again : limit.refused}
      close=${close}>
    <${Field} label=${t('reset.topic')} name="topic" value=${topic} onChange=${setTopic}
      options=${topics.map((it) => [it, it])} focus />
    <${Field} label=${t('topic.queue')} name="queue" value=${only ? chosen : ''} onChange=${setChosen}
      options=${[['', t('reset.queues.all')], ...queues.map((it) => [queueName(it), queueName(it)])]} />
    <${Field} label=${t('reset.to')} name="to" value=${to} onChange=${setTo}
      options=${targets.map((it) => [it, t(`reset.to.${it}`)])} />
    ${to === 'TIME' && html`<${Field} label=${t('reset.at')} name="at" type="datetime-local" step="1"
      value=${time} onChange=${setTime} problem=${time !== '' && !at && t('problem.time')} required />`}
    ${to === 'OFFSET' && html`<${Field} label=${t('reset.new')} name="offset" type="number" min="0"
      value=${digits} onChange=${setDigits} problem=${digits !== '' && offset === undefined && t('problem.offset')} required />`}
    <${Problem} error=${preview.error} />
    ${preview.data && html`<${Effect} reset=${preview.data} />`}
    ${limit.control}
    ${(handled || (preview.data?.handled ?? 0) > 0) && html`<${Check} name="handled" checked=${handled} onChange=${setHandled}
      label=${handled ? t('letter.handled.include') : t('letter.handled.omitted', {count: preview.data?.handled})} />`}
    <${Field} label=${t('reason')} name="reason" value=${reason} onChange=${setReason} />
  <//>`;
}

/** @param {{reset: Reset}} props */
function Effect({reset}) {
  return html`<p class="effect">
      <strong>${t('reset.effect', {again: reset.again, skipped: reset.skipped})}</strong>
    </p>
    ${reset.again > 0 && html`<p>${t('reset.inbox')}</p>`}
    ${table({
      label: t('group.queues'),
      rows: reset.queues,
      keyOf: queueName,
      columns: [
        {title: t('topic.queue'), cell: queueName},
        {title: t('reset.from'), numeric: true, cell: (it) => figure(it.from)},
        {title: t('reset.new'), numeric: true, cell: (it) => figure(it.to)},
      ],
    })}`;
}

/**
 * Moves the message that blocks a queue to the dead letters.
 *
 * @param {{name: string, blocked: GroupQueue, close: () => void}} props
 */
export function SkipMessage({name, blocked, close}) {
  const [reason, setReason] = useState('');
  const {topic, queue, broker} = blocked;
  const offset = blocked.blockedBy?.offset;
  const options = {broker, queue: String(queue), offset: String(offset), reason: reason || undefined};
  const run = async () => {
    await request('POST', path('groups', name, 'skips'), {query: {broker}, body: {topic, queue, offset, reason: options.reason}});
    return t('group.skip.done', {name});
  };
  return html`<${Change} title=${t('group.blocked.skip')} action=${t('group.blocked.skip')} danger
      command=${command(['group', 'skip'], [name, topic], options)} run=${run} close=${close}>
    <p>${t('group.skip.effect', {name, topic, queue: queueName(blocked), offset: options.offset})}</p>
    <${Field} label=${t('reason')} name="reason" value=${reason} onChange=${setReason} focus />
  <//>`;
}

/** @param {{name: string, verb: 'pause' | 'resume', close: () => void}} props */
export function PauseGroup({name, verb, close}) {
  const [reason, setReason] = useState('');
  const run = async () => {
    await request('PUT', path('groups', name, 'paused'), {body: {paused: verb === 'pause', reason: reason || undefined}});
    return t(`group.${verb}.done`, {name});
  };
  return html`<${Change} title=${t(`group.${verb}.title`, {name})} action=${t(`group.${verb}`)}
      command=${command(['group', verb], [name], {reason: reason || undefined})} run=${run} close=${close}>
    <p>${t(`group.${verb}.effect`)}</p>
    <${Field} label=${t('reason')} name="reason" value=${reason} onChange=${setReason} focus />
  <//>`;
}

const DELAY_UNITS = Object.entries({h: 3_600_000, m: 60_000, s: 1000});

/** @param {number} ms */
function delayText(ms) {
  const [unit, length] = DELAY_UNITS.find(([, it]) => ms % it === 0) ?? ['ms', 1];
  return `${ms / length}${unit}`;
}

export const MAX_RATE = 'consume.max.tps';

/**
 * Sends only the edited fields. The others show the group's current settings, which the page keeps up to date.
 *
 * @param {{name: string, settings: GroupSettings, close: () => void}} props
 */
export function EditSettings({name, settings, close}) {
  const [retries, setRetries] = useState(/** @type {string | undefined} */ (undefined));
  const [delays, setDelays] = useState(/** @type {string | undefined} */ (undefined));
  const [keepUnfinished, setKeepUnfinished] = useState(/** @type {boolean | undefined} */ (undefined));
  const [ordered, setOrdered] = useState(/** @type {boolean | undefined} */ (undefined));
  const [start, setStart] = useState(/** @type {string | undefined} */ (undefined));
  const [rate, setRate] = useState(/** @type {string | undefined} */ (undefined));
  const maxRate = rate === undefined ? undefined : Number(rate);
  const startFrom = start === '' ? 'default' : start;
  const [reason, setReason] = useState('');
  const retryDelays = delays?.split(',').map((it) => it.trim()).filter(Boolean);
  const options = {
    'max-retries': retries === '' ? 'N' : retries,
    'retry-delays': retryDelays && (retryDelays.join(',') || 'default'),
    ordered: ordered?.toString(),
    'max-rate': maxRate?.toString(),
    'start-from': startFrom,
    'keep-unfinished': keepUnfinished?.toString(),
    reason: reason || undefined,
  };
  const endsKeeping = Boolean(settings.keepUnfinished) && keepUnfinished === false;
  const kept = /** @type {Foreseen<Loss>} */ (usePreview('DELETE', endsKeeping ? path('groups', name) : null));
  const limit = useLossLimit(kept.again);
  const run = async () => {
    const body = {
      maxRetries: retries === undefined ? undefined : Number(retries),
      retryDelays, ordered, maxRate, startFrom, keepUnfinished, reason: options.reason,
    };
    const query = {version: settings.version, expected: endsKeeping ? limit.of(kept.data?.messages) : undefined};
    await request('PUT', path('groups', name), {query, body});
    return t('group.edit.done', {name});
  };
  return html`<${Change} title=${t('group.edit.title', {name})} action=${t(endsKeeping ? 'group.keep.confirm' : 'group.edit.save')}
      danger=${endsKeeping} ready=${!endsKeeping || Boolean(kept.data)}
      command=${command(['group', 'update'], [name], options)} run=${run} refused=${limit.refused} close=${close}>
    <${Field} label=${t('group.retries.max')} name="max-retries" type="number" min="0" value=${retries ?? String(settings.maxRetries)}
      onChange=${setRetries} hint=${t('group.retries.hint')} required focus />
    <${Field} label=${t('group.delays')} name="retry-delays" onChange=${setDelays}
      value=${delays ?? settings.retryDelaysMs.map(delayText).join(', ')} placeholder="10s, 1m, 1h" hint=${t('group.delays.hint')} />
    <p>${t('group.edit.clients')}</p>
    <${Check} label=${t('group.ordered')} name="ordered" checked=${ordered ?? settings.ordered} onChange=${setOrdered} />
    <${Field} label=${t('group.rate')} name="max-rate" type="number" min="0" value=${rate ?? settings.attributes?.[MAX_RATE] ?? ''}
      onChange=${setRate} hint=${t('group.rate.hint')} />
    <${Field} label=${t('group.start')} name="start-from" value=${start ?? settings.startFrom ?? ''} onChange=${setStart}
      hint=${t('group.start.hint')} />
    <${Check} label=${t('group.keep')} name="keep-unfinished" checked=${keepUnfinished ?? settings.keepUnfinished}
      onChange=${setKeepUnfinished} />
    ${endsKeeping && html`<p class="callout">
      ${t('group.keep.off')} ${kept.data && t('group.keep.count', {count: kept.data.messages})}
    </p><${Problem} error=${kept.error} retry=${kept.again} />${limit.control}`}
    <${Field} label=${t('reason')} name="reason" value=${reason} onChange=${setReason} />
  <//>`;
}

/** @typedef {{messages: number, deadLetters: number, waitingForRetry: number, unread: number, members: string[], inUseForMs?: number,
 *   version: string}} Loss */

/** @param {{group: GroupAnswer, close: () => void}} props */
export function DeleteGroup({group, close}) {
  const {data: loss, error, again} = /** @type {Foreseen<Loss>} */ (
    usePreview('DELETE', path('groups', group.name)));
  const limit = useLossLimit(again);
  const run = async () => {
    await request('DELETE', path('groups', group.name), {query: {expected: limit.of(loss?.messages), version: loss?.version}});
    go(['groups']);
    return t('group.deleted', {name: group.name});
  };
  return html`<${Change} title=${t('group.delete.title', {name: group.name})} action=${t('group.delete')} danger
      ready=${loss?.members.length === 0}
      command=${command(['group', 'delete'], [group.name])} run=${run} refused=${limit.refused} close=${close}>
    <${Problem} error=${error} />
    ${loss && html`<p>
      <strong>${t('group.delete.effect', {...loss, members: 0})}</strong> ${t('group.delete.unread', {count: loss.unread})}
    </p>`}
    ${(loss?.members.length ?? 0) > 0 && html`<p class="callout">
      ${t('group.delete.members', {members: loss?.members.join(', ')})}
    </p>`}
    ${loss?.inUseForMs && html`<p class="callout">${t('group.delete.polling')}</p>`}
    ${limit.control}
  <//>`;
}
