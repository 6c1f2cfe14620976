// @ts-check
import {ALL_BROKERS, broker, request} from '../app/api.js';
import {command} from '../app/commands.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {usePreview} from '../app/use-api.js';
import {Change, Field} from '../parts/dialog.js';
import {Problem} from '../parts/problem.js';
import {Timestamp} from '../parts/time.js';
import {useReason} from './decide.js';
import {isJoint} from './joint.js';

const DECISIONS = 'transactions/decisions';
const MAX_PER_REQUEST = 1000;

/** @typedef {{state?: string, group?: string, topic?: string, key?: string, proposed?: boolean}} Which */

/**
 * Previews all transactions of a list, then decides exactly those.
 *
 * @param {{which: Which, close: () => void}} props
 */
export function DecideTogether({which, close}) {
  const [decision, setDecision] = useState('rollback');
  const {state, group, topic, key, proposed} = which;
  const query = {broker: key && ALL_BROKERS}; // a key covers all brokers, as in the list
  const all = Object.fromEntries(Object.entries(which).filter(([, value]) => value !== ''));
  const preview = /** @type {Foreseen<ManyTransactions>} */ (
    usePreview('POST', DECISIONS, {query, body: {decision, all}}));
  const {data} = preview;
  const why = useReason(({reason, operator}) => command(['tx', decision], [], {
    all: '', state, group, topic, key, proposed: proposed ? '' : undefined, reason, as: operator,
    broker: key ? undefined : broker.get() ?? undefined,
  }));

  const run = async () => {
    const said = why.said();
    const left = [...(data?.handles ?? [])];
    const sum = {count: 0, refused: 0};
    while (left.length > 0) {
      const handles = left.splice(0, MAX_PER_REQUEST);
      const done = await request('POST', DECISIONS, {query, body: {...said, decision, handles}});
      sum.count += done.count;
      sum.refused += done.refused.length;
      left.unshift(...(done.left ?? []));
    }
    return t(sum.refused > 0 ? 'together.done.partly' : 'together.done', sum);
  };

  return html`<${Change} title=${t('together.title')} action=${t(`decide.${decision}`)} danger=${decision === 'rollback'}
      ready=${(data?.count ?? 0) > 0 && why.ready} command=${why.command} run=${run} refused=${preview.again} close=${close}>
    <${Field} label=${t('tx.decision')} name="decision" value=${decision} onChange=${setDecision}
      options=${(proposed ? ['rollback', 'commit'] : ['rollback', 'commit', 'rearm']).map((it) => [it, t(`decide.${it}`)])} />
    <${Problem} error=${preview.error} />
    ${data && html`<p class="effect"><strong>${t('together.count', {count: data.count})}</strong>
      ${!data.complete && html` ${t('together.more')}`}</p>
      <ul>${data.kinds?.map((it) => html`<li>
        ${it.count} · ${it.producerGroup} · ${isJoint(it.topic) ? t('tx.several') : it.topic} ·
        ${t('tx.held')} <${Timestamp} at=${it.oldestAt} />
      </li>`)}</ul>`}
    ${why.fields}
  <//>`;
}
