// @ts-check
import {attention} from '../app/attention.js';
import {absolute, duration, relative} from '../app/format.js';
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {store, useStore} from '../app/store.js';

const TICK_MS = 10_000;

const now = store(Date.now());
setInterval(() => attention.get() && now.set(Date.now()), TICK_MS);
attention.listen(() => now.set(Date.now()));

/**
 * A relative time, with the full time as tooltip.
 *
 * @param {{at?: string | null}} props
 */
export function Ago({at}) {
  useStore(now);
  return at ? html`<time datetime=${at} title=${absolute(at)}>${relative(at, Date.now())}</time>` : null;
}

/**
 * The time since a state began.
 *
 * @param {{since?: string | null}} props
 */
export function Lasting({since}) {
  useStore(now);
  return since
    ? html`<time datetime=${since} title=${absolute(since)}>
        ${t('time.for', {time: duration(Math.max(0, Date.now() - Date.parse(since)), true)})}
      </time>`
    : null;
}
