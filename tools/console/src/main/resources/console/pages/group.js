// @ts-check
import {path} from '../app/api.js';
import {absolute, duration} from '../app/format.js';
import {t} from '../app/i18n.js';
import {html, useEffect, useRef, useState} from '../app/preact.js';
import {href} from '../app/router.js';
import {may} from '../app/session.js';
import {useApi} from '../app/use-api.js';
import {HistoryCharts} from '../parts/history.js';
import {Why} from '../parts/lag.js';
import {Empty, Problem} from '../parts/problem.js';
import {table} from '../parts/table.js';
import {DeleteGroup, EditSettings, MAX_RATE, PauseGroup, ResetOffsets, SkipMessage} from './group-changes.js';
import {WaitingKeys} from './group-keys.js';
import {GroupQueues, RETRIES_OF} from './group-queues.js';

const LOOK_EVERY_MS = 3000;
const SAMPLES = 60;

/** @param {{name: string, changed: () => void}} props */
export function GroupDetails({name, changed}) {
  const {data, error, reload} = /** @type {Answer<GroupAnswer>} */ (useApi(path('groups', name), {every: LOOK_EVERY_MS}));
  const [dialog, setDialog] = useState('');
  const [skipped, setSkipped] = useState(/** @type {GroupQueue | undefined} */ (undefined));
  const samples = useSamples(data);
  if (!data) {
    return html`<${Problem} error=${error} retry=${reload} />`;
  }
  const mayChange = may('OPERATE') && !data.streamApplication;
  const pause = data.pausedAt ? 'resume' : 'pause';
  const retrying = data.queues.reduce((sum, it) => sum + it.retrying, data.waitingForRetry ?? 0);
  const close = () => {
    setSkipped(undefined);
    setDialog('');
    reload();
    changed();
  };
  return html`
    <h2>${name}</h2>
    <p class="lag">
      <b>${t('group.lag', {count: data.lag})}</b>
      <${Why} cause=${data.cause} />
      <span class="muted">${data.pausedAt || data.outage ? '' : outlook(samples)}</span>
    </p>
    ${data.settings && !data.streamApplication && html`<p class="facts">
      <span>${t('group.retries.count', {count: data.settings.maxRetries})}</span>
      <span>${t('group.delays')}: ${data.settings.retryDelaysMs.map((ms) => duration(ms)).join(', ') || t('group.delays.default')}</span>
      ${data.settings.attributes?.[MAX_RATE] && html`<span>${t('group.rate')}: ${data.settings.attributes[MAX_RATE]}</span>`}
      ${data.settings.keepUnfinished && html`<span>${t('group.keeps')}</span>`}
    </p>`}
    ${data.pausedAt && html`<p class="callout">${t('group.paused.since', {time: absolute(data.pausedAt)})}</p>`}
    ${data.outage && html`<p class="callout">
      ${t('group.outage', {time: absolute(data.outage.since)})}<br />
      <code>${[data.outage.exceptionClass, data.outage.exceptionMessage].filter(Boolean).join(': ')}</code>
    </p>`}
    ${data.resizeWaits?.map((it) => html`<p class="callout">
      <strong>${t('resize.wait', {topic: it.topic})}</strong>${' '}
      ${t(`resize.${it.reason}`, {count: it.remaining, shards: it.shards.join(', ')})}
    </p>`)}
    ${retrying > 0 && html`<p>
      ${t('group.retry', {count: retrying})} <a href=${href(['dead-letters', name])}>${t('page.dead-letters')}</a>
    </p>`}
    ${(data.sharedClientIds?.length ?? 0) > 0 && html`<p class="callout">
      ${t('group.shared', {ids: data.sharedClientIds?.join(', ')})}
    </p>`}
    ${data.streamApplication && html`<p>${t('group.stream')} <a href=${href(['streams', name])}>${t('page.streams')}</a></p>`}
    ${mayChange && html`<p class="buttons">
      <button type="button" onClick=${() => setDialog(pause)}>${t(`group.${pause}`)}…</button>
      <button type="button" onClick=${() => setDialog('retries')}>${t('group.edit')}…</button>
      <button type="button" onClick=${() => setDialog('reset')}>${t('group.reset')}…</button>
      <button type="button" onClick=${() => setDialog('delete')}>${t('group.delete')}…</button>
    </p>`}
    ${data.waitingKeys && html`<${WaitingKeys} name=${name} counts=${data.waitingKeys} mayChange=${mayChange} changed=${reload} />`}
    <${GroupQueues} group=${data} onSkip=${mayChange ? setSkipped : undefined} />
    <${Members} group=${data} />
    <${HistoryCharts} group=${name} />
    ${['pause', 'resume'].includes(dialog) && html`<${PauseGroup} name=${name} verb=${dialog} close=${close} />`}
    ${dialog === 'retries' && data.settings && html`<${EditSettings} name=${name} settings=${data.settings} close=${close} />`}
    ${dialog === 'reset' && html`<${ResetOffsets} group=${data} close=${close} />`}
    ${skipped && html`<${SkipMessage} name=${name} blocked=${skipped} close=${close} />`}
    ${dialog === 'delete' && html`<${DeleteGroup} group=${data} close=${close} />`}`;
}

