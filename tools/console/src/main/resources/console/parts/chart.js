// @ts-check
import {language} from '../app/i18n.js';
import {html, useEffect, useRef} from '../app/preact.js';
import {useStore} from '../app/store.js';

const HEIGHT = 150;
const SHOWN_SECONDS = 600;
const MINUTE = 60;

/** A lower axis maximum would show fractions of messages and milliseconds. */
const LEAST = 10;

/** @param {string} name the name of a colour in tokens.css */
function colour(name) {
  return getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
}

/**
 * Plots the last ten minutes. An `isOnlyTold` series shows only its value.
 *
 * @typedef {{label: string, colour: string, values: Array<number | null>, fill?: boolean, isOnlyTold?: boolean}} Series
 *
 * @param {{title: string, times: number[], series: Series[], format: (value: number) => string}} props
 *   times in seconds since the epoch
 */
export function Chart({title, times, series, format}) {
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  const plot = useRef(/** @type {any} */ (null));
  const spoken = useStore(language);
  const data = [times, ...series.map(({values}) => values)];
  const latest = useRef(data);
  latest.current = data;

  useEffect(() => {
    const target = /** @type {HTMLElement} */ (box.current);
    const draw = () => {
      plot.current?.destroy();
      plot.current = new uPlot(optionsOf(target.clientWidth, series, format), latest.current, target);
    };
    draw();
    const resized = new ResizeObserver(() => plot.current.setSize({width: target.clientWidth, height: HEIGHT}));
    resized.observe(target);
    addEventListener('themechange', draw);
    return () => {
      resized.disconnect();
      removeEventListener('themechange', draw);
      plot.current.destroy();
      plot.current = null;
    };
  }, [spoken]);
  useEffect(() => plot.current?.setData(latest.current), [times]);

  return html`<figure class="chart">
    <figcaption>
      <span class="title">${title}</span>
      ${series.map(({label, colour: name, values, isOnlyTold}) => html`<span class="series">
        ${!isOnlyTold && html`<i class=${`swatch swatch-${name}`}></i>`}${label} <b>${valueOf(values.at(-1), format)}</b>
      </span>`)}
    </figcaption>
    <div ref=${box} class="plot" role="img" aria-label=${title}></div>
  </figure>`;
}

/**
 * @param {number | null | undefined} value
 * @param {(value: number) => string} format
 */
function valueOf(value, format) {
  return value === null || value === undefined ? '–' : format(value);
}

/**
 * @param {number} width
 * @param {Series[]} series
 * @param {(value: number) => string} format
 */
function optionsOf(width, series, format) {
  const axis = {stroke: colour('muted'), font: '11px system-ui', ticks: {show: false}};
  const grid = {stroke: colour('line'), width: 1};
  return {
    width,
    height: HEIGHT,
    legend: {show: false},
    cursor: {y: false, points: {size: 6}},
    padding: [8, 18, 0, 0],
    scales: {
      x: {range: lastMinutes},
      y: {range: fromZero},
    },
    axes: [
      {...axis, grid: {show: false}, size: 28, gap: 8, space: 70, incrs: [MINUTE, 2 * MINUTE, 5 * MINUTE], values: texts(minute)},
      {...axis, grid, size: 56, space: 40, values: texts(format)},
    ],
    series: [
      {},
      ...series.map(({label, colour: name, fill, isOnlyTold}) => ({
        label,
        show: !isOnlyTold,
        stroke: colour(name),
        width: 1.5,
        fill: fill ? `${colour(name)}22` : undefined,
        points: {show: false},
      })),
    ],
  };
}

/**
 * @param {unknown} _ the chart
 * @param {number} first
 * @param {number} last
 */
function lastMinutes(_, first, last) {
  return [last - SHOWN_SECONDS, last];
}

/**
 * @param {unknown} _ the chart
 * @param {number} low
 * @param {number} high
 */
function fromZero(_, low, high) {
  return [0, Math.max(high * 1.1, LEAST)];
}

/** @param {(value: number) => string} format */
function texts(format) {
  return (/** @type {unknown} */ _, /** @type {number[]} */ values) => values.map(format);
}

/** @param {number} seconds */
function minute(seconds) {
  return new Intl.DateTimeFormat(language.get(), {hour: '2-digit', minute: '2-digit', hourCycle: 'h23'}).format(seconds * 1000);
}
