// @ts-check
import {duration} from '../app/format.js';
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {figure} from './table.js';

const SECOND = 1000;

/** @param {number | undefined} lagMs */
export function behindFor(lagMs) {
  if (!lagMs) {
    return figure(null);
  }
  return lagMs < SECOND ? `< ${duration(SECOND)}` : duration(lagMs);
}

/**
 * The cause of a group's lag; each needs a different remedy.
 *
 * @param {{cause?: Cause}} props
 */
export function Why({cause}) {
  return cause && cause !== 'NONE' ? html`<span class=${`why why-${cause.toLowerCase()}`}>${t(`cause.${cause}`)}</span>` : null;
}
