// @ts-check
import {address, session} from './api.js';
import {attention} from './attention.js';
import {store} from './store.js';

/** Ten minutes, one point in two seconds. */
const KEPT = 300;

const RETRY_MS = 10_000;

/** A point comes every two seconds: after so long without one the connection is dead, whatever the browser believes. */
const SILENT_MS = 20_000;

/** What the charts show, oldest first; `null` before anything came, and for good on a server without the stream. */
export const points = store(/** @type {LivePoint[] | null} */ (null));

/** @type {EventSource | null} */
let stream = null;
let watchers = 0;
let retry = 0;
let silence = 0;

/** Keeps the one event stream open while somebody looks at live figures. Returns what ends it. */
export function watchLive() {
  watchers += 1;
  tune();
  return () => {
    watchers -= 1;
    tune();
  };
}

attention.listen(tune);
session.listen(tune);

function tune() {
  clearTimeout(retry);
  const wanted = watchers > 0 && attention.get() && Boolean(session.get());
  if (wanted && !stream) {
    open();
  } else if (!wanted && stream) {
    close();
  }
}

function close() {
  clearTimeout(silence);
  stream?.close();
  stream = null;
}

/** A computer that slept or changed its network, and some proxies, leave a connection open on which nothing comes. */
function heard() {
  clearTimeout(silence);
  silence = setTimeout(() => {
    close();
    tune();
  }, SILENT_MS);
}

function open() {
  stream = new EventSource(address('GET', 'live'));
  heard();
  stream.addEventListener('history', (event) => {
    heard();
    points.set(JSON.parse(event.data).points);
  });
  stream.addEventListener('point', (event) => {
    heard();
    points.set([...(points.get() ?? []), JSON.parse(event.data)].slice(-KEPT));
  });
  stream.addEventListener('error', () => {
    // A broken connection the browser mends by itself; a refusal it takes for the last word.
    if (stream?.readyState === EventSource.CLOSED) {
      close();
      retry = setTimeout(tune, RETRY_MS);
    }
  });
}
