// @ts-check
import {ALL_BROKERS, broker, path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {t} from '../app/i18n.js';
import {html, useEffect, useState} from '../app/preact.js';
import {may} from '../app/session.js';
import {usePreview} from '../app/use-api.js';
import {Change, Check, Field} from '../parts/dialog.js';
import {download} from '../parts/download.js';
import {Problem} from '../parts/problem.js';

/**
 * @typedef {{count: number, groups?: string[], resentBefore?: number, superseded?: number, handled?: number, nextCursor?: string, previewCursor?: string}} Result
 * @typedef {{messages?: Array<{broker?: string, queue: number, offset: number}>, all?: Record<string, string | undefined>}} Selection
 * @typedef {'resend' | 'move' | 'export' | 'purge'} Action
 */

/** The browser holds an export in memory. */
const MAX_EXPORT_CHARACTERS = 200_000_000;

/**
 * The buttons for a selection of dead letters, and their dialogs.
 *
 * @param {{group: string, selection: Selection, done: () => void}} props `done` is called after a change
 */
export function DeadLetterActions({group, selection, done}) {
  const [open, setOpen] = useState(/** @type {{action: Action, selection: Selection} | null} */ (null));
  /** @type {Action[]} */
  const actions = may('OPERATE') ? ['resend', 'move', 'export', 'purge'] : ['export'];
  return html`
    ${actions.map((action) => html`<button type="button" class=${action === 'purge' ? 'danger' : undefined}
      onClick=${() => setOpen({action, selection})}>${t(`letter.${action}`)}…</button>`)}
    ${open && html`<${open.action === 'export' ? ExportDialog : ChangeDialog} group=${group} action=${open.action}
      selection=${open.selection} done=${done} close=${() => setOpen(null)} />`}`;
}

/**
 * @param {Action} action
 * @param {string} group
 * @param {Selection} selection
 * @param {Record<string, string | undefined>} options
 */
function commandOf(action, group, {messages = [], all}, options) {
  // Positions belong to one broker, so each broker of a selection needs its own command.
  const brokers = all ? [undefined] : [...new Set(messages.map((it) => it.broker))];
  return brokers.map((name) => {
    const positions = messages.filter((it) => it.broker === name).map(({queue, offset}) => `${queue}-${offset}`);
    return command(['dead-letter', action], [group, ...positions], {
      ...(all && {all: '', ...all}),
      ...options,
      ...(options.output && brokers.length > 1 && {output: `${name}-${options.output}`}),
      broker: name ?? broker.get() ?? undefined,
    });
  }).join(' && ');
}

/**
 * Resends, moves or purges dead letters, after a preview.
 *
 * @param {{group: string, action: Action, selection: Selection, done: () => void, close: () => void}} props
 */
export function ChangeDialog({group, action, selection, done, close}) {
  const [again, setAgain] = useState(false);
  const [superseded, setSuperseded] = useState(false);
  const [handled, setHandled] = useState(false);
  const [topic, setTopic] = useState('');
  const [reason, setReason] = useState('');
  const route = path('dead-letters', group, `${action}s`);
  const body = {
    ...selection,
    again: again || undefined,
    superseded: superseded || undefined,
    handled: handled || undefined,
    targetTopic: topic.trim() || undefined,
  };
  // A position that names its broker must not be applied to the broker of the filter.
  const query = {broker: selection.messages?.[0]?.broker && ALL_BROKERS};
  const preview = /** @type {Foreseen<Result>} */ (
    usePreview('POST', action === 'move' && !body.targetTopic ? null : route, {query, body}));
  const {data} = preview;

  const run = async () => {
    let count = 0;
    /** @type {Result} */
    let last = {count: 0, nextCursor: data?.previewCursor};
    do {
      last = await request('POST', route, {
        query,
        body: {...body, reason: reason || undefined, cursor: last.nextCursor, expected: data?.count},
      });
      count += last.count;
    } while (last.nextCursor);
    done();
    return t(`letter.${action}.done`, {count});
  };

  const equivalent = commandOf(action, group, selection, {
    'target-topic': body.targetTopic,
    again: again ? '' : undefined,
    superseded: superseded ? '' : undefined,
    handled: handled ? '' : undefined,
    reason: reason || undefined,
  });
  return html`<${Change} title=${t(`letter.${action}.title`, {group})} action=${t(`letter.${action}`)} danger=${action === 'purge'}
      ready=${(data?.count ?? 0) > 0} command=${equivalent} run=${run} refused=${preview.again} close=${close}>
    ${action === 'move' && html`<${Field} label=${t('letter.target')} name="targetTopic" value=${topic} onChange=${setTopic} required focus />`}
    <${Problem} error=${preview.error} />
    ${data && html`<p class="effect">
      <strong>${t(`letter.${action}.effect`, {count: data.count})}</strong> ${t(`letter.${action}.note`, {group})}
      ${(data.groups?.length ?? 0) > 0 && html` ${t('letter.groups', {groups: data.groups?.join(', ')})}`}
    </p>`}
    ${(again || (data?.resentBefore ?? 0) > 0) && html`<${Check} name="again" checked=${again} onChange=${setAgain}
      label=${again ? t('resend.again') : t('resend.before', {count: data?.resentBefore})} />`}
    ${(superseded || (data?.superseded ?? 0) > 0) && html`<${Check} name="superseded" checked=${superseded} onChange=${setSuperseded}
      label=${t('letter.superseded')} />`}
    ${(handled || (data?.handled ?? 0) > 0) && html`<${Check} name="handled" checked=${handled} onChange=${setHandled}
      label=${handled ? t('letter.handled.include') : t('letter.handled.omitted', {count: data?.handled})} />`}
    <${Field} label=${t('reason')} name="reason" value=${reason} onChange=${setReason} focus=${action !== 'move'} />
  <//>`;
}

/**
 * Saves dead letters as JSON lines.
 *
 * @param {{group: string, selection: Selection, close: () => void}} props
 */
function ExportDialog({group, selection, close}) {
  const name = `${group}-dead-letters.jsonl`;
  const [requests] = useState(new AbortController());
  useEffect(() => () => requests.abort(), []);
  const run = async () => {
    const lines = [];
    let characters = 0;
    for (const query of selection.messages?.map((it) => ({letter: `${it.queue}-${it.offset}`, broker: it.broker})) ?? [selection.all]) {
      /** @type {{messages: Message[], nextCursor?: string}} */
      let page = {messages: []};
      do {
        page = await request('GET', path('dead-letters', group, 'export'), {query: {...query, cursor: page.nextCursor}, signal: requests.signal});
        for (const line of page.messages.map((it) => `${JSON.stringify(it)}\n`)) {
          lines.push(line);
          characters += line.length;
        }
        if (characters > MAX_EXPORT_CHARACTERS) {
          throw new Error(t('letter.export.large'));
        }
      } while (page.nextCursor);
    }
    download(name, lines);
    return t('letter.export.done', {count: lines.length});
  };
  return html`<${Change} title=${t('letter.export.title', {group})} action=${t('letter.export')}
      command=${commandOf('export', group, selection, {output: name})} run=${run} close=${close}>
    <p class="effect">${t('letter.export.note')}</p>
  <//>`;
}
