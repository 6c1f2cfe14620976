// @ts-check
import {bytes} from '../app/format.js';
import {t} from '../app/i18n.js';
import {html} from '../app/preact.js';
import {Body} from '../parts/body.js';

/**
 * The messages of an undecided transaction, with keys, properties and body preview.
 *
 * @param {{messages: HeldMessage[]}} props
 */
export function HeldMessages({messages}) {
  return html`${messages.map((it) => html`
    <h3>${it.keys?.join(' ') || t('message')}</h3>
    <p class="facts">
      <span>${t('step.message', {topic: it.topic, queue: it.queue})}</span>
      ${it.tags && html`<span>${t('message.tag')} ${it.tags}</span>`}
      ${it.bodyBytes !== undefined && html`<span>${bytes(it.bodyBytes)}</span>`}
      ${it.hidden && html`<span class="muted">${t('held.hidden')}</span>`}
    </p>
    ${it.preview && html`<${Body} preview=${it.preview} />`}
    ${it.properties && html`<details><summary>${t('message.properties')}</summary><dl class="properties">
      ${Object.entries(it.properties).map(([name, value]) => html`<dt>${name}</dt><dd>${value}</dd>`)}
    </dl></details>`}`)}`;
}
