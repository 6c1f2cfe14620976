// @ts-check
import {path, request, session} from '../app/api.js';
import {command} from '../app/commands.js';
import {t} from '../app/i18n.js';
import {html, useEffect, useState} from '../app/preact.js';
import {go, href} from '../app/router.js';
import {may, mayChangeJobs} from '../app/session.js';
import {useApi, usePreview} from '../app/use-api.js';
import {Change, Check, Field} from '../parts/dialog.js';
import {useLossLimit} from '../parts/loss-limit.js';
import {Mark} from '../parts/marks.js';
import {Problem} from '../parts/problem.js';
import {figure, table} from '../parts/table.js';
import {Timestamp} from '../parts/time.js';

const REFRESH_MS = 2000;

/** A preview compiles the script, so the dialog waits for a pause in typing. */
const PREVIEW_DELAY_MS = 400;

/** @type {Record<string, import('../parts/marks.js').MarkState>} */
const MARKS = {RUNNING: 'WELL', STOPPED: 'NEXT', STARTING: 'HELD', RETRYING: 'LOOK'};

const STORE_LISTS = /** @type {const} */ (['keptState', 'newState', 'droppedState', 'unboundedState']);

/** @param {{state: string}} props */
export function JobState({state}) {
  return html`<span class="state"><${Mark} state=${MARKS[state] ?? 'ACT'} />${t(`sql.state.${state}`)}</span>`;
}

/** @param {{name: string, changed: () => void, edit: (job: Job) => void}} props */
export function JobDetails({name, changed, edit}) {
  const {data: job, error, reload} = /** @type {Answer<Job>} */ (useApi(path('jobs', name), {every: REFRESH_MS}));
  const [verb, setVerb] = useState('');
  useEffect(() => void changed(), [job?.state]);
  if (!job) {
    return html`<${Problem} error=${error} retry=${reload} />`;
  }
  const close = () => {
    setVerb('');
    reload();
  };
  const topics = (/** @type {string} */ label, /** @type {string[]} */ names) => names.length > 0
    && html`<dt>${label}</dt><dd>${names.map((it, i) => [i > 0 && ', ', html`<a href=${href(['topics', it])}>${it}</a>`])}</dd>`;
  const errors = [
    job.error,
    ...job.defects.map((cause) => t('sql.defect', {cause})),
    ...job.missingTopics.map((topic) => t('stream.missing', {topic})),
    job.failed > 0 && t('sql.failed', {count: job.failed}),
    job.late > 0 && t('sql.late', {count: job.late}),
    job.unmatched > 0 && t('sql.unmatched', {count: job.unmatched}),
    ...job.deliveries.flatMap((it) => [it.error, it.lastRejection].map((text) => text && `${it.table}: ${text}`)),
  ];
  return html`
    <h2>${name}</h2>
    <p class="facts">
      <${JobState} state=${job.state} />
      ${job.inputs.length > 0 && html`<a href=${href(['streams', name])}>${t('sql.tasks')}</a>`}
      <a href=${href(['audit'], {action: 'job.', subject: name})}>${t('sql.versions')}</a>
    </p>
    ${errors.filter(Boolean).map((text) => html`<p class="callout wrap">${text}</p>`)}
    <p class="buttons">
      <button type="button" onClick=${() => edit(job)}>${t('sql.edit')}</button>
      ${mayChangeJobs() && [...(job.state === 'PARKED' ? ['start'] : []), ['STOPPED', 'FAILED'].includes(job.state) ? 'start' : 'stop', 'delete'].map((it) =>
        html`<button type="button" onClick=${() => setVerb(it)}>${t(`sql.${it}`)}…</button>`)}
    </p>
    <dl class="properties">
      <dt>${t('sql.version')}</dt><dd>${job.version}, <${Timestamp} at=${job.appliedAt} /></dd>
      ${job.owner && html`<dt>${t('sql.owner')}</dt><dd>${job.owner}</dd>`}
      ${topics(t('sql.reads'), job.inputs)}
      ${topics(t('sql.writes'), job.outputs)}
    </dl>
    ${job.deliveries.length > 0 && table({
      label: t('sql.destination'),
      rows: job.deliveries,
      keyOf: (it) => it.table,
      link: (it) => href(['groups', it.group]),
      columns: [
        {title: t('sql.table'), wrap: true, sort: (it) => it.table, cell: (it) => it.table},
        {title: t('sql.destination'), wrap: true, sort: (it) => it.destination, cell: (it) => it.destination},
        {title: t('group.behind'), numeric: true, sort: (it) => it.lag, cell: (it) => figure(it.lag)},
      ],
    })}
    <h3>${t('sql.script')}</h3>
    <pre>${job.script}</pre>
    ${verb && html`<${ControlJob} name=${name} verb=${verb} changed=${changed} close=${close} />`}`;
}

