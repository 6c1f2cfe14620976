// @ts-check
import {address} from '../app/api.js';
import {duration} from '../app/format.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {href, route} from '../app/router.js';
import {may} from '../app/session.js';
import {useStore} from '../app/store.js';
import {useApi, useList} from '../app/use-api.js';
import {Filters, Nothing, Tabs} from '../parts/filters.js';
import {Mark, State} from '../parts/marks.js';
import {Empty} from '../parts/problem.js';
import {Short} from '../parts/short.js';
import {Split} from '../parts/split.js';
import {Listed, figure, table} from '../parts/table.js';
import {Timestamp} from '../parts/time.js';
import {DecideTogether} from './decide-together.js';
import {isJoint} from './joint.js';
import {TransactionDetails} from './transaction.js';

const LOOK_EVERY_MS = 5000;
/** Shorter waits are normal under load, and cause no warning. */
const BLOCKED_WARNING_MS = 1000;

/** @typedef {import('../parts/table.js').Column<Transaction>} Column */

/**
 * Lists transactions by state.
 *
 * @param {{overview: Answer<Overview>}} props
 */
export function Transactions({overview}) {
  const {path, query} = useStore(route);
  const [handle] = path;
  const state = (query.state ?? '').toUpperCase();
  const list = html`
    <h1>${t('page.transactions')}</h1>
    <${Tabs} name="state" values=${['', 'PARKED', 'BLOCKING', 'COMMITTED', 'ROLLED_BACK', 'CONFLICT', 'PROPOSED']}
      label=${(/** @type {string} */ it) => t(`tx.view.${it || 'OPEN'}`)} />
    ${state === '' && html`<${Warnings} findings=${overview.data?.findings ?? []} />`}
    ${state === 'CONFLICT' && html`<${Conflicts} open=${handle} query=${query} />`}
    ${state === 'PROPOSED' && html`<${Proposals} open=${handle} query=${query} />`}
    ${state === 'BLOCKING' && html`<${Blockers} open=${handle} query=${query} />`}
    ${!['CONFLICT', 'PROPOSED', 'BLOCKING'].includes(state) && html`
      <${Filters} names=${['key', 'group', 'topic']}>
        ${state === 'PARKED' && html`<${Together} which=${{state, key: query.key, group: query.group, topic: query.topic}} />`}
        ${state !== '' && state !== 'PARKED' && html`<a class="button spare" href=${decisionsOfToday()} download>${t('tx.export')}</a>`}
      <//>
      <${Register} open=${handle} query=${query} state=${state} />`}`;
  return html`<${Split}
    list=${list}
    back=${href(['transactions'], query)}
    details=${handle && html`<${TransactionDetails} key=${handle} handle=${handle} />`} />`;
}

/**
 * Decides all transactions of a list.
 *
 * @param {{which: import('./decide-together.js').Which}} props
 */
function Together({which}) {
  const [isOpen, setOpen] = useState(false);
  return may('SETTLE') && html`
    <button type="button" onClick=${() => setOpen(true)}>${t('together.open')}</button>
    ${isOpen && html`<${DecideTogether} which=${which} close=${() => setOpen(false)} />`}`;
}

/** The URL of today's decisions as CSV. */
function decisionsOfToday() {
  const {timeZone: zone} = Intl.DateTimeFormat().resolvedOptions();
  const day = new Intl.DateTimeFormat('sv-SE').format(new Date()); // formats as 2026-12-20
  return address('GET', 'transactions/export', {day, zone, format: 'csv', bom: true});
}

/**
 * Warns of blocked commits, of conflicting decisions, and of proposals that need a second operator.
 *
 * @param {{findings: Overview['findings']}} props
 */
