// @ts-check
import {t} from '../app/i18n.js';
import {html, useEffect, useRef, useState} from '../app/preact.js';
import {filter, href, route} from '../app/router.js';
import {useStore} from '../app/store.js';
import {Empty} from './problem.js';

/**
 * A list's filter fields, mirrored in the URL.
 *
 * @param {{names: string[], labels?: Record<string, string>, children?: any}} props
 */
export function Filters({names, labels = {}, children}) {
  const submit = (/** @type {Event} */ event) => event.preventDefault();
  return html`<form class="filters" role="search" onSubmit=${submit}>
    ${names.map((name) => html`<${Filter} key=${name} name=${name} label=${t(labels[name] ?? `filter.${name}`)} />`)}
    ${children}
  </form>`;
}

/**
 * A filter field, applied on blur, on Enter or when cleared.
 *
 * @param {{name: string, label: string, also?: Record<string, string>, type?: string, list?: string,
 *   onInput?: (text: string) => void}} props `also` sets other query parameters; `list` is a datalist's id
 */
export function Filter({name, label, also, type = 'search', list, onInput}) {
  const {query} = useStore(route);
  const wanted = query[name] ?? '';
  const [text, setText] = useState(wanted);
  const isOpen = useRef(true);
  useEffect(() => setText(wanted), [wanted]);
  useEffect(() => () => {
    isOpen.current = false;
  }, []);
  const apply = (/** @type {string} */ value) => {
    // Browsers also fire this event when the field is removed, after the URL has changed.
    if (isOpen.current && value.trim() !== wanted) {
      filter({...also, [name]: value.trim()});
    }
  };
  const typed = (/** @type {any} */ event) => {
    setText(event.target.value);
    onInput?.(event.target.value);
    if (event.target.value === '') {
      apply('');
    }
  };
  return html`<input name=${name} type=${type} min="0" value=${text} placeholder=${label} aria-label=${label} list=${list}
    spellcheck="false" autocomplete="off" onInput=${typed}
    onChange=${(/** @type {any} */ event) => apply(event.target.value)} />`;
}

/**
 * An empty list: offers to clear active filters, or else explains how rows get here.
 *
 * @param {{names: string[], say?: (name: string, value: string) => string, title: string, children?: any}} props
 *   `names` are the filters' query parameters; `say` formats a value
 */
export function Nothing({names, say = quoted, title, children}) {
  const {query} = useStore(route);
  const used = names.filter((name) => query[name]);
  if (used.length === 0) {
    return html`<${Empty} title=${title}>${children}<//>`;
  }
  const clear = () => filter(Object.fromEntries(used.map((name) => [name, ''])));
  return html`<${Empty} title=${t('filter.none', {texts: used.map((name) => say(name, query[name])).join(', ')})}>
    <p><button type="button" onClick=${clear}>${t('filter.clear')}</button></p>
  <//>`;
}

/**
 * @param {string} _ the filter's name
 * @param {string} text
 */
function quoted(_, text) {
  return t('filter.quoted', {text});
}

/**
 * A page's tabs, as links.
 *
 * @param {{name: string, values: string[], label: (value: string) => string}} props `name` is that of the query
 */
export function Tabs({name, values, label}) {
  const {page, query} = useStore(route);
  return html`<nav class="tabs">
    ${values.map((value) => html`<a href=${href([page], {[name]: value})}
      aria-current=${(query[name] ?? '').toUpperCase() === value.toUpperCase() ? 'page' : undefined}>${label(value)}</a>`)}
  </nav>`;
}
