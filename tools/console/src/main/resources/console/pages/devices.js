// @ts-check
import {request} from '../app/api.js';
import {command} from '../app/commands.js';
import {duration, number} from '../app/format.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {go, href, route} from '../app/router.js';
import {may} from '../app/session.js';
import {useStore} from '../app/store.js';
import {useApi, useList} from '../app/use-api.js';
import {Change, Field} from '../parts/dialog.js';
import {Filters, Nothing, Tabs} from '../parts/filters.js';
import {useLossLimit} from '../parts/loss-limit.js';
import {Mark} from '../parts/marks.js';
import {Problem} from '../parts/problem.js';
import {Short} from '../parts/short.js';
import {Split} from '../parts/split.js';
import {Listed, table} from '../parts/table.js';
import {Timestamp} from '../parts/time.js';

const LOOK_EVERY_MS = 5000;

/** Device sessions and their pending messages. */
export function Devices() {
  const {query} = useStore(route);
  const {clientId, connected, open, of} = query;
  const list = /** @type {Listing<Device>} */ (useList('devices', 'devices', {query: {clientId, connected}, every: LOOK_EVERY_MS}));
  const all = html`
    <h1>${t('page.devices')}</h1>
    <${Tabs} name="connected" values=${['', 'true', 'false']} label=${(/** @type {string} */ it) => t(`device.connected.${it || 'any'}`)} />
    <${Filters} names=${['clientId']} />
    <${Listed} list=${list} empty=${html`
        <${Nothing} names=${['clientId']} title=${t('device.none')}><p>${t('device.none.more')}</p><//>`}>
      ${table({
        label: t('page.devices'),
        rows: list.rows,
        keyOf: (it) => `${it.user} ${it.clientId}`,
        link: (it) => href(['devices'], {...query, open: it.clientId, of: it.user ?? ''}),
        isOpen: (it) => it.clientId === open && (it.user ?? '') === (of ?? ''),
        columns: [
          {title: t('device.id'), sort: (it) => it.clientId, cell: (it) => html`<${Mark} state=${markOf(it)} /><${Short} value=${it.clientId} />`},
          {title: t('tx.state'), sort: (it) => it.connected, cell: (it) => t(`device.connected.${it.connected}`)},
          {title: t('device.since'), sort: (it) => it.since, cell: (it) => html`<${Timestamp} at=${it.since} />`},
          {title: t('device.behind'), sort: (it) => it.behind, cell: (it) => number(it.behind)},
          {title: t('device.unacknowledged'), spare: true, sort: (it) => it.unacknowledged, cell: (it) => number(it.unacknowledged)},
          {title: t('device.user'), spare: true, clip: true, sort: (it) => it.user, cell: (it) => it.user ?? ''},
        ],
      })}
    <//>`;
  const closed = {...query, open: '', of: ''};
  return html`<${Split} list=${all} back=${href(['devices'], closed)}
    details=${open && html`<${DeviceDetails} key=${`${of} ${open}`} clientId=${open} user=${of} ended=${() => go(['devices'], closed)} />`} />`;
}

/**
 * @param {Device} device
 * @returns {import('../parts/marks.js').MarkState}
 */
function markOf({connected, missed}) {
  return missed > 0 ? 'ACT' : connected ? 'WELL' : 'NEXT';
}

/** @param {{clientId: string, user?: string, ended: () => void}} props */
function DeviceDetails({clientId, user, ended}) {
  const {data, error, reload} = /** @type {Answer<Device>} */ (useApi('devices/session', {query: {clientId, user}, every: LOOK_EVERY_MS}));
  const [isEnding, setEnding] = useState(false);
  if (!data) {
    return html`<${Problem} error=${error} retry=${reload} />`;
  }
  return html`
    <h2><${Short} value=${clientId} /></h2>
    <p class="facts">
      <span><${Mark} state=${markOf(data)} />${t(`device.connected.${data.connected}`)}</span>
      <${Timestamp} at=${data.since} /><span>${data.address}</span>${user && html`<span>${user}</span>`}
    </p>
    ${data.missed > 0 && html`<div class="callout"><p>${t('device.missed', {count: data.missed})}</p></div>`}
    <p>${t('device.waiting', {behind: data.behind, unacknowledged: data.unacknowledged})}</p>
    <p class="muted">${data.expirySeconds > 0 ? t('device.expiry', {time: duration(data.expirySeconds * 1000)}) : t('device.expiry.none')}</p>
    ${data.filters.length > 0 && table({
      label: t('device.filter'),
      rows: data.filters,
      keyOf: (it) => it.filter,
      columns: [
        {title: t('device.filter'), wrap: true, sort: (it) => it.filter, cell: (it) => html`<code>${it.filter}</code>`},
        {title: 'QoS', sort: (it) => it.qos, cell: (it) => String(it.qos)},
      ],
    })}
    ${may('OPERATE') && html`<p class="buttons"><button type="button" onClick=${() => setEnding(true)}>${t('device.end')}…</button></p>`}
    ${isEnding && html`<${End} device=${data} reload=${reload} ended=${ended} close=${() => setEnding(false)} />`}`;
}

/** @param {{device: Device, reload: () => void, ended: () => void, close: () => void}} props */
function End({device: {clientId, user, behind, unacknowledged}, reload, ended, close}) {
  const [reason, setReason] = useState('');
  const limit = useLossLimit(reload);
  const run = async () => {
    await request('DELETE', 'devices/session', {query: {clientId, user, expected: limit.of(behind + unacknowledged), reason}});
    ended();
    return t('device.ended', {id: clientId});
  };
  return html`<${Change} title=${t('device.end')} action=${t('device.end')} danger run=${run} refused=${limit.refused} close=${close}
    command=${command(['device', 'end'], [clientId], {of: user, reason: reason || undefined})}>
    <p>${t('device.end.effect', {count: behind + unacknowledged})}</p>
    ${limit.control}
    <${Field} label=${t('device.end.reason')} name="reason" value=${reason} onChange=${setReason} />
  <//>`;
}
