// @ts-check
import {path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {absolute, bytes} from '../app/format.js';
import {number, t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {go} from '../app/router.js';
import {may} from '../app/session.js';
import {useApi, usePreview} from '../app/use-api.js';
import {Change, Field} from '../parts/dialog.js';
import {Flow} from '../parts/flow.js';
import {behindFor} from '../parts/lag.js';
import {Mark} from '../parts/marks.js';
import {Problem} from '../parts/problem.js';
import {figure, table} from '../parts/table.js';
import {Timestamp} from '../parts/time.js';

const LOOK_EVERY_MS = 3000;

/** One bad release can park many tasks for one reason. */
const MAX_PARKED_SHOWN = 5;

/** @type {Record<string, import('../parts/marks.js').MarkState>} */
const MARKS = {RUNNING: 'WELL', STOPPED: 'NEXT', BEHIND: 'LOOK'};

/** @param {{state: string}} props */
export function StreamState({state}) {
  return html`<span class="state"><${Mark} state=${MARKS[state] ?? 'ACT'} />${t(`stream.state.${state}`)}</span>`;
}

/** @param {{brokers: StreamList['silent']}} props */
export function Silent({brokers}) {
  return brokers.map((it) => html`<p class="callout">${t('stream.silent', {...it})}</p>`);
}

/**
 * A stream application's details.
 *
 * @param {{name: string, changed: () => void}} props
 */
export function StreamDetails({name, changed}) {
  const {data, error, reload} = /** @type {Answer<StreamAnswer>} */ (useApi(path('streams', name), {every: LOOK_EVERY_MS}));
  const [dialog, setDialog] = useState(/** @type {{verb: string, task?: StreamTask} | null} */ (null));
  if (!data) {
    return html`<${Problem} error=${error} retry=${reload} />`;
  }
  const {application: it, shares, tasks} = data;
  const parked = tasks.filter((task) => task.progress?.parked);
  const close = () => {
    setDialog(null);
    reload();
    changed();
  };
  const button = (/** @type {string} */ verb, task = /** @type {StreamTask | undefined} */ (undefined)) =>
    html`<button type="button" onClick=${() => setDialog({verb, task})}>${t(`stream.${verb}`)}…</button>`;
  const warnings = [
    it.state === 'HALF_RESET' && t('stream.half'),
    it.instances.length === 0 && it.lag > 0 && t('stream.unserved'),
    ...data.missingInputs.map((topic) => t('stream.missing', {topic})),
    ...shares.map(({broker, refusal}) => refusal && t('stream.refused', {broker, refusal})),
    ...shares.map(({broker, stall}) => stall && t('stream.stalled', {broker, stall})),
  ];
  return html`
    <h2>${name}</h2>
    <p class="facts"><${StreamState} state=${it.state} /></p>
    <${Silent} brokers=${data.silent} />
    ${warnings.filter(Boolean).map((text) => html`<p class="callout wrap">${text}</p>`)}
    ${parked.slice(0, MAX_PARKED_SHOWN).map((task) => html`<div class="callout" key=${task.broker + task.name}>
      <${Parked} task=${task} />
      ${may('OPERATE') && html`<p class="buttons">${button('retry', task)}${button('skip', task)}</p>`}
    </div>`)}
    ${parked.length > MAX_PARKED_SHOWN && html`<p>${t('stream.parked.more', {count: parked.length - MAX_PARKED_SHOWN})}</p>`}
    <dl class="properties">
      <dt>${t('group.behind')}</dt><dd>${t('stream.lag', {count: it.lag})}</dd>
      <dt>${t('group.oldest')}</dt><dd>${behindFor(it.lagMs)}</dd>
      <dt>${t('stream.watermark')}</dt><dd>${behindFor(it.watermarkAgeMs)}</dd>
      <dt>${t('stream.events')}</dt><dd>${t('stream.counts', {events: it.events, late: it.late, failed: it.failed})}</dd>
      <dt>${t('stream.instances')}</dt>
      <dd>${it.instances.length > 0 ? it.instances.map((id, at) => html`<div>#${at + 1} ${id}</div>`) : 0}</dd>
    </dl>
    ${may('OPERATE') && html`<p class="buttons">${parked.length > 1 && button('retry-all')}${button('reset')}</p>`}
    <h3>${t('stream.steps')}</h3>
    <${Flow} drawing=${data.drawing} marked=${parked.map((task) => task.progress?.parked?.step)} />
    <details><summary>Mermaid</summary><pre>${data.drawing}</pre></details>
    <h3>${t('stream.limits')}</h3>
    ${table({
      label: t('stream.limits'),
      rows: shares,
      keyOf: (share) => share.broker,
      columns: [
        {title: t('broker'), cell: (share) => share.broker},
        {title: t('stream.rows'), cell: (share) => `${number(share.stateRows)} / ${number(share.maxStateRows)}`},
        {title: t('stream.size'), cell: (share) => `${bytes(share.stateBytes)} / ${bytes(share.maxStateBytes)}`},
      ],
    })}
    <h3>${t('stream.tasks')}</h3>
    <div class="wide" tabindex="0">${taskTable(data, [...new Set([...parked, ...tasks])])}</div>
    ${dialog?.verb === 'reset' ? html`<${Reset} name=${name} close=${close} />`
      : dialog && html`<${Resume} name=${name} ...${dialog} close=${close} />`}`;
}

/** @param {{task: StreamTask}} props */
function Parked({task: {name, broker, progress}}) {
  const {step, origin, cause, at} = progress?.parked ?? {};
  return html`<p class="wrap"><strong>${t('stream.parked', {name, broker, step})}</strong> <${Timestamp} at=${at} /><br />${origin}</p>
    <p class="wrap"><code>${cause}</code></p>`;
}

/**
 * @param {StreamAnswer} answer
 * @param {StreamTask[]} rows
 */
function taskTable({application: {instances, homes}}, rows) {
  const owner = (/** @type {string=} */ id) => (id ? html`<span title=${id}>#${instances.indexOf(id) + 1}</span>` : figure(null));
  return table({
    label: t('stream.tasks'),
    rows,
    keyOf: (it) => it.broker + it.name,
    columns: [
      {title: t('stream.task'), sort: (it) => it.name, cell: (it) => html`<span class="state">${it.progress?.parked && html`<${Mark} state="ACT" />`}${it.name}</span>`},
      ...(homes.length > 1 ? [{title: t('broker'), cell: (/** @type {StreamTask} */ it) => html`<span class="state">${it.broker}</span>`}] : []),
      {title: t('stream.owner'), sort: (it) => it.progress?.owner, cell: (it) => owner(it.progress?.owner)},
      {title: t('group.behind'), numeric: true, sort: (it) => it.lag, cell: (it) => figure(it.lag)},
      {title: t('group.oldest'), numeric: true, sort: (it) => it.lagMs, cell: (it) => behindFor(it.lagMs)},
      {title: t('stream.watermark'), numeric: true, cell: ({progress: it}) =>
        html`<span title=${it?.watermark && absolute(it.watermark)}>${behindFor(it?.watermarkAgeMs)}</span>`},
      {title: t('stream.events'), numeric: true, sort: (it) => it.progress?.events, cell: (it) => figure(it.progress?.events)},
      {title: t('stream.late'), numeric: true, sort: (it) => it.progress?.late, cell: (it) => figure(it.progress?.late)},
      {title: t('stream.failed'), numeric: true, sort: (it) => it.progress?.failed, cell: (it) => figure(it.progress?.failed)},
    ],
  });
}

/**
 * Resumes a task only if it is still parked at the event shown.
 *
 * @param {{name: string, verb: string, task?: StreamTask, close: () => void}} props
 */
function Resume({name, verb, task, close}) {
  const [reason, setReason] = useState('');
  const skip = verb === 'skip';
  const which = {task: task?.name, reason: reason || undefined};
  const run = async () => {
    const body = {...which, skip, origin: task?.progress?.parked?.origin};
    const {tasks} = await request('POST', path('streams', name, 'resume'), {query: {broker: task?.broker}, body});
    return tasks.length > 0 ? t('stream.resumed', {count: tasks.length}) : t('stream.resumed.none');
  };
  return html`<${Change} title=${t(`stream.${verb}`)} action=${t(`stream.${verb}`)} danger=${skip} run=${run} close=${close}
      command=${command(['streams', 'resume'], [name], {...which, broker: task?.broker, skip: skip ? '' : undefined})}>
    ${task && html`<${Parked} task=${task} />`}
    <p>${t(skip ? 'stream.skip.effect' : 'stream.retry.effect')}</p>
    <${Field} label=${t('reason')} name="reason" value=${reason} onChange=${setReason} />
  <//>`;
}

/** @param {{name: string, close: () => void}} props */
function Reset({name, close}) {
  const [reason, setReason] = useState('');
  const reset = path('streams', name, 'reset');
  const {data, error, again} = /** @type {Foreseen<{stateRows: number}>} */ (usePreview('POST', reset, {body: {}}));
  const why = {reason: reason || undefined};
  const run = async () => {
    await request('POST', reset, {body: why});
    go(['streams']);
    return t('stream.reset.done', {name});
  };
  return html`<${Change} title=${t('stream.reset.title', {name})} action=${t('stream.reset')} danger ready=${Boolean(data)}
      command=${command(['streams', 'reset'], [name], why)} run=${run} refused=${again} close=${close}>
    <${Problem} error=${error} />
    ${data && html`<p><strong>${t('stream.reset.effect', {count: data.stateRows})}</strong> ${t('stream.reset.more')}</p>`}
    <${Field} label=${t('reason')} name="reason" value=${reason} onChange=${setReason} />
  <//>`;
}
