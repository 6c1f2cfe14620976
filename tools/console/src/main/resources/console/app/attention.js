// @ts-check
import {session} from './api.js';
import {store} from './store.js';

/** After so long without a key or a pointer nobody is taken to be there. */
const IDLE_MS = 5 * 60 * 1000;
const LOOK_MS = 15_000;

let touchedAtMs = Date.now();

/**
 * Whether somebody looks at the page: only then is anything asked again by itself. Otherwise a session that
 * somebody left open would never be idle, and hidden tabs would keep a server busy.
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
