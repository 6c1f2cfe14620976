// @ts-check
import {store} from './store.js';

/**
 * The location: `#/transactions/4f2a?state=parked` is the page `transactions`, the path `['4f2a']` and the query
 * `{state: 'parked'}`. As a URL fragment, it keeps searched keys and handles out of the logs of servers and proxies.
 *
 * @typedef {{page: string, path: string[], query: Record<string, string>}} Route
 */

/** @returns {Route} */
function here() {
  const [path, query] = location.hash.replace(/^#\/?/, '').split('?');
  const [page, ...rest] = path.split('/').filter((part) => part !== '').map(decoded);
  return {page: page ?? 'overview', path: rest, query: Object.fromEntries(new URLSearchParams(query))};
}

/** @param {string} part */
function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part; // a literal %
  }
}

export const route = store(here());
addEventListener('hashchange', () => route.set(here()));

/** @typedef {Record<string, string | number | undefined | null>} Query */

/**
 * Returns a page's URL, omitting empty query parameters.
 *
 * @param {Array<string | number>} path
 * @param {Query} [query]
 */
export function href(path, query = {}) {
  const wanted = Object.entries(query).filter(([, value]) => value !== undefined && value !== null && value !== '');
  const search = new URLSearchParams(wanted.map(([name, value]) => [name, String(value)])).toString();
  return `#/${path.map((part) => encodeURIComponent(part)).join('/')}${search && `?${search}`}`;
}

/**
 * Opens a page.
 *
 * @param {Array<string | number>} path
 * @param {Query} [query]
 */
export function go(path, query) {
  location.hash = href(path, query);
}

/** The number of searches that have repeated the displayed one, and so have not changed the location. */
export const repeatedSearches = store(0);

/** @param {string} text */
export function searchFor(text) {
  if (location.hash === href(['search'], {q: text})) {
    repeatedSearches.set(repeatedSearches.get() + 1);
  }
  go(['search'], {q: text});
}

/**
 * Changes the page's filters, replacing its history entry.
 *
 * @param {Query} changes
 */
export function filter(changes) {
  const {page, path, query} = route.get();
  history.replaceState(null, '', href([page, ...path], {...query, ...changes}));
  route.set(here());
}