function Warnings({findings}) {
  const proposals = /** @type {Answer<{proposals: Proposal[]}>} */ (
    useApi('transactions/proposals', {every: LOOK_EVERY_MS}));
  const conflicting = findings.find(({code}) => code === 'TRANSACTION_CONFLICTS')?.count ?? 0;
  const proposed = proposals.data?.proposals.length ?? 0;
  const blocked = (useBlockers().rows ?? [])
    .filter(({since}) => Date.now() - Date.parse(since) > BLOCKED_WARNING_MS)
    .reduce((sum, {waiting}) => sum + waiting, 0);
  return html`
    ${blocked > 0 && html`<a class="callout" href=${href(['transactions'], {state: 'BLOCKING'})}>
      <${Mark} state="LOOK" />${t('tx.blockers', {count: blocked})}
    </a>`}
    ${conflicting > 0 && html`<a class="callout" href=${href(['transactions'], {state: 'CONFLICT'})}>
      <${Mark} state="CONFLICT" />${t('tx.conflicts', {count: conflicting})}
    </a>`}
    ${proposed > 0 && html`<a class="callout" href=${href(['transactions'], {state: 'PROPOSED'})}>
      <${Mark} state="LOOK" />${t('tx.proposals', {count: proposed})}
    </a>`}`;
}

/** @param {{open?: string, query: Record<string, string>, state: string}} props */
function Register({open, query, state}) {
  const {key, group, topic} = query;
  const list = /** @type {Listing<Transaction>} */ (
    useList('transactions', 'transactions', {query: {state, key, group, topic}, every: LOOK_EVERY_MS}));
  const isDecided = state === 'COMMITTED' || state === 'ROLLED_BACK';
  return html`<${Listed} list=${list} empty=${html`
      <${Nothing} names=${['key', 'group', 'topic']} title=${t(`tx.none.${state || 'OPEN'}`)}>
        <p>${t('tx.none.more')}</p>
      <//>
      ${key && state === 'COMMITTED' && html`<p><a href=${href(['search'], {q: key})}>${t('tx.none.search')}</a></p>`}`}>
    ${rowsOf(list.rows, {open, query}, isDecided ? decided() : undecided())}
  <//>`;
}

/**
 * A table whose rows link to transaction details.
 *
 * @template {{handle: string, auditOffset?: number}} T
 * @param {T[] | undefined} rows
 * @param {{open?: string, query: Record<string, string>}} where
 * @param {import('../parts/table.js').Column<T>[]} columns
 */
function rowsOf(rows, {open, query}, columns) {
  return table({
    label: t('page.transactions'),
    rows,
    keyOf: (it) => it.handle + (it.auditOffset ?? ''),
    link: (it) => href(['transactions', it.handle], query),
    isOpen: (it) => it.handle === open,
    columns,
  });
}

/** @returns {Column} */
function which() {
  return {
    title: t('tx.key'),
    cell: (it) => html`<${Mark} state=${it.state} /><${Short} value=${it.keys?.join(' ') || it.key || it.handle} />`,
  };
}

/** @returns {Column[]} */
function undecided() {
  return [
    which(),
    {title: t('tx.state'), sort: (it) => it.state, cell: (it) => html`<${State} state=${it.state} bare />`},
    {title: t('tx.held'), sort: (it) => it.heldAt, cell: (it) => html`<${Timestamp} at=${it.heldAt} />`},
    {title: t('tx.group'), spare: true, wrap: true, sort: (it) => it.producerGroup, cell: (it) => it.producerGroup},
    {title: t('tx.topic'), spare: true, wrap: true, cell: (it) => topicOf(it)},
    {title: t('tx.asked'), spare: true, numeric: true, sort: (it) => it.attempts, cell: (it) => figure(it.attempts)},
  ];
}

/** @returns {Column[]} */
function decided() {
  return [
    which(),
    {title: t('tx.decided'), sort: (it) => it.decided?.at, cell: (it) => html`<${Timestamp} at=${it.decided?.at} />`},
    {
      title: t('tx.took'),
      numeric: true,
      cell: (it) => (it.heldAt && it.decided ? duration(Date.parse(it.decided.at) - Date.parse(it.heldAt)) : figure(null)),
    },
    {title: t('tx.by'), spare: true, sort: (it) => it.decided?.by, cell: (it) => it.decided && t(`by.${it.decided.by}`)},
    {title: t('tx.group'), spare: true, wrap: true, sort: (it) => it.producerGroup, cell: (it) => it.producerGroup},
    {title: t('tx.topic'), spare: true, wrap: true, cell: (it) => topicOf(it)},
  ];
}

