// @ts-check
import {path, request} from '../app/api.js';
import {draftStore} from '../app/drafts.js';
import {t} from '../app/i18n.js';
import {html, useLayoutEffect, useRef, useState} from '../app/preact.js';
import {go, href, route} from '../app/router.js';
import {mayChangeJobs} from '../app/session.js';
import {useStore} from '../app/store.js';
import {useApi} from '../app/use-api.js';
import {Field} from '../parts/dialog.js';
import {Problem} from '../parts/problem.js';
import {Split} from '../parts/split.js';
import {figure, table} from '../parts/table.js';
import {JobDetails, JobState, SaveJob} from './sql-job.js';
import {TrialResults, useTrial} from './sql-trial.js';

const REFRESH_MS = 5000;

/** The editor's content, which survives a visit to another page. `job` is the job being edited. */
const draft = draftStore(/** @type {{script: string, job?: Job}} */ ({script: ''}));

/** The SQL editor and the list of jobs. */
export function Sql() {
  const {path: [name]} = useStore(route);
  const {data, error, reload} = /** @type {Answer<{jobs: Job[]}>} */ (useApi('jobs', {every: REFRESH_MS}));
  const edit = (/** @type {Job} */ job) => {
    draft.set({script: job.script, job});
    go(['sql']);
  };
  const list = html`
    <h1>${t('page.sql')}</h1>
    ${!name && html`<${ScriptEditor} saved=${reload} />`}
    <${Problem} error=${error} retry=${reload} />
    ${data && data.jobs.length > 0 && html`<h2>${t('sql.jobs')}</h2>${table({
      label: t('sql.jobs'),
      rows: data.jobs,
      keyOf: (it) => it.name,
      link: (it) => href(['sql', it.name]),
      isOpen: (it) => it.name === name,
      columns: [
        {title: t('sql.job'), wrap: true, sort: (it) => it.name, cell: (it) => it.name},
        {title: t('tx.state'), sort: (it) => it.state, cell: (it) => html`<${JobState} state=${it.state} />`},
        {title: t('group.behind'), numeric: true, sort: (it) => it.lag, cell: (it) => figure(it.lag)},
        {title: t('sql.version'), spare: true, numeric: true, sort: (it) => it.version, cell: (it) => it.version},
      ],
    })}`}`;
  return html`<${Split} list=${list} back=${href(['sql'])}
    details=${name && html`<${JobDetails} key=${name} name=${name} changed=${reload} edit=${edit} />`} />`;
}

/** @param {{saved: () => void}} props */
function ScriptEditor({saved}) {
  const {script, job} = useStore(draft);
  const {trial, start, stop} = useTrial();
  const [isSaving, setSaving] = useState(false);
  const area = useRef(/** @type {HTMLTextAreaElement | null} */ (null));
  const setScript = (/** @type {string} */ text) => draft.set({...draft.get(), script: text});
  const onKeyDown = (/** @type {KeyboardEvent} */ event) => {
    if (event.key === 'Enter' && (event.ctrlKey || event.metaKey)) {
      start(script, false);
    }
  };
  useLayoutEffect(() => {
    if (area.current && trial?.error) {
      selectPlace(area.current, trial.error.message);
    }
  }, [trial?.error]);
  const finish = () => {
    draft.set({script});
    saved();
  };
  const isEmpty = script.trim() === '';
  return html`
    <p class="muted">${t('sql.hint')}</p>
    <div class="sql-editor">
      <textarea ref=${area} name="script" aria-label=${t('sql.script')} spellcheck=${false} value=${script}
        placeholder="SELECT * FROM orders" onKeyDown=${onKeyDown}
        onInput=${(/** @type {any} */ event) => setScript(event.target.value)}></textarea>
      <${TopicPicker} insert=${(/** @type {string} */ text) => setScript(`${text.trimEnd()}\n${draft.get().script}`)} />
    </div>
    <p class="buttons below-table">
      <button type="button" class="primary" title="Ctrl+Enter" disabled=${isEmpty}
        onClick=${() => start(script, false)}>${t('sql.try')}</button>
      ${trial?.isRunning
        ? html`<button type="button" onClick=${stop}>${t('sql.stop')}</button>`
        : html`<button type="button" disabled=${isEmpty} onClick=${() => start(script, true)}>${t('sql.follow')}</button>`}
      ${mayChangeJobs() && html`<button type="button" disabled=${isEmpty} onClick=${() => setSaving(true)}>${t('sql.save')}…</button>`}
    </p>
    ${trial && html`<${TrialResults} trial=${trial} />`}
    ${isSaving && html`<${SaveJob} script=${script} job=${job} saved=${finish} close=${() => setSaving(false)} />`}`;
}

/**
 * Selects the word at the line and column that an error names.
 *
 * @param {HTMLTextAreaElement} area
 * @param {string} message
 */
function selectPlace(area, message) {
  const place = /^line (\d+), column (\d+)/.exec(message);
  if (place) {
    const before = area.value.split('\n').slice(0, Number(place[1]) - 1);
    const start = before.reduce((sum, line) => sum + line.length + 1, Number(place[2]) - 1);
    area.setSelectionRange(start, start + (/^\w+/.exec(area.value.slice(start))?.[0].length ?? 1));
    area.focus();
  }
}

/** @param {{insert: (statement: string) => void}} props */
function TopicPicker({insert}) {
  const [search, setSearch] = useState('');
  const [state, setState] = useState(/** @type {{isBusy?: boolean, error?: any}} */ ({}));
  const {data} = /** @type {Answer<{topics: Array<{name: string}>}>} */ (useApi('topics', {query: {search, limit: 50}}));
  const describe = (/** @type {string} */ topic) => {
    setState({isBusy: true});
    request('GET', path('topics', topic, 'columns')).then(({statement}) => {
      setState({});
      insert(statement);
    }, (error) => setState({error}));
  };
  return html`<div class="sql-topics" aria-busy=${state.isBusy}>
    <${Field} label=${t('sql.topics')} name="topic" type="search" value=${search} onChange=${setSearch} />
    <${Problem} error=${state.error} />
    ${data?.topics.map(({name}) =>
      html`<button type="button" key=${name} disabled=${state.isBusy} onClick=${() => describe(name)}>${name}</button>`)}
  </div>`;
}
