// @ts-check
import {ApiError, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {draftStore} from '../app/drafts.js';
import {t} from '../app/i18n.js';
import {html, useEffect, useState} from '../app/preact.js';
import {may} from '../app/session.js';
import {useStore} from '../app/store.js';
import {Code} from '../parts/code.js';
import {Change, Check, Field} from '../parts/dialog.js';
import {download} from '../parts/download.js';
import {useLossLimit} from '../parts/loss-limit.js';
import {Problem} from '../parts/problem.js';
import {table} from '../parts/table.js';

const FILE_NAME = 'topology.yaml';

/**
 * @typedef {{action: string, object: string, removed: string[], added: string[], needsConfirmation: boolean,
 *   messages: number, unread: number, brokers?: string[], version: string}} ObjectChange
 * @typedef {{changes: ObjectChange[], unlisted: string[], notes: string[], complete: boolean}} Diff
 * @typedef {{yaml: string, prune: boolean, diff: Diff}} Comparison
 */

/** The file as the server has exported it, and its text with the user's edits. */
const draft = draftStore(/** @type {{file?: {yaml: string, notes: string[]}, yaml: string}} */ ({yaml: ''}));

/** @param {string} yaml */
function setYaml(yaml) {
  draft.set({...draft.get(), yaml});
}

function hasEdits() {
  const {file, yaml} = draft.get();
  return file !== undefined && file.yaml !== yaml;
}

addEventListener('beforeunload', (event) => hasEdits() && event.preventDefault());

/** @param {{diff: Diff}} props */
function Differences({diff}) {
  return html`
    ${diff.changes.length === 0 ? html`<p>${t('configuration.same')}</p>` : table({
      label: t('configuration.differences'),
      rows: diff.changes,
      keyOf: (it) => `${it.action} ${it.object}`,
      columns: [
        {title: t('configuration.action'), cell: (it) => t(`configuration.action.${it.action}`)},
        {title: t('configuration.object'), wrap: true, cell: (it) => (it.brokers ? `${it.object} (${it.brokers.join(', ')})` : it.object)},
        {title: t('configuration.settings'), wrap: true, cell: (it) => html`
          ${it.removed.map((line) => html`<code class="diff-removed">- ${line}</code>`)}
          ${it.added.map((line) => html`<code class="diff-added">+ ${line}</code>`)}
          ${it.messages > 0 && html`<strong>${t('topic.delete.effect', {messages: it.messages, unread: it.unread})}</strong>`}`},
      ],
    })}
    ${diff.notes.map((note) => html`<p>${note}</p>`)}
    ${diff.unlisted.length > 0 && html`<p class="muted">${t('configuration.unlisted', {count: diff.unlisted.length})}</p>`}`;
}

/**
 * Applies the compared file; the server refuses any change that the comparison did not show.
 *
 * @param {{comparison: Comparison, close: () => void}} props
 */
function ApplyDialog({comparison: {yaml, prune, diff}, close}) {
  const [reason, setReason] = useState('');
  const destructive = diff.changes.filter((it) => it.needsConfirmation);
  const limit = useLossLimit(() => {});
  const confirmed = Object.fromEntries(destructive.map((it) => [`${it.action} ${it.object}`, limit.of(it.unread)]));
  const versions = Object.fromEntries(diff.changes.map((it) => [it.object, it.version]));
  const run = async () => {
    for (let complete = false; !complete;) {
      ({complete} = await request('PUT', 'configuration', {body: {yaml, prune, confirmed, versions, reason}}));
    }
    draft.set({...draft.get(), file: {notes: [], ...draft.get().file, yaml}});
    return t('configuration.applied');
  };
  return html`<${Change} title=${t('configuration.apply.title', {count: diff.changes.length})} action=${t('configuration.apply')}
      danger=${destructive.length > 0} command=${command(['apply'], [FILE_NAME], {prune: prune ? '' : undefined})} run=${run}
      refused=${limit.refused} close=${close}>
    ${destructive.length > 0 && html`<p><strong>${t('configuration.destructive', {objects: destructive.map((it) => it.object).join(', ')})}</strong></p>`}
    ${limit.control}
    <${Field} label=${t('configuration.reason')} name="reason" value=${reason} onChange=${setReason} focus />
  <//>`;
}

/** Exports, compares and applies the configuration file. */
export function Configuration() {
  const {file, yaml} = useStore(draft);
  const notes = file?.notes;
  const [isEditing, setEditing] = useState(hasEdits);
  const [prune, setPrune] = useState(false);
  const [compared, setCompared] = useState(/** @type {Comparison | null} */ (null));
  const [isApplying, setApplying] = useState(false);
  const [error, setError] = useState(/** @type {ApiError | undefined} */ (undefined));
  /** @param {() => Promise<void>} action */
  const attempt = (action) => {
    setError(undefined);
    setCompared(null);
    action().catch((problem) => {
      if (!(problem instanceof ApiError)) {
        throw problem;
      }
      setError(problem);
    });
  };
  const load = () => attempt(async () => {
    const exported = await request('GET', 'configuration');
    draft.set({file: exported, yaml: exported.yaml});
  });
  const compare = () => attempt(async () => {
    setApplying(false);
    const body = {yaml, prune};
    const diff = await (may('OPERATE') ? request('PUT', 'configuration', {query: {preview: true}, body}) : request('POST', 'configuration/comparisons', {body}));
    setCompared({yaml, prune, diff});
  });
  /** @param {{target: HTMLInputElement}} event */
  const open = async ({target}) => {
    setYaml((await target.files?.[0]?.text()) ?? yaml);
    target.value = '';
  };
  useEffect(() => {
    if (!hasEdits()) {
      draft.set({yaml: ''});
      load();
    }
  }, []);
  const comparison = compared?.yaml === yaml && compared.prune === prune ? compared : null;
  return html`
    <div class="heading">
      <h1>${t('page.configuration')}</h1>
      <button type="button" onClick=${() => setEditing(!isEditing)}>${t(isEditing ? 'configuration.view' : 'configuration.edit')}</button>
      <button type="button" onClick=${load}>${t('configuration.load')}</button>
      <button type="button" disabled=${!notes} onClick=${() => download(FILE_NAME, [yaml])}>${t('configuration.download')}</button>
    </div>
    ${notes?.map((note) => html`<p>${note}</p>`)}
    ${notes && !isEditing && html`<figure class="body"><${Code} text=${yaml} syntax="YAML" /></figure>`}
    ${notes && isEditing && html`<${Field} label=${t('configuration.file')} name="yaml" value=${yaml} onChange=${setYaml}
      long rows="16" class="yaml" />`}
    ${notes && html`
      <label class="field"><span>${t('configuration.open')}</span><input type="file" accept=".yaml,.yml" onChange=${open} /></label>
      <${Check} label=${t('configuration.prune')} name="prune" checked=${prune} onChange=${setPrune} />
      <p class="buttons">
        <button type="button" onClick=${compare}>${t('configuration.compare')}</button>
        ${may('OPERATE') && html`<button type="button" class="primary" disabled=${!comparison?.diff.changes.length} onClick=${() => setApplying(true)}>${t('configuration.apply')}…</button>`}
      </p>`}
    ${hasEdits() && html`<p class="muted">${t('configuration.edited')}</p>`}
    <${Problem} error=${error} />
    ${comparison && html`<h2>${t('configuration.differences')}</h2><${Differences} diff=${comparison.diff} />`}
    ${comparison && isApplying && html`<${ApplyDialog} comparison=${comparison} close=${compare} />`}`;
}