/** @param {Transaction} it */
function topicOf({topic, topics}) {
  return topics?.join(', ') ?? (isJoint(topic) ? t('tx.several') : topic);
}

/** @param {{open?: string, query: Record<string, string>}} props */
function Conflicts({open, query}) {
  const list = /** @type {Listing<TransactionEvent>} */ (useList('transactions/conflicts', 'events', {every: LOOK_EVERY_MS}));
  return html`<p class="lead">${t('tx.conflicts.lead')}</p>
    <${Listed} list=${list} empty=${html`<${Empty} title=${t('tx.conflicts.none')} />`}>
      ${rowsOf(list.rows, {open, query}, [
        {title: t('tx.handle'), sort: (it) => it.handle, cell: (it) => html`<${Mark} state="CONFLICT" /><${Short} value=${it.handle} />`},
        {title: t('tx.when'), sort: (it) => it.at, cell: (it) => html`<${Timestamp} at=${it.at} />`},
        {title: t('tx.recorded'), sort: (it) => it.recorded, cell: (it) => t(`decision.${it.recorded}`)},
        {title: t('tx.requested'), sort: (it) => it.requested, cell: (it) => t(`decision.${it.requested}`)},
        {title: t('tx.group'), spare: true, wrap: true, sort: (it) => it.producerGroup, cell: (it) => it.producerGroup},
      ])}
    <//>`;
}

/** @param {{open?: string, query: Record<string, string>}} props */
function Proposals({open, query}) {
  const list = /** @type {Listing<Proposal>} */ (useList('transactions/proposals', 'proposals', {every: LOOK_EVERY_MS}));
  return html`<p class="lead">${t('tx.proposals.lead')}</p>
    ${(list.rows?.length ?? 0) > 1 && html`<${Together} which=${{state: 'HELD,PARKED', proposed: true}} />`}
    <${Listed} list=${list} empty=${html`<${Empty} title=${t('tx.proposals.none')} />`}>
      ${rowsOf(list.rows, {open, query}, [
        {title: t('tx.handle'), sort: (it) => it.handle, cell: (it) => html`<${Mark} state="LOOK" /><${Short} value=${it.handle} />`},
        {title: t('tx.decision'), sort: (it) => it.decision, cell: (it) => t(`decision.${it.decision}`)},
        {title: t('tx.proposed.by'), sort: (it) => it.operator, cell: (it) => it.operator},
        {title: t('tx.until'), sort: (it) => it.until, cell: (it) => html`<${Timestamp} at=${it.until} />`},
        {title: t('tx.reason'), spare: true, clip: true, sort: (it) => it.reason, cell: (it) => it.reason},
      ])}
    <//>`;
}

function useBlockers() {
  return /** @type {Listing<Blocker>} */ (useList('transactions/blockers', 'blockers', {every: LOOK_EVERY_MS}));
}

/** @param {{open?: string, query: Record<string, string>}} props */
function Blockers({open, query}) {
  const list = useBlockers();
  return html`<p class="lead">${t('tx.blockers.lead')}</p>
    <${Listed} list=${list} empty=${html`<${Empty} title=${t('tx.blockers.none')} />`}>
      ${rowsOf(list.rows, {open, query}, [
        {title: t('tx.key'), sort: (it) => it.key, cell: (it) => html`<${Mark} state=${it.state} /><${Short} value=${it.key} />`},
        {title: t('tx.waiting'), numeric: true, sort: (it) => it.waiting, cell: (it) => figure(it.waiting)},
        {title: t('tx.waiting.since'), sort: (it) => it.since, cell: (it) => html`<${Timestamp} at=${it.since} />`},
        {title: t('tx.state'), spare: true, sort: (it) => it.state, cell: (it) => html`<${State} state=${it.state} bare />`},
        {title: t('tx.group'), spare: true, wrap: true, sort: (it) => it.producerGroup, cell: (it) => it.producerGroup},
      ])}
    <//>`;
}
