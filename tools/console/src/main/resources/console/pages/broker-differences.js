// @ts-check
import {ApiError, request} from '../app/api.js';
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {may} from '../app/session.js';
import {useApi} from '../app/use-api.js';
import {Change, Check, Field} from '../parts/dialog.js';
import {Problem} from '../parts/problem.js';
import {table} from '../parts/table.js';

const REFRESH_MS = 10_000;

/**
 * @typedef {{brokers: string[], exists: boolean, settings: string[], command?: string}} Variant
 * @typedef {Variant & {kind: string, name: string, version: string}} NamedVariant
 */

/** The topics, groups, users and other objects of the catalog that differ between brokers. */
export function BrokerDifferences() {
  const {data, error, reload} = /** @type {Answer<{differences: Array<{kind: string, name: string, version: string, variants: Variant[]}>, missingBrokers?: string[]}>} */ (
    useApi('configuration/differences', {every: REFRESH_MS}));
  const [chosen, setChosen] = useState(/** @type {NamedVariant | null} */ (null));
  const rows = data?.differences.flatMap(({kind, name, version, variants}) => variants.map((it) => ({
    ...it,
    kind,
    name,
    version,
    settings: it.settings.filter((setting) => !variants.every((other) => other.settings.includes(setting))),
  }))) ?? [];
  const close = () => {
    setChosen(null);
    reload();
  };
  return html`<${Problem} error=${error} retry=${reload} />
    ${data && rows.length === 0 && html`<p class="muted">
      ${data.missingBrokers ? t('differences.unknown', {brokers: data.missingBrokers.join(', ')}) : t('differences.none')}
    </p>`}
    ${rows.length > 0 && html`<h2>${t('differences')}</h2><div class="stacked differences">${table({
      label: t('differences'),
      rows,
      keyOf: (it) => `${it.kind} ${it.name} ${it.brokers}`,
      columns: [
        {title: t('configuration.object'), wrap: true, cell: (it) => `${it.kind} ${it.name}`},
        {title: t('cluster.brokers'), wrap: true, cell: (it) => it.brokers.join(', ')},
        {title: t('differences.settings'), wrap: true, cell: settingsOf},
        {title: '', cell: (it) => it.command && may('OPERATE') && html`
          <button type="button" onClick=${() => setChosen(it)}>${t('differences.resolve')}…</button>`},
      ],
    })}</div>`}
    ${chosen && html`<${ResolveDialog} variant=${chosen} close=${close} />`}`;
}

/** @param {Variant} variant */
function settingsOf({exists, settings}) {
  return exists ? html`<ul class="changes">${settings.map((it) => html`<li>${it}</li>`)}</ul>` : t('differences.absent');
}

/** @param {{variant: NamedVariant, close: () => void}} props */
function ResolveDialog({variant, close}) {
  const {kind, name, version, exists, brokers: [from]} = variant;
  const [reason, setReason] = useState('');
  const [confirm, setConfirm] = useState(/** @type {boolean | undefined} */ (undefined));
  const run = async () => {
    try {
      await request('POST', 'configuration/resolutions', {body: {kind, name, from, version, confirm, reason: reason || undefined}});
    } catch (error) {
      if (error instanceof ApiError && error.code === 'CONFIRMATION_REQUIRED') {
        setConfirm(false);
      }
      throw error;
    }
    return t('differences.done', {name});
  };
  return html`<${Change} title=${`${kind} ${name}`} action=${t('differences.resolve')} danger=${!exists || confirm}
      ready=${confirm !== false} command=${variant.command} run=${run} close=${close}>
    <p class="effect">${t(exists ? 'differences.effect' : 'differences.deletes', {broker: from})}</p>
    ${exists && settingsOf(variant)}
    <${Field} label=${t('reason')} name="reason" value=${reason} onChange=${setReason} focus />
    ${confirm !== undefined && html`<${Check} label=${t('differences.confirm')} name="confirm" checked=${confirm} onChange=${setConfirm} />`}
  <//>`;
}
