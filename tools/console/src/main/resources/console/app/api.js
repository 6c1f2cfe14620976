// @ts-check
import {t} from './i18n.js';
import {store} from './store.js';

const BASE = '../api/v1/';

/** The framework's error code for an unknown path. */
const NO_ROUTE = 'INVALID_REQUEST';

const FILTER_KEY = 'escrowmq.broker';

/** The resources, and the pages of the same names, to which the broker filter applies. */
export const FILTERED = /^(topics|messages|transactions|sagas|checks|dead-letters|delayed|overview|live|audit)\b/;

/** Lookups by handle, saga id or key need no broker. */
const OF_ANY_BROKER = /^(transactions|sagas)\/[0-9a-f]{32}\b/;

/** Resources changed on all brokers at once. */
const OF_ALL = /^topics\b/;

/** Matches a name that cannot be a segment of a path: web servers refuse encoded slashes, and browsers resolve dots. */
const INVALID_SEGMENT = /%2F|%5C|\/\.{1,2}(\/|$)/;

/** The value of the query parameter `broker` that overrides the filter and names no broker. */
export const ALL_BROKERS = '*';

/** The session: `null` if logged out, `undefined` until known. */
export const session = store(/** @type {Session | null | undefined} */ (undefined));

/** Why the last login failed, or why the server ended the session. */
export const loginProblem = store(/** @type {ApiError | undefined} */ (undefined));

/** When the server became unreachable; `null` if reachable. */
export const lostSince = store(/** @type {string | null} */ (null));

/** The broker filter of this tab; `null` shows the whole cluster. */
export const broker = store(globalThis.sessionStorage?.getItem(FILTER_KEY) || null);
broker.listen(() => globalThis.sessionStorage?.setItem(FILTER_KEY, broker.get() ?? ''));

/** The reason for which the current page shows masked fields; empty while fields are masked. */
export const unmaskReason = store('');

/** The resources of the frame, which has no use for bodies. */
const NEVER_UNMASKED = /^(session|cluster|overview|live)\b/;

/** The brokers that the latest response of each resource lacks. */
export const missing = store(/** @type {Record<string, string[]>} */ ({}));

/** The brokers that have yet to apply the latest change. */
export const pendingBrokers = store('');

/** Whether the user has acted since the last request. Other requests are polls, which do not extend the session. */
let hasNewInput = true;
for (const type of ['pointerdown', 'keydown', 'wheel', 'hashchange']) {
  globalThis.addEventListener?.(type, () => (hasNewInput = true), {capture: true, passive: true});
}

/** An error response, or a failed request. */
export class ApiError extends Error {
  /**
   * @param {number} status 0 if there was no response
   * @param {{code?: string, detail?: string, title?: string, hint?: string}} problem
   */
  constructor(status, problem) {
    super(problem.detail ?? problem.title ?? `HTTP ${status}`);
    this.status = status;
    this.code = problem.code ?? '';
    this.hint = problem.hint ?? '';
  }

  /** Whether the server, perhaps an older one, lacks this route. */
  get isMissingRoute() {
    return (this.status === 404 && this.code === NO_ROUTE) || this.status === 405;
  }
}

/**
 * Returns a resource's URL, omitting empty query parameters.
 *
 * @param {string} method
 * @param {string} path below /api/v1, its parts encoded
 * @param {Record<string, string | number | boolean | undefined | null>} [query]
 */
export function address(method, path, query = {}) {
  const search = new URLSearchParams();
  for (const [name, value] of Object.entries(query)) {
    if (value !== undefined && value !== null && value !== '') {
      search.set(name, String(value));
    }
  }
  if (unmaskReason.get() && !NEVER_UNMASKED.test(path)) {
    search.set('unmask', unmaskReason.get());
  }
  const chosen = broker.get();
  const toAll = OF_ALL.test(path) && method !== 'GET';
  const toAny = OF_ANY_BROKER.test(path) || (/^(transactions|sagas)/.test(path) && Boolean(query.key));
  if (query.broker === ALL_BROKERS) {
    search.delete('broker');
  } else if (chosen && !query.broker && FILTERED.test(path) && !toAll && !toAny) {
    search.set('broker', chosen);
  }
  return `${BASE}${path}${search.size > 0 ? `?${search}` : ''}`;
}

/**
 * Calls the REST API.
 *
 * @param {string} method
 * @param {string} path below /api/v1, its parts encoded
 * @param {{query?: Record<string, any>, body?: object, signal?: AbortSignal, isStream?: boolean}} [more]
 * @returns {Promise<any>} the response's JSON, or with `isStream` its body
 */
export async function request(method, path, {query, body, signal, isStream} = {}) {
  if (INVALID_SEGMENT.test(path)) {
    throw new ApiError(400, {detail: t('problem.name')});
  }
  /** @type {Record<string, string>} */
  const headers = {Accept: 'application/json', 'X-Requested-With': 'console'};
  const csrf = session.get()?.csrf;
  if (csrf) {
    headers['X-CSRF-Token'] = csrf;
  }
  if (!hasNewInput) {
    headers['EscrowMQ-Background'] = 'true';
  }
  hasNewInput = false;
  if (body) {
    headers['Content-Type'] = 'application/json';
  }
  const answer = await fetch(address(method, path, query), {
    method,
    headers,
    body: body && JSON.stringify(body),
    signal,
  }).catch(lost);
  lostSince.set(null);
  if (answer.ok) {
    pendingBrokers.set(answer.headers.get('EscrowMQ-Pending-Brokers') ?? pendingBrokers.get());
    const data = answer.status === 204 ? null : isStream ? answer.body : await answer.json().catch(lost);
    noteMissing(path, data?.missingBrokers, Boolean(query?.cursor));
    return data;
  }
  const error = new ApiError(answer.status, await answer.json().catch(() => ({})));
  if (error.code === 'SESSION_ENDED') {
    loginProblem.set(new ApiError(error.status, {code: error.code, detail: error.message}));
  }
  if (answer.status === 401) {
    session.set(null);
  }
  throw error;
}

/**
 * Records the brokers that a response lacks.
 *
 * @param {string} resource
 * @param {string[]} [names]
 * @param {boolean} [continues] whether earlier pages stay on display
 */
export function noteMissing(resource, names = [], continues = false) {
  const before = missing.get()[resource] ?? [];
  if (names.length + before.length > 0) {
    missing.set({...missing.get(), [resource]: continues ? [...before, ...names] : names});
  }
}

/**
 * Marks the server as unreachable, unless the request was aborted.
 *
 * @param {Error} error
 * @returns {never}
 */
function lost(error) {
  if (error.name !== 'AbortError') {
    lostSince.set(lostSince.get() ?? new Date().toISOString());
  }
  throw error.name === 'AbortError' ? error : new ApiError(0, {code: 'NO_CONNECTION', detail: error.message});
}

/**
 * Builds an API path from segments.
 *
 * @param {Array<string | number>} parts
 */
export function path(...parts) {
  return parts.map((part) => encodeURIComponent(part)).join('/');
}
