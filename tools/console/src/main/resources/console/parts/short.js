// @ts-check
import {html} from '../app/preact.js';

const LONGEST = 26;
const TAIL = 12;

/**
 * A long id. Where it finds no room, its end stays: generated ones begin alike and differ there.
 *
 * @param {{value: string}} props
 */
export function Short({value}) {
  return value.length > LONGEST
    ? html`<span class="name short" title=${value}><span>${value.slice(0, -TAIL)}</span><span>${value.slice(-TAIL)}</span></span>`
    : html`<span class="name">${value}</span>`;
}
