// @ts-check
import {html} from '../app/preact.js';

const WIDTH = 120;
const HEIGHT = 24;

/**
 * A line chart without axes.
 *
 * @param {{values: number[], label: string}} props
 */
export function Sparkline({values, label}) {
  if (values.length < 2) {
    return null;
  }
  const top = Math.max(...values, 1);
  const heights = values.map((value) => (HEIGHT - 1 - (value / top) * (HEIGHT - 2)).toFixed(1));
  const line = heights.map((y, index) => `${((index / (values.length - 1)) * WIDTH).toFixed(1)},${y}`);
  // Fills the area below; its other edges lie outside the viewBox.
  const points = [`-2,${HEIGHT + 2}`, `-2,${heights[0]}`, ...line, `${WIDTH + 2},${heights.at(-1)}`, `${WIDTH + 2},${HEIGHT + 2}`];
  return html`<svg class="sparkline" viewBox=${`0 0 ${WIDTH} ${HEIGHT}`} role="img" aria-label=${label}>
    <title>${label}</title>
    <polyline points=${points.join(' ')} />
  </svg>`;
}
