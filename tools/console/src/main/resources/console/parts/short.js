// @ts-check
import {html} from '../app/preact.js';

const MAX_PLAIN_LENGTH = 26;
const TAIL = 12;

/**
 * A long id. Truncation keeps the end, where generated ids differ.
 *
 * @param {{value: string}} props
 */
export function Short({value}) {
  return value.length > MAX_PLAIN_LENGTH
    ? html`<span class="name short" title=${value}><span>${value.slice(0, -TAIL)}</span><span>${value.slice(-TAIL)}</span></span>`
    : html`<span class="name">${value}</span>`;
}
