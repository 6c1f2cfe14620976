// @ts-check
import {ApiError, pendingBrokers} from '../app/api.js';
import {t} from '../app/i18n.js';
import {TIME_RANGE} from '../app/input.js';
import {html, useEffect, useLayoutEffect, useRef, useState} from '../app/preact.js';
import {store, useStore} from '../app/store.js';
import {Command} from './copy.js';
import {Problem, unexpected} from './problem.js';

/** The last action's result, also announced by screen readers. */
const notice = store('');

const NOTICE_MS = 8000;

/** @param {string} text */
export function tell(text) {
  notice.set(text);
  setTimeout(() => notice.get() === text && notice.set(''), NOTICE_MS);
}

export function Notice() {
  const text = useStore(notice);
  return html`<div class="notice" role="status" hidden=${!text}>${text}</div>`;
}

/**
 * The dialog for a change: its effect, the equivalent command, and a button.
 *
 * @param {{
 *   title: string, action: string, danger?: boolean, ready?: boolean, command?: string,
 *   run: () => Promise<string>, close: () => void, refused?: (error: ApiError) => void, children?: any}} props
 *   `run` returns the notice to show; `refused` may refresh a preview
 */
export function Change({title, action, danger, ready = true, command, run, close, refused, children}) {
  const dialog = useRef(/** @type {HTMLDialogElement | null} */ (null));
  const [busy, setBusy] = useState(false);
  const [error, setError] = useState(/** @type {ApiError | undefined} */ (undefined));
  useEffect(() => dialog.current?.showModal(), []);
  // A long form would hide its error below the screen.
  useEffect(() => {
    if (error) {
      dialog.current?.querySelector('.buttons:last-child')?.scrollIntoView({block: 'nearest'});
    }
  }, [error]);

  const submit = async (/** @type {SubmitEvent} */ event) => {
    event.preventDefault();
    setBusy(true);
    setError(undefined);
    try {
      pendingBrokers.set('');
      const result = await run();
      tell(pendingBrokers.get() ? `${result} ${t('brokers.pending', {brokers: pendingBrokers.get()})}` : result);
      dialog.current?.close();
    } catch (problem) {
      const failure = problem instanceof ApiError ? problem : unexpected(problem);
      setError(failure);
      refused?.(failure);
    } finally {
      setBusy(false);
    }
  };

  return html`<dialog ref=${dialog} onClose=${close} aria-label=${title}>
    <form onSubmit=${submit}>
      <h2>${title}</h2>
      ${children}
      ${command && html`<p class="label">${t('dialog.command')}</p><${Command} text=${command} />`}
      <${Problem} error=${error} />
      <p class="buttons">
        <button type="button" onClick=${() => dialog.current?.close()}>${t('dialog.cancel')}</button>
        <button class=${danger ? 'danger' : 'primary'} disabled=${busy || !ready}>${action}</button>
      </p>
    </form>
  </dialog>`;
}

/**
 * @param {{
 *   label: string, name: string, value: string, onChange: (value: string) => void, hint?: string,
 *   type?: string, required?: boolean, long?: boolean, options?: Array<[string, string]>,
 *   placeholder?: string, autocomplete?: string, focus?: boolean, problem?: string | false}} props
 *   `problem` says why the value is refused, and keeps the form from being submitted
 */
export function Field({label, name, value, onChange, hint, problem, type = 'text', long, options, focus, ...more}) {
  const input = useRef(/** @type {HTMLInputElement | null} */ (null));
  useLayoutEffect(() => input.current?.setCustomValidity(problem || ''), [problem]);
  useEffect(() => {
    if (focus) {
      input.current?.focus();
    }
  }, []);
  const common = {
    ...(type === 'datetime-local' && TIME_RANGE),
    ...more,
    ref: input,
    name,
    value,
    onInput: (/** @type {any} */ event) => onChange(event.target.value),
  };
  return html`<label class="field">
    <span>${label}</span>
    ${options
      ? html`<select ...${common}>
          ${options.map(([option, text]) => html`<option value=${option} selected=${option === value}>${text}</option>`)}
        </select>`
      : long
        ? html`<textarea rows="3" spellcheck="false" ...${common}></textarea>`
        : html`<input type=${type} spellcheck="false" autocomplete="off" ...${common} />`}
    ${problem ? html`<small class="refusal">${problem}</small>` : hint && html`<small>${hint}</small>`}
  </label>`;
}

/**
 * A checkbox.
 *
 * @param {{label: string, name: string, checked: boolean, onChange: (checked: boolean) => void}} props
 */
export function Check({label, name, checked, onChange}) {
  return html`<label class="check">
    <input type="checkbox" name=${name} checked=${checked}
      onChange=${(/** @type {any} */ event) => onChange(event.target.checked)} />
    ${label}
  </label>`;
}
