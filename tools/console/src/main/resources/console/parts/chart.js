// @ts-check
import {absolute} from '../app/format.js';
import {language, t} from '../app/i18n.js';
import {html, useEffect, useRef, useState} from '../app/preact.js';
import {summarize} from '../app/series.js';
import {useStore} from '../app/store.js';

const HEIGHT = 150;
const SHOWN_SECONDS = 600;
const MINUTE = 60;
const DAY = 24 * 60 * MINUTE;
const TICKS = [1, 2, 5, 10, 15, 30, 60, 120, 180, 360, 720, 1440, 2880, 10_080].map((minutes) => minutes * MINUTE);
const MIN_DRAG_PIXELS = 8;

/** A lower axis maximum would show fractions of messages and milliseconds. */
const LEAST = 10;

/** @param {string} name the name of a colour in tokens.css */
function colour(name) {
  return getComputedStyle(document.documentElement).getPropertyValue(`--${name}`).trim();
}

/**
 * Plots series over time. The legend shows the values under the pointer, or else each series' `summary` of the whole
 * range, or else the latest values. An `isOnlyTold` series shows only its value.
 *
 * @typedef {{
 *   label: string, colour: string, values: Array<number | null>, fill?: boolean, isDashed?: boolean, isOnlyTold?: boolean,
 *   summary?: 'mean' | 'max' | 'total'
 * }} Series
 *
 * @param {{
 *   title: string, times: number[], series: Series[], format: (value: number) => string, span?: number[],
 *   onZoom?: (span: number[]) => void}} props times are in seconds since the epoch; `span` is the shown range, by default
 *   the last ten minutes; `onZoom` receives a range that the user has dragged over
 */
export function Chart({title, times, series, format, span, onZoom}) {
  const [pointed, setPointed] = useState(/** @type {number | null} */ (null));
  const box = useRef(/** @type {HTMLElement | null} */ (null));
  const plot = useRef(/** @type {any} */ (null));
  const spoken = useStore(language);
  const data = [times, ...series.map(({values}) => values)];
  const latest = useRef({data, span});
  latest.current = {data, span};

  useEffect(() => {
    const target = /** @type {HTMLElement} */ (box.current);
    const draw = () => {
      plot.current?.destroy();
      plot.current = new uPlot({
        ...optionsOf(target.clientWidth, series, format, () => latest.current.span),
        cursor: {y: false, points: {size: 6}, drag: {x: Boolean(onZoom), setScale: false, dist: MIN_DRAG_PIXELS}},
        hooks: {
          setCursor: [(/** @type {any} */ chart) => setPointed(chart.cursor.idx ?? null)],
          setSelect: [(/** @type {any} */ chart) => chart.select.width > 0 && onZoom?.(takeSelection(chart))],
        },
      }, latest.current.data, target);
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
  useEffect(() => plot.current?.setData(latest.current.data), [times]);

  return html`<figure class="chart">
    <figcaption>
      <span class="title">${title}</span>
      ${series.map(({label, colour: name, values, isDashed, isOnlyTold, summary}) => html`<span class="series">
        ${!isOnlyTold && html`<i class=${`swatch swatch-${name}${isDashed ? ' dashed' : ''}`}></i>`}
        ${summary && pointed === null
          ? html`${label === t('chart.peak') ? label : t(`chart.summary.${summary}`, {label})} <b>${valueOf(summarize(values, summary), format)}</b>`
          : html`${label} <b>${valueOf(values.at(pointed ?? -1), format)}</b>`}
      </span>`)}
    </figcaption>
    <div ref=${box} class="plot" role="img" aria-label=${title}></div>
    ${pointed !== null && pointed < times.length && html`<time class="series">${absolute(new Date(times[pointed] * 1000).toISOString())}</time>`}
  </figure>`;
}

/**
 * Clears the chart's selection, and returns its start and end.
 *
 * @param {any} chart
 */
function takeSelection(chart) {
  const {left, width} = chart.select;
  chart.setSelect({width: 0, height: 0}, false);
  return [chart.posToVal(left, 'x'), chart.posToVal(left + width, 'x')];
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
 * @param {() => number[] | undefined} span
 */
function optionsOf(width, series, format, span) {
  const axis = {stroke: colour('muted'), font: '11px system-ui', ticks: {show: false}};
  const grid = {stroke: colour('line'), width: 1};
  return {
    width,
    height: HEIGHT,
    legend: {show: false},
    padding: [8, 18, 0, 0],
    scales: {
      x: {range: (/** @type {any} */ chart) => span() ?? [chart.data[0].at(-1) - SHOWN_SECONDS, chart.data[0].at(-1)]},
      y: {range: fromZero},
    },
    axes: [
      {...axis, grid: {show: false}, size: 28, gap: 8, space: 70, incrs: TICKS, values: texts(tick)},
      {...axis, grid, size: 72, space: 40, values: texts(format)},
    ],
    series: [
      {},
      ...series.map(({label, colour: name, fill, isDashed, isOnlyTold}) => ({
        label,
        show: !isOnlyTold,
        stroke: colour(name),
        width: isDashed ? 1 : 1.5,
        dash: isDashed ? [3, 3] : undefined,
        fill: fill ? `${colour(name)}22` : undefined,
        points: {show: false, filter: isolated, size: 5, fill: colour(name)},
      })),
    ],
  };
}

/**
 * Returns the indices of the values between two gaps, which no line shows.
 *
 * @param {{data: Array<Array<number | null>>}} chart
 * @param {number} series
 */
function isolated({data}, series) {
  return data[series].flatMap((value, index, all) => value !== null && (all[index - 1] ?? all[index + 1] ?? null) === null ? [index] : []);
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

/**
 * Formats midnight as the date, and any other time as the time of day.
 *
 * @param {number} seconds
 */
function tick(seconds) {
  const date = new Date(seconds * 1000);
  const isMidnight = (seconds - date.getTimezoneOffset() * MINUTE) % DAY === 0;
  return date.toLocaleString(language.get(), isMidnight ? {month: 'short', day: 'numeric'} : {hour: '2-digit', minute: '2-digit', hourCycle: 'h23'});
}