/** @param {{group: GroupAnswer}} props */
function Members({group}) {
  const consumers = group.consumers ?? [];
  const none = group.active ? 'group.members.polling' : 'group.members.none';
  return html`<h3>${t('group.members')}</h3>
    ${consumers.length === 0
      ? html`<${Empty} title=${t(none)}><p>${t(`${none}.more`)}</p><//>`
      : html`${table({
        label: t('group.members'),
        rows: consumers,
        keyOf: (it) => it.clientId + it.address,
        columns: [
          {title: t('client.id'), wrap: true, sort: (it) => it.clientId, cell: (it) => it.clientId},
          {title: t('client.address'), sort: (it) => it.address, cell: (it) => it.address},
          {title: t('client.software'), spare: true, cell: (it) => [it.language, it.version].filter(Boolean).join(' ')},
          {title: t('client.topics'), wrap: true, cell: subscriptions},
        ],
      })}`}`;
}

/** @param {{subscriptions: Array<{topic: string, expression: string}>}} consumer */
function subscriptions({subscriptions: all}) {
  return all
    .filter(({topic}) => !topic.startsWith(RETRIES_OF))
    .map(({topic, expression}) => (expression === '*' ? topic : `${topic} (${expression})`))
    .join(', ');
}

/** @typedef {{atMs: number, lag: number, handled: number}} Sample */

/**
 * Samples progress while the page is open.
 *
 * @param {GroupAnswer | undefined} data
 * @returns {Sample[]}
 */
function useSamples(data) {
  const samples = useRef(/** @type {Sample[]} */ ([]));
  const [, render] = useState(0);
  useEffect(() => {
    if (data) {
      const handled = data.queues.reduce((sum, {committed}) => sum + committed, 0);
      samples.current = [...samples.current, {atMs: Date.now(), lag: data.lag, handled}].slice(-SAMPLES);
      render(Date.now());
    }
  }, [data]);
  return samples.current;
}

/**
 * Estimates the time to catch up from the samples.
 *
 * @param {Sample[]} samples
 */
function outlook(samples) {
  const first = samples[0];
  const last = samples.at(-1);
  if (!first || !last || last.lag === 0 || last.atMs === first.atMs) {
    return '';
  }
  const gainPerMs = (first.lag - last.lag) / (last.atMs - first.atMs);
  if (gainPerMs > 0) {
    return t('group.done.in', {time: duration(last.lag / gainPerMs)});
  }
  return t(last.handled > first.handled ? 'group.not.catching.up' : 'group.standing');
}
