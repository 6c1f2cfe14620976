// @ts-check
import {broker, path} from '../app/api.js';
import {duration} from '../app/format.js';
import {number, t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {filter} from '../app/router.js';
import {withGaps} from '../app/series.js';
import {useApi} from '../app/use-api.js';
import {Chart} from './chart.js';
import {Problem} from './problem.js';
import {RangePicker, useRange} from './range.js';

const REFRESH_MS = 30_000;
const INITIAL_RANGE = '1h';

/**
 * The stored history of a topic or a group, with a range picker.
 *
 * @param {{topic?: string, group?: string}} props
 */
export function HistoryCharts({topic, group = ''}) {
  const {times} = useRange(INITIAL_RANGE);
  return html`<div class="heading ranged"><h3>${t('history')}</h3><${RangePicker} initial=${INITIAL_RANGE} /></div>
    <${SeriesCharts} source=${topic ? path('history', 'topics', topic) : path('history', 'groups', group)} range=${times} />`;
}

/**
 * Charts of one series, summed over all brokers.
 *
 * @param {{source: string, range: {from?: string, to?: string}}} props `source` is a path of the API
 */
export function SeriesCharts({source, range}) {
  const {data, error, reload} = /** @type {Answer<HistorySeries>} */ (useApi(source, {query: range, every: REFRESH_MS}));
  if (error?.code === 'HISTORY_DISABLED') {
    return html`<p class="muted">${t('history.disabled')}</p>`;
  }
  if (!data) {
    return html`<${Problem} error=${error} retry=${reload} />`;
  }
  if (data.points.length === 0) {
    return html`<p class="muted">${t('history.none')}</p>`;
  }
  const steps = withGaps(data);
  const times = steps.map(({seconds}) => seconds);
  const valuesOf = (/** @type {keyof HistoryPoint} */ name) => steps.map(({point}) => point?.[name] ?? null);
  const shared = {times, span: [Math.min(times[0], Date.parse(data.from) / 1000), Date.parse(data.to) / 1000], onZoom: zoom};
  const partial = data.points.filter((point) => point.partial).length;
  return html`<div class="charts">
      <${Chart} ...${shared} title=${t('chart.messages')} format=${(/** @type {number} */ value) => t('per.second', {value})} series=${[
        {label: t('chart.in'), colour: 'accent', values: valuesOf('inPerSecond'), summary: 'mean', fill: true},
        {label: t('chart.peak'), colour: 'accent', values: valuesOf('peakInPerSecond'), summary: 'max', isDashed: true},
        {label: t('chart.out'), colour: 'green', values: valuesOf('outPerSecond'), summary: 'mean'},
        {label: t('chart.peak'), colour: 'green', values: valuesOf('peakOutPerSecond'), summary: 'max', isDashed: true},
      ]} />
      <${Chart} ...${shared} title=${t('chart.lag')} format=${number} series=${[
        {label: t('chart.peak'), colour: 'violet', values: valuesOf('lag'), summary: 'max', fill: true},
      ]} />
      <${Chart} ...${shared} title=${t('chart.dead')} format=${number} series=${[
        {label: t('chart.new'), colour: 'amber', values: valuesOf('deadLetters'), summary: 'total', fill: true},
      ]} />
      ${source === 'history' && html`<${Chart} ...${shared} title=${t('chart.acknowledge')} format=${duration} series=${[
        {label: 'p50', colour: 'accent', values: valuesOf('acknowledgeP50Ms'), summary: 'max'},
        {label: 'p99', colour: 'amber', values: valuesOf('acknowledgeP99Ms'), summary: 'max'},
      ]} />`}
    </div>
    <p class="facts">
      <span>${t('history.step', {step: duration(data.stepMinutes * 60_000)})}</span>
      ${broker.get() && html`<span>${t('brokers.all')}</span>`}
      ${partial > 0 && html`<span>${t('history.partial', {count: partial})}</span>`}
    </p>`;
}

/** @param {number[]} span the start and the end, in seconds since the epoch */
function zoom(span) {
  const [start, end] = span.map((seconds) => new Date(seconds * 1000).toISOString());
  filter({range: 'custom', start, end});
}
