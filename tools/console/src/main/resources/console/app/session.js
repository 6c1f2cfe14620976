// @ts-check
import {ApiError, lostSince, request, session} from './api.js';

const RETRY_MS = 3000;

/** What a server that knows no sessions lets everybody do whom it answers. */
const OPEN = /** @type {Session} */ ({asked: false, roles: ['LOOK', 'OPERATE', 'SETTLE', 'ADMIN']});

/** Asks the server who is logged in, and again while there is no answer. */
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

/** Looks whether a lost server is back, every few seconds until it is. */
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
  await request('DELETE', 'session');
  session.set(null);
}

/**
 * Whether the user may do what the role allows.
 *
 * @param {'LOOK' | 'OPERATE' | 'SETTLE' | 'ADMIN'} role
 */
export function may(role) {
  const roles = session.get()?.roles ?? [];
  return roles.includes(role) || roles.includes('ADMIN');
}
