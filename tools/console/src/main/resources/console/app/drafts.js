// @ts-check
import {session} from './api.js';
import {store} from './store.js';

/** @type {Array<() => void>} */
const resets = [];

/** The user who has typed the drafts. An expired session keeps the drafts for that user's next login. */
let owner = session.get()?.user;

session.listen(() => {
  const current = session.get();
  if (current && current.user !== owner) {
    owner = current.user;
    discardDrafts();
  }
});

/**
 * A store for input that survives a visit to another page, but neither a logout nor another user's login.
 *
 * @template T
 * @param {T} initial
 */
export function draftStore(initial) {
  const draft = store(initial);
  resets.push(() => draft.set(initial));
  return draft;
}

export function discardDrafts() {
  resets.forEach((reset) => reset());
}
