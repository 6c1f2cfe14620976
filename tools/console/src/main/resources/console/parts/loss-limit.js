// @ts-check
import {t} from '../app/i18n.js';
import {html, useState} from '../app/preact.js';
import {Check} from './dialog.js';

/**
 * Limits the messages that a change may lose to those of its preview. The loss on a busy topic grows faster than a
 * user can confirm it, so a refusal offers to accept any number.
 *
 * @param {() => void} previewAgain
 * @returns {{of: (previewed?: number) => number | undefined, refused: (error: {code: string}) => void, control: any}}
 */
export function useLossLimit(previewAgain) {
  const [acceptsAny, setAcceptsAny] = useState(/** @type {boolean | undefined} */ (undefined));
  return {
    of: (previewed) => (acceptsAny ? Number.MAX_SAFE_INTEGER : previewed),
    refused: (error) => {
      if (error.code === 'MORE_THAN_EXPECTED') {
        setAcceptsAny(false);
      }
      previewAgain();
    },
    control: acceptsAny !== undefined
      && html`<${Check} label=${t('loss.any')} name="any-loss" checked=${acceptsAny} onChange=${setAcceptsAny} />`,
  };
}
