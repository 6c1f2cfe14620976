// @ts-check
import {t} from '../app/i18n.js';
import {TIME_RANGE, instantOf} from '../app/input.js';
import {html, useEffect, useRef} from '../app/preact.js';
import {filter, route} from '../app/router.js';
import {useStore} from '../app/store.js';

const MINUTE_MS = 60_000;

/**
 * A time input that shows local time and stores UTC in the URL.
 *
 * @param {{name: string, label?: string}} props `name` is that of the query parameter
 */
export function Moment({name, label = t(`filter.${name}`)}) {
  const {query} = useStore(route);
  const input = useRef(/** @type {HTMLInputElement | null} */ (null));
  const wanted = localOf(query[name]);
  useEffect(() => {
    // Only on a change, or a partly typed time would be erased.
    if (input.current && input.current.value !== wanted) {
      input.current.value = wanted;
    }
  }, [wanted]);
  const changed = (/** @type {any} */ {target: {value}}) => {
    const at = instantOf(value);
    // A partly typed year is in the first centuries: ignore it.
    if (value === '' || at) {
      filter({offset: '', [name]: at});
    }
  };
  return html`<label class="moment">${label}
    <input ref=${input} name=${name} type="datetime-local" ...${TIME_RANGE} onChange=${changed} />
  </label>`;
}

/** @param {string | undefined} at */
function localOf(at) {
  const time = new Date(at ?? '');
  return Number.isNaN(time.getTime())
    ? ''
    : new Date(time.getTime() - time.getTimezoneOffset() * MINUTE_MS).toISOString().slice(0, 'yyyy-mm-ddThh:mm'.length);
}
