// @ts-check
import {bytes, duration} from '../app/format.js';
import {number, t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {href, route} from '../app/router.js';
import {useStore} from '../app/store.js';
import {useApi, useList} from '../app/use-api.js';
import {Id} from '../parts/copy.js';
import {Filters, Nothing} from '../parts/filters.js';
import {Mark} from '../parts/marks.js';
import {Problem} from '../parts/problem.js';
import {Listed, table} from '../parts/table.js';
import {BrokerDifferences} from './broker-differences.js';
import {Placement} from './placement.js';

const LOOK_EVERY_MS = 10_000;

/**
 * The health of servers and storage, and the durability guarantees.
 *
 * @param {{cluster: Answer<Cluster>}} props
 */
export function ClusterPage({cluster}) {
  const {data, error, reload} = cluster;
  const id = /** @type {Answer<{clusterId: string}>} */ (useApi('cluster/id')).data?.clusterId;
  if (!data) {
    return html`<${Problem} error=${error} retry=${reload} />`;
  }
  const {storage} = data.health;
  return html`
    <h1>${data.cluster}</h1>
    <p class="verdict-line">
      <${Mark} state=${data.health.canSend ? (storage.state === 'UP' && !data.health.reason ? 'WELL' : 'LOOK') : 'ACT'} />
      <strong>${t(data.health.canSend ? 'cluster.accepts' : 'cluster.refuses')}</strong>${storage.reason || data.health.reason ? ': ' : ' '}
      ${storage.reason || data.health.reason}${storage.reason || data.health.reason ? '. ' : ''}${storage.remedy || data.health.remedy}
    </p>
    ${data.brokers.length > 1 && html`<${BrokerDifferences} />`}
    <dl class="properties">
      ${id && html`<dt>${t('cluster.id')}</dt><dd><${Id} value=${id} /></dd>`}
      <dt>${t('cluster.kind')}</dt><dd>${t(data.disposable ? 'cluster.disposable' : 'cluster.durable')}</dd>
      <dt>${t('cluster.storage')}</dt><dd>${data.storage}, ${t(`durability.${data.durability}`)}</dd>
      ${data.statistics['cluster-shards-served-here'] !== 0 && html`
        <dt>${t('cluster.survives')}</dt><dd>${data.survives.map((it) => t(`survives.${it}`)).join(', ') || t('survives.NOTHING')}</dd>`}
      <dt>${t('cluster.version')}</dt><dd>${data.version}</dd>
    </dl>
    ${data.brokers.length > 0 && ['raft', 'jdbc'].includes(data.storage) && html`<${Placement} health=${storage.reason || data.health.reason} />`}
    ${data.brokers.length > 0 && html`<${Members} cluster=${data} />`}
    <h2>${t('cluster.addresses')}</h2>
    <dl class="properties">
      ${Object.entries(data.endpoints).map(([name, address]) => html`<dt>${endpoint(name)}</dt><dd><${Id} value=${address} /></dd>`)}
    </dl>
    <${Clients} />
    <${Statistics} statistics=${data.statistics} />`;
}

/** @param {string} name a listener's name, with a shard number if there are several */
function endpoint(name) {
  const [role, shard] = name.split('-');
  return shard === undefined ? t(`endpoint.${role}`) : `${t(`endpoint.${role}`)} ${shard}`;
}

/** @param {{cluster: Cluster}} props */
function Members({cluster}) {
  return html`<h2>${t('cluster.brokers')}</h2>
    ${table({
      label: t('cluster.brokers'),
      rows: cluster.brokers,
      keyOf: (it) => it.name,
      columns: [
        {title: t('broker'), sort: (it) => it.name, cell: (it) => html`<${Mark} state=${it.served ? 'WELL' : 'ACT'} />${it.name}`},
        {title: t('cluster.server'), sort: (it) => it.server, cell: (it) => (it.served ? it.server : t('cluster.unserved'))},
        {title: t('client.address'), sort: (it) => it.address, cell: (it) => it.address},
      ],
    })}
    <h2>${t('cluster.servers')}</h2>
    ${table({
      label: t('cluster.servers'),
      rows: cluster.servers,
      keyOf: (it) => it.name,
      columns: [
        {title: t('cluster.server'), sort: (it) => it.name, cell: (it) => it.name},
        {title: t('endpoint.nameServer'), sort: (it) => it.nameServer, cell: (it) => it.nameServer},
        {title: t('endpoint.http'), sort: (it) => it.http, cell: (it) => it.http},
      ],
    })}`;
}

function Clients() {
  const {query} = useStore(route);
  const list = /** @type {Listing<Client>} */ (
    useList('clients', 'clients', {query: {search: query.search}, every: LOOK_EVERY_MS}));
  if (list.error?.isMissingRoute) {
    return null;
  }
  return html`<h2>${t('cluster.clients')}</h2>
    <${Filters} names=${['search']} />
    <${Listed} list=${list} empty=${html`
        <${Nothing} names=${['search']} title=${t('cluster.clients.none')}><p>${t('cluster.clients.none.more')}</p><//>`}>
      ${table({
        label: t('cluster.clients'),
        rows: list.rows,
        keyOf: (it) => it.clientId + it.address,
        columns: [
          {title: t('client.id'), wrap: true, sort: (it) => it.clientId, cell: (it) => it.clientId},
          {title: t('client.address'), sort: (it) => it.address, cell: (it) => it.address},
          {title: t('client.user'), sort: (it) => it.user ?? '', cell: (it) => it.user},
          {title: t('client.software'), spare: true, cell: (it) => [it.language, it.version].filter(Boolean).join(' ')},
          {title: t('client.produces'), spare: true, wrap: true, cell: (it) => it.producerGroups.join(', ')},
          {title: t('client.consumes'), spare: true, wrap: true, cell: (it) => it.consumerGroups.map(groupLink)},
        ],
      })}
    <//>`;
}

/** @param {{group: string}} of */
function groupLink({group}) {
  return html`<a href=${href(['groups', group])}>${group}</a> `;
}

/** @param {{statistics: Record<string, number>}} props */
function Statistics({statistics}) {
  const shown = Object.entries(statistics).filter(([name]) => !name.includes('-bucket-'));
  return html`<details>
    <summary>${t('cluster.figures')}</summary>
    <dl class="properties">
      ${shown.map(([name, value]) => html`<dt>${name}</dt><dd>${amount(name, value)}</dd>`)}
    </dl>
  </details>`;
}

/**
 * @param {string} name includes the unit
 * @param {number} value
 */
function amount(name, value) {
  if (name.includes('-bytes')) {
    return bytes(value);
  }
  return name.endsWith('-ms') ? duration(value) : number(value);
}
