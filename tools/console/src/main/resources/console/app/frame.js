// @ts-check
import {ErrorBoundary} from '../parts/boundary.js';
import {Notice} from '../parts/dialog.js';
import {Lasting} from '../parts/time.js';
import {UnmaskSwitch} from '../parts/unmask.js';
import {PAGES} from '../pages/index.js';
import {Login} from '../pages/login.js';
import {Verdict} from '../pages/overview.js';
import {FILTERED, broker, lostSince, missing, session, unmaskReason} from './api.js';
import {LANGUAGES, language, number, speak, t} from './i18n.js';
import {html, useEffect, useRef, useState} from './preact.js';
import {href, route, searchFor} from './router.js';
import {logOut} from './session.js';
import {useStore} from './store.js';
import {useApi} from './use-api.js';

const LOOK_EVERY_MS = 10_000;

/** The layout around the current page. */
export function Frame() {
  useStore(language);
  const who = useStore(session);
  if (who === undefined) {
    return html`<${Lost} />`;
  }
  return who === null ? html`<${Login} />` : html`<${Inside} key=${who.user} />`;
}

function Inside() {
  const {page} = useStore(route);
  const lost = useStore(lostSince);
  const unmasked = useStore(unmaskReason);
  const cluster = /** @type {Answer<Cluster>} */ (useApi('cluster', {every: page === 'cluster' ? LOOK_EVERY_MS : undefined}));
  const chosen = useBrokerFilter(cluster.data);
  useEffect(() => missing.set({}), [page, chosen]);
  const overview = /** @type {Answer<Overview>} */ (useApi('overview', {every: LOOK_EVERY_MS}));
  const {view: Page} = PAGES.find(({name}) => name === page) ?? PAGES[0];
  useEffect(() => {
    document.title = `${t(`page.${page}`)} · ${cluster.data?.cluster ?? 'EscrowMQ'}`;
  });
  return html`
    <a class="skip" href="#main" onClick=${toMain}>${t('skip')}</a>
    <${ErrorBoundary}><${Header} overview=${overview.data} cluster=${cluster.data} /><//>
    <${Menu} page=${page} counts=${overview.data?.counts ?? {}} />
    <main id="main" tabindex="-1" class=${lost ? 'lost' : ''}>
      <${Lost} />
      ${chosen && html`<p class="callout">
        ${t(FILTERED.test(page) ? 'brokers.filtered' : 'brokers.unfiltered', {broker: chosen})}${' '}
        <button type="button" class="link" onClick=${() => broker.set(null)}>${t('brokers.clear')}</button>
      </p>`}
      <${MissingBrokers} />
      <${UnmaskSwitch} page=${page} />
      <${ErrorBoundary} key=${`${page} ${unmasked}`}><${Page} overview=${overview} cluster=${cluster} /><//>
    </main>
    <${Notice} />`;
}

/** Moves the focus by script, because the URL fragment selects the page. */
function toMain(/** @type {Event} */ event) {
  event.preventDefault();
  document.getElementById('main')?.focus();
}

/**
 * Returns the broker filter, and clears one that names no broker of this cluster.
 *
 * @param {Cluster} [cluster]
 */
function useBrokerFilter(cluster) {
  useEffect(() => {
    if (cluster && !cluster.brokers.some(({name}) => name === broker.get())) {
      broker.set(null);
    }
  }, [cluster]);
  return useStore(broker);
}

function MissingBrokers() {
  const names = [...new Set(Object.values(useStore(missing)).flat())].sort();
  return names.length > 0 && html`<p class="callout" role="status">
    <strong>${t('brokers.missing', {brokers: names.join(', ')})}</strong> <a href="#/cluster">${t('page.cluster')}</a>
  </p>`;
}

/** @param {{overview?: Overview, cluster?: Cluster}} props */
function Header({overview, cluster}) {
  return html`<header>
    <a class="brand" href="#/overview">EscrowMQ</a>
    <span class="cluster">${cluster?.cluster}</span>
    ${cluster?.disposable && html`<a class="disposable" href="#/cluster" title=${t('cluster.disposable')}>${t('cluster.disposable-mark')}</a>`}
    ${overview && html`<a class="health" href="#/overview"><${Verdict} overview=${overview} /></a>`}
    <${BrokerChoice} brokers=${cluster?.brokers ?? []} />
    <${SearchBox} />
    <${Settings} />
  </header>`;
}

