// @ts-check
import {ALL_BROKERS, ApiError, path, request} from '../app/api.js';
import {t} from '../app/i18n.js';
import {html, useEffect, useState} from '../app/preact.js';
import {href, route} from '../app/router.js';
import {useStore} from '../app/store.js';
import {Empty, Problem} from '../parts/problem.js';
import {Timestamp} from '../parts/time.js';

/** The maximum number of topics searched, one by one. */
const MAX_TOPICS = 40;
const AT_ONCE = 4;
const MAX_HITS_PER_KIND = 10;

/** @typedef {{kind: string, name: string, link: string, at?: string}} Hit */

/** @typedef {{hits: Hit[], isDone: boolean, looked?: number, topics?: number, error?: ApiError}} Found */

/** Searches names, keys and ids. */
export function Search() {
  const {query: {q = ''}} = useStore(route);
  const [state, setState] = useState(/** @type {Found} */ ({hits: [], isDone: false}));
  useEffect(() => {
    const mine = new AbortController();
    setState({hits: [], isDone: false});
    const found = (/** @type {Hit[]} */ hits) => {
      if (!mine.signal.aborted) {
        setState((before) => ({...before, hits: [...before.hits, ...hits]}));
      }
    };
    lookFor(q, found, mine.signal).then(
      (scope) => mine.signal.aborted || setState((before) => ({...before, ...scope, isDone: true})),
      (error) => mine.signal.aborted || setState((before) => ({...before, error, isDone: true})),
    );
    return () => mine.abort();
  }, [q]);
  const {hits, isDone, looked = 0, topics = 0, error} = state;
  return html`<h1>${t('search.title', {text: q})}</h1>
    <ul class="hits">
      ${hits.map(({kind, name, link, at}) => html`<li>
        <span class="muted">${t(`search.${kind}`)}</span>
        <a href=${link}>${name}</a>
        <span class="muted"><${Timestamp} at=${at} /></span>
      </li>`)}
    </ul>
    <${Problem} error=${error} />
    ${!isDone && html`<p class="muted" role="status">${t('search.going')}</p>`}
    ${isDone && !error && hits.length === 0 && html`<${Empty} title=${t('search.none')}><p>${t('search.none.more')}</p><//>`}
    ${isDone && !error && html`<p class="muted">${t('search.local')}</p>`}
    ${isDone && looked < topics && html`<p class="muted">${t('search.scanned', {looked, topics})}</p>`}`;
}

/**
 * @param {string} text
 * @param {(hits: Hit[]) => void} found
 * @param {AbortSignal} signal
 */
async function lookFor(text, found, signal) {
  const ask = (/** @type {string} */ where, /** @type {object} */ query) => optional(request('GET', where, {query: {...query, broker: ALL_BROKERS}, signal}));
  const named = {search: text, limit: MAX_HITS_PER_KIND};
  const [transaction, keyed, topics, groups, byPlace] = await Promise.all([
    ask(path('transactions', text), {}),
    ask('transactions', {key: text, limit: MAX_HITS_PER_KIND}),
    ask('topics', named),
    ask('groups', named),
    ask('messages', {id: text}),
  ]);
  found([
    ...[transaction?.transaction, ...(keyed?.transactions ?? [])].filter(Boolean).map(transactionHit),
    ...(topics?.topics ?? []).map((/** @type {Topic} */ {name}) => ({kind: 'topic', name, link: href(['topics', name])})),
    ...(groups?.groups ?? []).map((/** @type {Group} */ {name}) => ({kind: 'group', name, link: href(['groups', name])})),
    ...(byPlace?.messages ?? []).map(messageHit),
  ]);
  return lookThrough(text, found, ask);
}

/**
 * Finds messages by key or unique id in each topic's local index. The archives of all topics would take too long.
 *
 * @param {string} text
 * @param {(hits: Hit[]) => void} found
 * @param {(where: string, query: object) => Promise<any>} ask
 */
async function lookThrough(text, found, ask) {
  const all = await ask('topics', {limit: MAX_TOPICS});
  const names = (all?.topics ?? []).map((/** @type {Topic} */ {name}) => name).slice(0, MAX_TOPICS);
  for (let from = 0; from < names.length; from += AT_ONCE) {
    const answers = await Promise.all(
      names.slice(from, from + AT_ONCE).flatMap((/** @type {string} */ topic) => [
        ask('messages', {topic, key: text, archive: false, limit: MAX_HITS_PER_KIND}),
        ask('messages', {topic, id: text, archive: false}),
      ]));
    found(answers.flatMap((answer) => answer?.messages ?? []).map(messageHit));
  }
  return {looked: names.length, topics: all?.total ?? names.length};
}

/**
 * Treats an invalid, forbidden or unmatched request as no result.
 *
 * @param {Promise<any>} answer
 */
async function optional(answer) {
  try {
    return await answer;
  } catch (error) {
    if (error instanceof ApiError && [400, 403, 404].includes(error.status)) {
      return null;
    }
    throw error;
  }
}

/** @param {Transaction} it */
function transactionHit({handle, key, heldAt}) {
  return {kind: 'transaction', name: key || handle, link: href(['transactions', handle]), at: heldAt};
}

/** @param {Message} it */
function messageHit({broker, topic, queue, offset, keys, uniqueId, storedAt}) {
  return {
    kind: 'message',
    name: `${topic} · ${keys.join(' ') || uniqueId}`,
    link: href(['messages', topic, queue, offset], {topic, broker}),
    at: storedAt,
  };
}
