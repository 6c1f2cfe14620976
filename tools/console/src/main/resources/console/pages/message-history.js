// @ts-check
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {href} from '../app/router.js';
import {Mark} from '../parts/marks.js';
import {TimeLine} from '../parts/time-line.js';

/** @type {Record<string, import('../parts/marks.js').MarkState>} */
const STEP_MARKS = {HELD: 'HELD', STORED: 'COMMITTED', GIVEN_BACK: 'LOOK', DEAD: 'CONFLICT', SKIPPED: 'LOOK',
  PARKED: 'PARKED', REARMED: 'HELD', MOVED: 'ROLLED_BACK', PURGED: 'ROLLED_BACK'};

/** @type {Record<string, import('../parts/marks.js').MarkState>} */
const STATE_MARKS = {CONSUMED: 'WELL', WAITING: 'NEXT', IN_FLIGHT: 'HELD', RETRYING: 'LOOK', SKIPPED: 'LOOK', DEAD: 'ACT'};

/**
 * A visible message's timeline, and its state in each group.
 *
 * @param {{history: Life}} props
 */
export function MessageHistory({history}) {
  const steps = history.steps.map(({at, what, group, attempt, detail}) => ({
    at,
    mark: what === 'DUE' && Date.parse(at) > Date.now() ? 'NEXT' : STEP_MARKS[what] ?? 'ASKED',
    title: t(`life.${what}`),
    text: [group, attempt && t('life.attempt', {attempt})].filter(Boolean).join(' · '),
    detail,
  }));
  return html`<div class="message-history">
    <${TimeLine} start=${steps[0]?.at} steps=${steps} />
    <ul class="standings" aria-label=${t('page.groups')}>
      ${history.groups.map((it) => html`<${Standing} standing=${it} steps=${history.steps} />`)}
    </ul>
  </div>
  ${history.incomplete && html`<p class="muted">${t('life.incomplete')}</p>`}`;
}

/** @param {{standing: Life['groups'][number], steps: Life['steps']}} props */
function Standing({standing: {group, state, attempts, handledBy}, steps}) {
  const last = steps.filter((it) => it.group === group).at(-1)?.what;
  const removal = state === 'DEAD' && (last === 'MOVED' || last === 'PURGED') && t(`life.removed.${last}`);
  const closed = handledBy ? t('life.handled', {group: handledBy}) : removal;
  return html`<li>
    <a href=${href([state === 'DEAD' && !removal ? 'dead-letters' : 'groups', group])}>${group}</a>
    <span class=${`standing standing-${closed ? 'handled' : state.toLowerCase()}`}>
      <${Mark} state=${closed ? 'ROLLED_BACK' : STATE_MARKS[state] ?? 'ASKED'} />
      ${closed || t(`standing.${state}`)}
      ${attempts > 0 && html`<span class="muted"> · ${t('life.attempts', {count: attempts})}</span>`}
    </span>
  </li>`;
}
