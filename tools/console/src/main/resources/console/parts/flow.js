// @ts-check
import {html} from '../app/preact.js';

/** The height of a step, as in the styles, and the width of an edge's lane. */
const ROW = 28;
const LANE = 12;

/**
 * Draws steps from top to bottom. Edges to the next step are straight, others curved.
 *
 * @param {{drawing: string, marked: Array<string | undefined>}} props `drawing` is the library's Mermaid source;
 *   steps named in `marked` are highlighted
 */
export function Flow({drawing, marked}) {
  const steps = [...drawing.matchAll(/^ *(\w+)\["(.*)"\]$/gm)].map(([, id, label]) => ({id, label}));
  const rowOf = new Map(steps.map(({id}, row) => [id, row]));
  /** @type {number[]} */
  const busyUntil = [];
  const lines = [...drawing.matchAll(/^ *(\w+) --> (\w+)$/gm)]
    .map(([, from, to]) => ({from: rowOf.get(from) ?? 0, to: rowOf.get(to) ?? 0}))
    .sort((one, other) => one.from - other.from || one.to - other.to)
    .map(({from, to}) => {
      if (to === from + 1) {
        return {from, to, bow: 0};
      }
      const free = busyUntil.findIndex((row) => row <= from);
      const lane = free < 0 ? busyUntil.length : free;
      busyUntil[lane] = to;
      return {from, to, bow: (lane + 1) * LANE + 6};
    });
  const x = busyUntil.length * LANE + 8;
  const y = (/** @type {number} */ row) => (row + 0.5) * ROW;
  const isMarked = (/** @type {string} */ label) => label.split(' ').slice(1).some((word) => marked.includes(word));
  return html`<div class="flow">
    <svg width=${x + 14} height=${steps.length * ROW} aria-hidden="true">
      ${lines.map(({from, to, bow}) => html`<path d=${bow
        ? `M${x} ${y(from)}q${-bow} 0 ${-bow} 12V${y(to) - 12}q0 12 ${bow - 5} 12m-4 -3l4 3l-4 3`
        : `M${x} ${y(from)}V${y(to) - 5}m-3 -4l3 4l3 -4`} />`)}
      ${steps.map(({label}, row) => html`<circle cx=${x} cy=${y(row)} r="4" class=${isMarked(label) ? 'marked' : ''} />`)}
    </svg>
    <ol>${steps.map(({label}) => html`<li title=${label} class=${isMarked(label) ? 'marked' : ''}>${label}</li>`)}</ol>
  </div>`;
}
