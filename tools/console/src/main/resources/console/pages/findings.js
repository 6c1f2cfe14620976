// @ts-check
import {absolute, duration} from '../app/format.js';
import {hasText, t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {useApi} from '../app/use-api.js';
import {Command} from '../parts/copy.js';
import {Mark} from '../parts/marks.js';
import {Problem} from '../parts/problem.js';
import {brokerColumn, table} from '../parts/table.js';

const REFRESH_MS = 30_000;
const PAGE_ROWS = 50;

/**
 * The current findings, with one row for each kind until the row is expanded.
 *
 * @param {{findings: Finding[]}} props
 */
export function Findings({findings}) {
  const codes = [...new Set(findings.map(({code}) => code))];
  return html`<ul class="findings">
    ${codes.map((code) => html`<${FindingGroup} key=${code} findings=${findings.filter((it) => it.code === code)} />`)}
  </ul>`;
}

/** @param {{findings: Finding[]}} props */
function FindingGroup({findings}) {
  const [isOpen, setOpen] = useState(false);
  return (isOpen ? findings : findings.slice(0, 1)).map((finding, index) => html`<li>
    <${Mark} state=${finding.severity} />
    <div>
      <strong title=${finding.text}>${describe(finding)}</strong>
      ${finding.brokers && html`<span class="muted">${finding.brokers.join(', ')}</span>`}
      ${finding.command && html`<${Command} text=${finding.command} />`}
    </div>
    ${index === 0 && findings.length > 1 && html`<button type="button" aria-expanded=${isOpen} onClick=${() => setOpen(!isOpen)}>
      ${t(isOpen ? 'findings.fewer' : 'findings.more', {count: findings.length - 1})}
    </button>`}
    ${finding.since && html`<time class="muted" datetime=${finding.since} title=${absolute(finding.since)}>
      ${t('findings.age', {age: duration(Math.max(1000, Date.now() - Date.parse(finding.since)), true)})}
    </time>`}
    ${finding.page && html`<a class="button" href=${`#/${finding.page}`}>${t('overview.look')}</a>`}
  </li>`);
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
  const key = `finding.${code}`;
  return hasText(key) ? t(key, {count, subject}) : (text ?? `${code} ${subject ?? ''}`);
}
