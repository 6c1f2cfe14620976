// @ts-check
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';

/** Shapes let users distinguish states without colour. */
const SHAPES = {
  HELD: 'ring',
  COMMITTED: 'disc',
  ROLLED_BACK: 'dots',
  PARKED: 'diamond',
  CONFLICT: 'triangle',
  WELL: 'disc',
  LOOK: 'diamond',
  ACT: 'triangle',
  ASKED: 'dot',
  NEXT: 'dots',
};

/** @typedef {keyof typeof SHAPES} MarkState */

/** @param {{state: MarkState}} props */
export function Mark({state}) {
  const shape = SHAPES[state] ?? 'dot';
  return html`<svg class="mark mark-${state.toLowerCase()}" viewBox="0 0 12 12" aria-hidden="true">
    ${shape === 'ring' && html`<circle cx="6" cy="6" r="4" class="line" />`}
    ${shape === 'disc' && html`<circle cx="6" cy="6" r="5" />`}
    ${shape === 'dot' && html`<circle cx="6" cy="6" r="2.5" />`}
    ${shape === 'dots' && html`<circle cx="6" cy="6" r="4" class="line dotted" />`}
    ${shape === 'diamond' && html`<path d="M6 0.5 11.5 6 6 11.5 0.5 6z" />`}
    ${shape === 'triangle' && html`<path d="M6 0.8 11.6 11H0.4z" />`}
  </svg>`;
}

/** @param {{state: MarkState, bare?: boolean}} props `bare` omits the mark */
export function State({state, bare}) {
  return html`<span class="state state-${state.toLowerCase()}">
    ${!bare && html`<${Mark} state=${state} />`}${t(`state.${state}`)}
  </span>`;
}
