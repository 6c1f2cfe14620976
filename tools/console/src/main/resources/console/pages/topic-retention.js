// @ts-check
import {path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {absolute} from '../app/format.js';
import {t} from '../app/i18n.js';
import {html, useEffect, useState} from '../app/preact.js';
import {usePreview} from '../app/use-api.js';
import {Change, Check, Field} from '../parts/dialog.js';
import {useLossLimit} from '../parts/loss-limit.js';
import {Problem} from '../parts/problem.js';

/** A preview reads messages, so it waits for a pause in the typing. */
const PREVIEW_DELAY_MS = 400;

/**
 * Describes a retention in a few words.
 *
 * @param {Retention | undefined} retention absent if the server is of an earlier release
 */
export function retentionText(retention) {
  if (!retention) {
    return '';
  }
  const age = retention.maxAge === 'forever' ? t('retention.forever') : retention.maxAge;
  return [
    retention.defaultAge ? t('retention.default', {age}) : age,
    retention.maxSize && t('retention.at.most', {size: retention.maxSize}),
    retention.compact && t('retention.compacted'),
  ].filter(Boolean).join(', ');
}

/** @param {Retention} retention */
function fieldsOf(retention) {
  return {
    maxAge: retention.defaultAge ? '' : retention.maxAge,
    maxSize: retention.maxSize ?? '',
    compact: retention.compact,
    compactionKey: retention.compactionKey ?? 'any',
    compactionLag: retention.compactionLag ?? '',
    tombstoneRetention: retention.tombstoneRetention ?? '',
  };
}

/**
 * Returns the members of the request: only the edited fields, of which an empty one is reset.
 *
 * @param {Record<string, string | boolean>} before
 * @param {Record<string, string | boolean>} fields
 * @returns {Record<string, any>}
 */
function changesOf(before, fields) {
  const names = fields.compact ? Object.keys(fields) : ['maxAge', 'maxSize', 'compact'];
  return Object.fromEntries(names
    .filter((name) => fields[name] !== before[name])
    .map((name) => [name, fields[name] === '' ? 'default' : fields[name]]));
}

/**
 * @param {string} name
 * @param {Record<string, any>} changes
 */
function commandOf(name, changes) {
  return command(['topic', 'update'], [name], {
    'retention': changes.maxAge,
    'retention-size': changes.maxSize,
    'compact': changes.compact === true ? '' : undefined,
    'no-compact': changes.compact === false ? '' : undefined,
    'compaction-key': changes.compactionKey,
    'compaction-lag': changes.compactionLag,
    'tombstone-retention': changes.tombstoneRetention,
  });
}

/**
 * Edits the retention. The change can be applied only while its preview is shown.
 *
 * @param {{name: string, retention: Retention, close: () => void}} props
 */
export function ChangeRetention({name, retention, close}) {
  const [before] = useState(fieldsOf(retention));
  const [fields, setFields] = useState(before);
  const [settled, setSettled] = useState(before);
  useEffect(() => {
    const timer = setTimeout(() => setSettled(fields), PREVIEW_DELAY_MS);
    return () => clearTimeout(timer);
  }, [fields]);
  const changes = changesOf(before, fields);
  const isChanged = Object.keys(changes).length > 0;
  const body = {retention: changes};
  const preview = /** @type {Foreseen<{retention?: RetentionLoss, unread: number, version: string}>} */ (
    usePreview('PUT', isChanged && settled === fields ? path('topics', name) : null, {query: {preview: true}, body}));
  const loss = preview.data?.retention;
  const limit = useLossLimit(preview.again);
  const run = async () => {
    const expected = loss?.needsConfirmation ? limit.of(preview.data?.unread) : undefined;
    await request('PUT', path('topics', name), {query: {expected, version: preview.data?.version}, body});
    return t('topic.changed', {name});
  };
  const bind = (/** @type {keyof typeof fields} */ field) => ({
    name: field,
    label: t(`retention.${field}`),
    value: fields[field],
    onChange: (/** @type {string | boolean} */ value) => setFields({...fields, [field]: value}),
  });
  return html`<${Change} title=${t('retention.title', {name})} action=${t('topic.change')} danger=${loss?.needsConfirmation}
      ready=${Boolean(preview.data)} command=${isChanged ? commandOf(name, changes) : undefined} run=${run}
      refused=${limit.refused} close=${close}>
    <${Field} ...${bind('maxAge')} hint=${t('retention.maxAge.hint')} focus />
    <${Field} ...${bind('maxSize')} hint=${t('retention.maxSize.hint')} />
    <${Check} ...${bind('compact')} checked=${fields.compact} />
    ${fields.compact && html`
      <${Field} ...${bind('compactionKey')}
        options=${[['any', t('retention.key.any')], ['keys', 'KEYS'], ['ordering-key', t('retention.key.ordering')]]} />
      <${Field} ...${bind('compactionLag')} placeholder="10m" />
      <${Field} ...${bind('tombstoneRetention')} placeholder="1d" />`}
    <${Problem} error=${preview.error} />
    ${isChanged && !preview.data && !preview.error && html`<p class="muted">${t('loading')}</p>`}
    ${loss && html`<${Deletions} loss=${loss} />`}
    ${limit.control}
  <//>`;
}

/** @param {{loss: RetentionLoss}} props */
function Deletions({loss}) {
  const {messages, unread, oldestRemaining, compaction} = loss;
  return html`
    <p><strong>${t('topic.delete.effect', {messages, unread})}</strong> ${loss.estimated && t('retention.estimated')}</p>
    ${Object.entries(loss.unreadByGroup).map(([group, count]) => html`<p>${t('retention.unread', {group, count})}</p>`)}
    ${oldestRemaining && html`<p>${t('retention.oldest', {time: absolute(oldestRemaining)})}</p>`}
    ${compaction && html`<p>
      ${t('retention.sample', {superseded: compaction.superseded, examined: compaction.examined, keyless: compaction.withoutKey})}
      ${' '}${!compaction.complete && t('retention.sample.more')}
    </p>`}`;
}
