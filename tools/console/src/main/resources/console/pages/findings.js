// @ts-check
import {path, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {absolute, duration} from '../app/format.js';
import {hasText, t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {may} from '../app/session.js';
import {useApi} from '../app/use-api.js';
import {Command} from '../parts/copy.js';
import {Change, Field} from '../parts/dialog.js';
import {Mark} from '../parts/marks.js';
import {Problem} from '../parts/problem.js';
import {brokerColumn, table} from '../parts/table.js';

const REFRESH_MS = 30_000;
const PAGE_ROWS = 50;

/** @param {Finding} finding */
const groupOf = ({code, severity, state}) => `${code} ${severity} ${state}`;

/**
 * The current findings. Findings with the same code, severity and state share a row until the row is expanded.
 *
 * @param {{findings: Finding[], reload: () => void}} props
 */
export function Findings({findings, reload}) {
  const [chosen, choose] = useState(/** @type {Finding | null} */ (null));
  const groups = [...new Set(findings.map(groupOf))];
  return html`<ul class="findings">
    ${groups.map((group) => html`<${FindingGroup} key=${group} findings=${findings.filter((it) => groupOf(it) === group)} choose=${choose} />`)}
  </ul>
  ${chosen && html`<${AcknowledgeDialog} finding=${chosen} reload=${reload} close=${() => choose(null)} />`}`;
}

/** @param {{findings: Finding[], choose: (finding: Finding) => void}} props */
function FindingGroup({findings, choose}) {
  const [isOpen, setOpen] = useState(false);
  return (isOpen ? findings : findings.slice(0, 1)).map((finding, index) => html`<li>
    <${Mark} state=${finding.acknowledged ? 'ROLLED_BACK' : finding.severity} />
    <div>
      <strong class=${finding.acknowledged && 'muted'} title=${finding.text}>${describe(finding)}</strong>
      ${finding.topic && html`${' '}<span class="muted">${t('findings.topic', {topic: finding.topic})}${finding.brokers && ' ·'}</span>`}
      ${finding.brokers && html`${' '}<span class="muted">${finding.brokers.join(', ')}</span>`}
      ${causeOf(finding)}
      ${finding.acknowledged && html`<p class="acknowledged">
        ${t('findings.acknowledged')} ${absolute(finding.acknowledged.at)} <strong>${finding.acknowledged.user}</strong> “${finding.acknowledged.note}”
      </p>`}
      ${finding.command && html`<${Command} text=${finding.command} />`}
    </div>
    ${index === 0 && findings.length > 1 && html`<button type="button" aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>
      ${t(isOpen ? 'findings.fewer' : 'findings.more', {count: findings.length - 1})}
    </button>`}
    ${finding.since && html`<time class="muted" datetime=${finding.since} title=${absolute(finding.since)}>
      ${t('findings.age', {age: duration(Math.max(1000, Date.now() - Date.parse(finding.since)), true)})}
    </time>`}
    ${finding.state === 'OPEN' && may('OPERATE') && html`<button type="button" onClick=${() => choose(finding)}>${t('findings.acknowledge')}…</button>`}
    ${finding.page && html`<a class="button" href=${`#/${finding.page}`}>${t('overview.look')}</a>`}
  </li>`);
}

/**
 * Sends the count that the operator sees, so that the server refuses if more has been lost meanwhile.
 *
 * @param {{finding: Finding, reload: () => void, close: () => void}} props
 */
function AcknowledgeDialog({finding, reload, close}) {
  const [note, setNote] = useState('');
  const {id = '', count} = finding;
  const run = async () => {
    try {
      await request('POST', path('findings', id, 'acknowledge'), {body: {note, count}});
    } finally {
      reload();
    }
    return t('findings.acknowledged');
  };
  return html`<${Change} title=${t('findings.acknowledge.title')} action=${t('findings.acknowledge')} run=${run} close=${close}
    command=${command(['finding', 'acknowledge'], [id], {note, count: count?.toString()})}>
    <p><strong>${describe(finding)}</strong></p>
    ${causeOf(finding)}
    <p>${t('findings.acknowledge.effect')}</p>
    <${Field} label=${t('findings.note')} name="note" value=${note} onChange=${setNote} required focus />
  <//>`;
}

/**
 * The findings of all brokers in a time range.
 *
 * @param {{range: {from?: string, to?: string}}} props
 */
export function PastFindings({range}) {
  const {data, error, reload} = /** @type {Answer<{findings: PastFinding[], missingBrokers: string[]}>} */ (
    useApi('history/findings', {query: range, every: REFRESH_MS}));
  const [shown, setShown] = useState(PAGE_ROWS);
  if (!data) {
    return error?.code !== 'HISTORY_DISABLED' && html`<${Problem} error=${error} retry=${reload} />`;
  }
  return html`<h3>${t('findings.past')}</h3>
    ${data.findings.length === 0 ? html`<p class="muted">${t('findings.none')}</p>` : html`<div class="stacked">${table({
      label: t('findings.past'),
      rows: data.findings.slice(0, shown),
      keyOf: (it) => `${it.broker} ${it.firstSeen} ${it.code} ${it.subject}`,
      link: (it) => `#/${it.page}`,
      columns: [
        {title: t('findings.finding'), wrap: true, cell: (it) => html`<${Mark} state=${it.severity} /><span title=${it.text}>${describe(it)}</span>`},
        ...brokerColumn(data.findings),
        {title: t('findings.first'), cell: (it) => absolute(it.firstSeen)},
        {title: t('findings.last'), cell: (it) => it.active ? t('findings.active') : absolute(it.lastSeen)},
      ],
    })}</div>`}
    ${data.findings.length > shown && html`<p class="more">
      <button type="button" onClick=${() => setShown(shown + PAGE_ROWS)}>${t('list.more')}</button>
    </p>`}`;
}

/** @param {Finding} finding */
function describe({code, count, subject, text}) {
  const key = [`finding.${code}`, `finding.title.${code}`].find(hasText);
  return key ? t(key, {count, subject}) : (text ?? `${code} ${subject ?? ''}`);
}

/**
 * A code with several causes has only a title, and the server's text names the cause.
 *
 * @param {Finding} finding
 */
function causeOf({code, text}) {
  return hasText(`finding.title.${code}`) && html`<p class="cause">${text}</p>`;
}
