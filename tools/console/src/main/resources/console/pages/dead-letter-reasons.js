// @ts-check
import {ApiError, address, path, request} from '../app/api.js';
import {t} from '../app/i18n.js';
import {html, useEffect, useState} from '../app/preact.js';
import {filter} from '../app/router.js';
import {Problem} from '../parts/problem.js';
import {figure} from '../parts/table.js';
import {Timestamp} from '../parts/time.js';

/** A page takes the server about 30 ms. */
const MAX_PAGES = 100;
const MAX_EXCEPTIONS = 10;

/**
 * @typedef {{topic: string, reason?: string, messages: number, newestAt: string}} ReasonCount
 * @typedef {{reasons: ReasonCount[], exceptions: ExceptionCount[], scanned: number, nextCursor?: string}} Counts
 */

/** @type {Counts} */
const NOTHING = {reasons: [], exceptions: [], scanned: 0};

/**
 * Returns the consumer's error, without the exception's package.
 *
 * @param {{exceptionClass?: string, exceptionMessage?: string}} it
 */
export function errorOf({exceptionClass, exceptionMessage}) {
  return [exceptionClass?.split('.').at(-1), exceptionMessage].filter(Boolean).join(': ');
}

/**
 * Adds up the entries with the same key, most frequent first. An entry keeps the other members of its newest page.
 *
 * @template {{messages: number}} T
 * @param {T[]} entries
 * @param {(it: T) => unknown[]} keyOf
 */
function sum(entries, keyOf) {
  /** @type {Map<string, T>} */
  const sums = new Map();
  for (const it of entries) {
    const key = JSON.stringify(keyOf(it));
    const newer = sums.get(key);
    sums.set(key, newer ? {...newer, messages: newer.messages + it.messages} : it);
  }
  return [...sums.values()].sort((a, b) => b.messages - a.messages);
}

/**
 * Follows the pages of the counts, and reports the sums after each.
 *
 * @param {string} resource
 * @param {Record<string, string>} query
 * @param {AbortSignal} signal
 * @param {(counts: Counts) => void} report
 */
export async function countAll(resource, query, signal, report) {
  let counts = NOTHING;
  for (let pages = 0; pages < MAX_PAGES && (pages === 0 || counts.nextCursor); pages++) {
    /** @type {Counts} */
    const page = await request('GET', resource, {query: {...query, cursor: counts.nextCursor}, signal});
    signal.throwIfAborted();
    counts = {
      reasons: sum([...counts.reasons, ...page.reasons], (it) => [it.topic, it.reason]),
      exceptions: sum([...counts.exceptions, ...page.exceptions], (it) => [it.exceptionClass, it.pattern]),
      scanned: counts.scanned + page.scanned,
      nextCursor: page.nextCursor,
    };
    report(counts);
  }
}

/**
 * Counts, and starts again when the number of dead letters changes.
 *
 * @param {string} resource
 * @param {Record<string, string>} query
 * @param {number} [total]
 */
function useCounts(resource, query, total) {
  const subject = address('GET', resource, query);
  const [state, setState] = useState(/** @type {{subject: string, counts?: Counts, error?: ApiError}} */ ({subject}));
  useEffect(() => {
    const mine = new AbortController();
    if (total !== undefined) {
      countAll(resource, query, mine.signal, (counts) => setState({subject, counts}))
        .catch((error) => mine.signal.aborted || setState({subject, error}));
    }
    return () => mine.abort();
  }, [subject, total]);
  return state.subject === subject ? state : {subject};
}

/**
 * Counts a group's dead letters by reason and topic, and by exception; a click filters the list.
 *
 * @param {{group: string, query: Record<string, string>, total?: number}} props
 */
export function Reasons({group, query, total}) {
  const {counts, error} = useCounts(`${path('dead-letters', group)}/reasons`, query, total);
  if (!counts || counts.reasons.length === 0) {
    return html`<${Problem} error=${error} />`;
  }
  const {reasons, exceptions, scanned, nextCursor} = counts;
  const count = (/** @type {number} */ messages) => html`<b>${nextCursor && '≥ '}${figure(messages)}</b>`;
  const others = exceptions.slice(MAX_EXCEPTIONS);
  return html`<ul class="reasons">
    ${reasons.map((it) => html`<li>
      ${count(it.messages)}
      <span>${t(it.reason ? `death.${it.reason}` : 'death.unknown')}</span>
      <button type="button" class="link" onClick=${() => filter({topic: it.topic})}>${it.topic}</button>
      <span class="muted">${t('letter.newest')} <${Timestamp} at=${it.newestAt} /></span>
    </li>`)}
    ${exceptions.some((it) => it.exceptionClass || it.pattern) && html`<li class="muted">${t('letter.exceptions')}</li>
      ${exceptions.slice(0, MAX_EXCEPTIONS).map((it) => html`<li>
        ${count(it.messages)}<${Exception} exception=${it} all=${exceptions} />
      </li>`)}`}
    ${others.length > 0 && html`<li>
      ${count(others.reduce((all, it) => all + it.messages, 0))}<span>${t('letter.exceptions.other', {count: others.length})}</span>
    </li>`}
    ${nextCursor && html`<li class="muted">${t('letter.counted', {count: scanned})}</li>`}
  </ul>`;
}

/** @param {{exception: ExceptionCount, all: ExceptionCount[]}} props */
function Exception({exception: {exceptionClass, exceptionMessage, pattern}, all}) {
  if (!exceptionClass && !pattern) {
    return html`<span>${t('letter.exceptions.none')}</span>`;
  }
  // The filter takes one piece of "class: text".
  const isAlone = exceptionClass && all.filter((it) => it.exceptionClass === exceptionClass).length === 1;
  const pieces = `${exceptionClass ? `${exceptionClass}: ` : ''}${isAlone ? '' : pattern}`.split('*');
  const error = pieces.sort((a, b) => b.length - a.length)[0].trim();
  const select = () => filter({error});
  return exceptionClass
    ? html`<button type="button" class="link" title=${exceptionClass} onClick=${select}>${errorOf({exceptionClass})}</button>
      <span class="muted example" title=${exceptionMessage}>${pattern}</span>`
    : html`<button type="button" class="link example" title=${exceptionMessage} onClick=${select}>${pattern}</button>`;
}
