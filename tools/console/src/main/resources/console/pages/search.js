// @ts-check
import {ALL_BROKERS} from '../app/api.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {href, repeatedSearches, route} from '../app/router.js';
import {useStore} from '../app/store.js';
import {useApi} from '../app/use-api.js';
import {Filters} from '../parts/filters.js';
import {Empty, Problem} from '../parts/problem.js';
import {SearchMatch} from './search-match.js';
import {SearchSaga} from './search-saga.js';

const MAX_NAMES = 10;

/** Finds messages and sagas by key or id in the whole cluster, and topics and groups by name. */
export function Search() {
  const {query: {q = '', topic}} = useStore(route);
  const repeated = useStore(repeatedSearches);
  return html`<${Results} key=${`${repeated} ${q}`} q=${q} topic=${topic} />`;
}

/** @param {{q: string, topic?: string}} props */
function Results({q, topic}) {
  const {data, error, reload} = /** @type {Answer<Lookup>} */ (useApi('lookup', {query: {key: q, topic}}));
  const [isRefreshing, setRefreshing] = useState(false);
  const refresh = async () => {
    setRefreshing(true);
    await reload();
    setRefreshing(false);
  };
  return html`<div class="heading">
      <h1>${t('search.title', {text: q})}</h1>
      <button type="button" onClick=${refresh}>${t(isRefreshing ? 'search.going' : 'search.refresh')}</button>
    </div>
    <${Names} resource="topics" label=${t('search.topic')} text=${q} />
    <${Names} resource="groups" label=${t('search.group')} text=${q} />
    <${Filters} names=${['topic']} />
    <${Problem} error=${error} retry=${reload} />
    ${data ? html`<${Matches} lookup=${data} />` : !error && html`<p class="muted" role="status">${t('search.going')}</p>`}`;
}

/** @param {{lookup: Lookup}} props */
function Matches({lookup: {matches, cancellations = [], sagas = [], more, notSearched, leftOut}}) {
  const messages = [...cancellations, ...matches].sort((a, b) => Date.parse(b.at) - Date.parse(a.at));
  const gaps = leftOut ? [...notSearched, {detail: leftOut, brokers: []}] : notSearched;
  return html`
    ${gaps.length > 0 && html`<div class="callout not-searched">
      <strong>${t('search.gaps')}</strong>
      <ul>${gaps.map(({detail, brokers}) => html`<li>${detail} <span class="muted">${brokers.join(', ')}</span></li>`)}</ul>
    </div>`}
    ${sagas.map((saga) => html`<${SearchSaga} saga=${saga} />`)}
    ${messages.map((match) => html`<${SearchMatch} match=${match} />`)}
    ${more && html`<p class="muted">${t('search.more')}</p>`}
    ${messages.length + sagas.length === 0 && html`<${Empty} title=${t(gaps.length > 0 || more ? 'search.none.partial' : 'search.none')}>
      <p>${t('search.none.more')}</p>
      <p>${t('search.none.keys')} <a href="#/messages">${t('search.none.browse')}</a></p>
    <//>`}`;
}

/** @param {{resource: 'topics' | 'groups', label: string, text: string}} props */
function Names({resource, label, text}) {
  const {data, error, reload} = /** @type {Answer<Record<string, Array<{name: string}>>>} */ (
    useApi(resource, {query: {search: text, limit: MAX_NAMES, broker: ALL_BROKERS}}));
  if (!data) {
    return error?.status === 403 ? null : html`<${Problem} error=${error} retry=${reload} />`;
  }
  return data[resource].length > 0 && html`<ul class="hits">
    ${data[resource].map(({name}) => html`<li><span class="muted">${label}</span><a href=${href([resource, name])}>${name}</a></li>`)}
  </ul>`;
}
