// @ts-check
import {address, broker, noteMissing, session} from './api.js';
import {attention} from './attention.js';
import {store} from './store.js';

/** Ten minutes, at one point per two seconds. */
const KEPT = 300;

const RETRY_MS = 10_000;

/** Points arrive every two seconds, so this long a silence means a dead connection. */
const SILENT_MS = 20_000;

/** The chart data, oldest first; `null` until data arrives, or if the server has no event stream. */
export const points = store(/** @type {LivePoint[] | null} */ (null));

/** @type {EventSource | null} */
let stream = null;
let watchers = 0;
let retry = 0;
let silence = 0;

/** Keeps the shared event stream open until the returned function is called. */
export function watchLive() {
  watchers += 1;
  tune();
  return () => {
    watchers -= 1;
    tune();
  };
}

attention.listen(tune);
session.listen(() => {
  if (!session.get()) {
    points.set(null);
  }
  tune();
});
broker.listen(() => {
  close();
  points.set(null);
  tune();
});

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

/** Restarts the idle timeout: sleep, a network change or a proxy can leave a dead connection open. */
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
    const point = JSON.parse(event.data);
    noteMissing('live', point.missingBrokers);
    points.set([...(points.get() ?? []), point].slice(-KEPT));
  });
  stream.addEventListener('error', () => {
    // The browser reconnects after a broken connection, but not after an error response.
    if (stream?.readyState === EventSource.CLOSED) {
      close();
      retry = setTimeout(tune, RETRY_MS);
    }
  });
}
