// @ts-check
import {ApiError, lostSince, request, session} from './api.js';
import {discardDrafts} from './drafts.js';
import {noteLogOut} from './oidc.js';

const RETRY_MS = 3000;

/** For a server without sessions: all roles are allowed. */
const OPEN = /** @type {Session} */ ({asked: false, roles: ['LOOK', 'OPERATE', 'SETTLE', 'ADMIN']});

/** Loads the session, retrying while the server is unavailable. */
export async function greet() {
  try {
    session.set(await request('GET', 'session'));
  } catch (error) {
    if (!(error instanceof ApiError)) {
      throw error;
    }
    if (error.isMissingRoute) {
      session.set(OPEN);
    } else if (error.status !== 401) {
      setTimeout(greet, RETRY_MS);
    }
  }
}

/** Polls an unreachable server until it responds. */
export function watchConnection() {
  let waiting = 0;
  lostSince.listen(() => {
    clearTimeout(waiting);
    if (lostSince.get()) {
      waiting = setTimeout(knock, RETRY_MS);
    }
  });

  function knock() {
    greet().finally(() => {
      if (lostSince.get()) {
        waiting = setTimeout(knock, RETRY_MS);
      }
    });
  }
}

/**
 * @param {string} user
 * @param {string} secret
 */
export async function logIn(user, secret) {
  session.set(await request('POST', 'session', {body: {user, secret}}));
}

export async function logOut() {
  noteLogOut();
  await request('DELETE', 'session');
  session.set(null);
  discardDrafts();
  location.hash = ''; // The address may have the user's search terms.
}

/** Whether the user may change any SQL job, by a role or by a permission on the job's group. */
export function mayChangeJobs() {
  return may('OPERATE') || Boolean(session.get()?.changeGranted);
}

/**
 * Whether the user has the role, or ADMIN.
 *
 * @param {'LOOK' | 'OPERATE' | 'SETTLE' | 'ADMIN'} role
 */
export function may(role) {
  const roles = session.get()?.roles ?? [];
  return roles.includes(role) || roles.includes('ADMIN');
}