/** @param {{name: string, verb: string, changed: () => void, close: () => void}} props */
function ControlJob({name, verb, changed, close}) {
  const [reason, setReason] = useState('');
  const isDeletion = verb === 'delete';
  const {data: loss, error, again} = /** @type {Foreseen<{unfinished: number, contentVersion: string}>} */ (
    usePreview('DELETE', isDeletion ? path('jobs', name) : null));
  const limit = useLossLimit(again);
  const run = async () => {
    if (!isDeletion) {
      const {state} = await request('POST', path('jobs', name, verb), {query: {reason}});
      return `${name}: ${t(`sql.state.${state}`)}`;
    }
    await request('DELETE', path('jobs', name), {query: {expected: limit.of(loss?.unfinished), contentVersion: loss?.contentVersion, reason}});
    changed();
    go(['sql']);
    return t('sql.deleted', {name});
  };
  return html`<${Change} title=${`${t(`sql.${verb}`)} ${name}`} action=${t(`sql.${verb}`)} danger=${isDeletion}
    ready=${!isDeletion || Boolean(loss)} refused=${limit.refused}
    command=${command(['sql', verb], [name], {reason: reason || undefined})} run=${run} close=${close}>
    ${isDeletion && html`<p>${t('sql.delete.more')}</p>`}
    <${Problem} error=${error} retry=${again} />
    ${loss && html`<p><strong>${t('sql.loss', {count: loss.unfinished})}</strong></p>`}
    ${limit.control}
    <${Field} label=${t('reason')} name="reason" value=${reason} onChange=${setReason} />
  <//>`;
}

/**
 * Shows the effect of applying a script, and applies the script. Replacing a job needs the user's consent, which
 * holds for one name and one stored version.
 *
 * @param {{script: string, job?: Job, saved: () => void, close: () => void}} props
 */
export function SaveJob({script, job, saved, close}) {
  const choosesOwner = Boolean(session.get()?.user) && may('ADMIN');
  const [form, setForm] = useState({name: job?.name ?? '', from: '', owner: (choosesOwner && job?.owner) || '', reset: false, partial: false});
  const [settled, setSettled] = useState(form);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(form), PREVIEW_DELAY_MS);
    return () => clearTimeout(timer);
  }, [form]);
  const {name, reset} = settled;
  const body = {script, reset, allowPartial: settled.partial || undefined, from: settled.from || undefined, owner: settled.owner || undefined};
  const preview = usePreview('PUT', name ? path('jobs', name) : null, {body});
  const effect = /** @type {JobChangeResult | undefined} */ (preview.data);
  const limit = useLossLimit(preview.again);
  const set = (/** @type {string} */ key) => (/** @type {string | boolean} */ value) => setForm({...form, [key]: value});
  const [consent, setConsent] = useState('');
  const replaced = effect?.changed && effect.contentVersion !== 'none' ? `${name} ${effect.contentVersion}` : '';
  const stored = /** @type {Answer<Job>} */ (useApi(replaced ? path('jobs', name) : null));
  useEffect(() => void stored.reload(), [replaced]);
  const isOutdated = job?.name === name && stored.data && stored.data.script !== job.script;
  const run = async () => {
    await request('PUT', path('jobs', name), {
      query: {expected: limit.of(effect?.unfinished)}, body: {...body, contentVersion: effect?.contentVersion},
    });
    saved();
    go(['sql', name]);
    return t('sql.saved', {name});
  };
  const options = {from: body.from, as: body.owner, reset: reset ? '' : undefined, 'allow-partial': settled.partial ? '' : undefined};
  return html`<${Change} title=${t('sql.save')} action=${t('sql.apply')} run=${run} refused=${limit.refused} close=${close}
    ready=${Boolean(effect) && settled === form && (!replaced || consent === replaced)}
    danger=${reset || settled.partial || Boolean(effect?.droppedState.length || effect?.unfinished)}
    command=${name && command(['sql', 'apply'], [name, `${name}.sql`], options)}>
    <${Field} label=${t('sql.job')} name="name" value=${form.name} onChange=${set('name')} required focus />
    <${Field} label=${t('sql.from')} name="from" value=${form.from} onChange=${set('from')} hint=${t('sql.from.hint')} />
    ${choosesOwner && html`<${Field} label=${t('sql.owner')} name="owner" value=${form.owner} onChange=${set('owner')}
      placeholder=${session.get()?.user} />`}
    <${Check} label=${t('sql.reset')} name="reset" checked=${form.reset} onChange=${set('reset')} />
    <${Check} label=${t('sql.partial')} name="partial" checked=${form.partial} onChange=${set('partial')} />
    <${Problem} error=${preview.error} retry=${preview.again} />
    ${replaced && html`
      ${isOutdated && html`<p class="callout">${t('sql.outdated', {name})}</p>`}
      <details><summary>${t('sql.replaced', {name})}</summary><pre>${stored.data?.script}</pre></details>
      <${Check} label=${t('sql.replace', {name})} name="replace" checked=${consent === replaced}
        onChange=${(/** @type {boolean} */ checked) => setConsent(checked ? replaced : '')} />`}
    ${effect && html`
      <p>${t('sql.effect', {version: effect.version, waiting: effect.waiting})}</p>
      ${STORE_LISTS.filter((it) => effect[it].length > 0).map((it) =>
        html`<p class="wrap">${t(`sql.stores.${it}`)}: ${effect[it].join(', ')}</p>`)}
      ${effect.warnings.map((text) => html`<p class="callout wrap">${text}</p>`)}
      ${effect.unfinished > 0 && html`<p><strong>${t('sql.loss', {count: effect.unfinished})}</strong></p>`}`}
    ${limit.control}
  <//>`;
}