/** @param {{brokers: Cluster['brokers']}} props */
function BrokerChoice({brokers}) {
  const chosen = useStore(broker);
  if (brokers.length < 2) {
    return null;
  }
  return html`<select aria-label=${t('broker')} onChange=${(/** @type {any} */ event) => broker.set(event.target.value || null)}>
    <option value="" selected=${!chosen}>${t('brokers.all')}</option>
    ${brokers.map(({name}) => html`<option value=${name} selected=${name === chosen}>${name}</option>`)}
  </select>`;
}

function SearchBox() {
  const input = useRef(/** @type {HTMLInputElement | null} */ (null));
  useEffect(() => {
    const onKey = (/** @type {KeyboardEvent} */ event) => {
      const isTyping = /** @type {HTMLElement} */ (event.target).closest?.('input, textarea, select, dialog');
      if (event.key === '/' && !isTyping && !event.ctrlKey && !event.metaKey) {
        event.preventDefault();
        input.current?.select();
      }
    };
    addEventListener('keydown', onKey);
    return () => removeEventListener('keydown', onKey);
  }, []);
  const submit = (/** @type {Event} */ event) => {
    event.preventDefault();
    const wanted = input.current?.value.trim();
    if (wanted) {
      searchFor(wanted);
    }
  };
  return html`<form class="search" role="search" onSubmit=${submit}>
    <input ref=${input} type="search" name="search" aria-label=${t('search')} placeholder=${t('search.hint')}
      autocomplete="off" spellcheck="false" />
    <kbd aria-hidden="true">/</kbd>
  </form>`;
}

function Settings() {
  const who = useStore(session);
  const [theme, setTheme] = useState(document.documentElement.dataset.theme ?? '');
  const isDark = theme ? theme === 'dark' : matchMedia('(prefers-color-scheme: dark)').matches;
  const turn = () => {
    const next = isDark ? 'light' : 'dark';
    localStorage.setItem('escrowmq.theme', next);
    document.documentElement.dataset.theme = next;
    setTheme(next);
    dispatchEvent(new Event('themechange'));
  };
  const other = language.get() === 'en' ? 'zh' : 'en';
  return html`<div class="settings">
    <button type="button" class="quiet" name="language" lang=${other} onClick=${() => speak(other)}>
      ${LANGUAGES[other]}
    </button>
    <button type="button" class="quiet" name="theme" title=${t(isDark ? 'theme.light' : 'theme.dark')}
      aria-label=${t(isDark ? 'theme.light' : 'theme.dark')} onClick=${turn}>
      <svg viewBox="0 0 16 16" aria-hidden="true">
        ${isDark
          ? html`<circle cx="8" cy="8" r="3.2" /><path class="line" d="M8 1v2M8 13v2M1 8h2M13 8h2M3 3l1.4 1.4M11.6 11.6 13 13M13 3l-1.4 1.4M4.4 11.6 3 13" />`
          : html`<path d="M13.5 10A6 6 0 0 1 6 2.5a6 6 0 1 0 7.5 7.5z" />`}
      </svg>
    </button>
    ${who?.asked && html`<span class="who">${who.user}</span>
      <button type="button" class="quiet" name="log-out" onClick=${logOut}>${t('log-out')}</button>`}
  </div>`;
}

/** @param {{page: string, counts: Record<string, number | undefined>}} props */
function Menu({page, counts}) {
  const menu = useRef(/** @type {HTMLElement | null} */ (null));
  const isCounted = Object.keys(counts).length > 0;
  // On a phone the menu overflows, more so with the counts.
  useEffect(() => {
    menu.current?.querySelector('[aria-current]')?.scrollIntoView({block: 'nearest', inline: 'nearest'});
  }, [page, isCounted]);
  return html`<nav ref=${menu} aria-label=${t('menu')}>
    ${PAGES.filter(({isHidden}) => !isHidden).map(({name, count, section}) => {
      const number_ = count && counts[count];
      return html`${section && html`<p class="section">${t(`menu.${section}`)}</p>`}
      <a href=${href([name])} aria-current=${name === page ? 'page' : undefined}>
        ${t(`page.${name}`)}
        ${number_ ? html`<span class="count" title=${t('menu.count')}>${number(number_)}</span>` : null}
      </a>`;
    })}
  </nav>`;
}

function Lost() {
  const since = useStore(lostSince);
  return since && html`<p class="lost-note" role="alert">${t('lost')} <${Lasting} since=${since} />. ${t('lost.trying')}</p>`;
}
