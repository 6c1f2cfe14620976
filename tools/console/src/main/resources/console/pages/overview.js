// @ts-check
import {bytes, duration} from '../app/format.js';
import {number, t} from '../app/i18n.js';
import {points, watchLive} from '../app/live.js';
import {html, useEffect} from '../app/preact.js';
import {useStore} from '../app/store.js';
import {Chart} from '../parts/chart.js';
import {SeriesCharts} from '../parts/history.js';
import {Mark} from '../parts/marks.js';
import {Problem} from '../parts/problem.js';
import {RangePicker, useRange} from '../parts/range.js';
import {Findings, PastFindings} from './findings.js';

/**
 * Health, findings, live charts and the stored history.
 *
 * @param {{overview: Answer<Overview>}} props
 */
export function OverviewPage({overview}) {
  const {data, error, reload} = overview;
  const {range, times} = useRange('live');
  return html`
    ${data && html`<h1 class="verdict"><${Verdict} overview=${data} /></h1>`}
    ${!error?.isMissingRoute && html`<${Problem} error=${error} retry=${reload} />`}
    <${Findings} findings=${data?.findings ?? []} reload=${reload} />
    <div class="heading ranged"><h3>${t('history')}</h3><${RangePicker} initial="live" /></div>
    ${range === 'live' ? html`<${Charts} />` : html`<${SeriesCharts} source="history" range=${times} /><${PastFindings} range=${times} />`}`;
}

/**
 * One sentence: the urgent findings if any, else the warnings that are not acknowledged.
 *
 * @param {{overview: Overview}} props
 */
export function Verdict({overview: {findings}}) {
  const urgent = findings.filter(({severity}) => severity === 'ACT').length;
  if (urgent > 0) {
    return html`<${Mark} state="ACT" />${t('verdict.act', {count: urgent})}`;
  }
  const warnings = findings.filter(({acknowledged}) => !acknowledged).length;
  return warnings > 0
    ? html`<${Mark} state="LOOK" />${t('verdict.look', {count: warnings})}`
    : html`<${Mark} state="WELL" />${t('verdict.well')}`;
}

/** Live charts of the last ten minutes. */
function Charts() {
  const live = useStore(points);
  useEffect(watchLive, []);
  if (!live || live.length === 0) {
    return null;
  }
  const times = live.map(({at}) => Date.parse(at) / 1000);
  const valuesOf = (/** @type {keyof LivePoint} */ name) => live.map((point) => /** @type {number | null} */ (point[name] ?? null));
  const perSecond = (/** @type {number} */ value) => t('per.second', {value});
  return html`<div class="charts">
    <${Chart} title=${t('chart.messages')} times=${times} format=${perSecond} series=${[
      {label: t('chart.in'), colour: 'accent', values: valuesOf('inPerSecond'), fill: true},
      {label: t('chart.out'), colour: 'green', values: valuesOf('outPerSecond')},
    ]} />
    <${Chart} title=${t('chart.acknowledge')} times=${times} format=${duration} series=${[
      {label: 'p50', colour: 'accent', values: valuesOf('acknowledgeP50Ms')},
      {label: 'p99', colour: 'amber', values: valuesOf('acknowledgeP99Ms')},
    ]} />
    <${Chart} title=${t('chart.open')} times=${times} format=${number} series=${[
      {label: t('chart.open.now'), colour: 'violet', values: valuesOf('openTransactions'), fill: true},
    ]} />
    <${Chart} title=${t('chart.room')} times=${times} format=${bytes} series=${[
      {label: t('chart.used'), colour: 'accent', values: valuesOf('usedBytes'), isOnlyTold: true},
      {label: t('chart.free'), colour: 'green', values: valuesOf('freeBytes'), fill: true},
    ]} />
  </div>`;
}
