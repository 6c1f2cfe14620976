// @ts-check
import {session} from './api.js';
import {store} from './store.js';

/** The time without input after which a user is idle. */
const IDLE_MS = 5 * 60 * 1000;
const LOOK_MS = 15_000;

let touchedAtMs = Date.now();

/**
 * Whether the page is visible and in use. Only then does it refresh; otherwise an abandoned session would never become
 * idle, and hidden tabs would keep the server busy.
 */
export const attention = store(isThere());

function isThere() {
  const isIdle = Boolean(session.get()?.asked) && Date.now() - touchedAtMs > IDLE_MS;
  return !document.hidden && !isIdle;
}

function update() {
  attention.set(isThere());
}

function touched() {
  touchedAtMs = Date.now();
  update();
}

for (const event of ['pointerdown', 'pointermove', 'keydown', 'wheel']) {
  addEventListener(event, touched, {passive: true});
}
document.addEventListener('visibilitychange', touched);
setInterval(update, LOOK_MS);
