// @ts-check
import {store} from './store.js';

/** The console's languages. Each has a file with the same keys. */
export const LANGUAGES = {en: 'English', zh: '中文'};

/** @typedef {keyof typeof LANGUAGES} Language */

const CHOICE = 'escrowmq.language';

/** @type {Record<string, string>} */
let texts = {};

/** Changes once a language's texts are loaded. */
export const language = store(/** @type {Language} */ ('en'));

/** @returns {Language} */
function wanted() {
  const chosen = localStorage.getItem(CHOICE) ?? navigator.language;
  return chosen.startsWith('zh') ? 'zh' : 'en';
}

/**
 * Loads a language's texts, and stores an explicit choice.
 *
 * @param {Language} [chosen]
 */
export async function speak(chosen) {
  const next = chosen ?? wanted();
  const answer = await fetch(new URL(`../lang/${next}.json`, import.meta.url));
  if (!answer.ok) {
    throw new Error(`The texts of the console cannot be loaded: ${answer.status}`);
  }
  texts = await answer.json();
  if (chosen) {
    localStorage.setItem(CHOICE, chosen);
  }
  document.documentElement.lang = next === 'zh' ? 'zh-CN' : 'en';
  language.set(next);
}

/**
 * Translates a key. `{name}` inserts a value; `{count|message|messages}` inserts the first word if the count is 1, else
 * the second. An unknown key, such as a newer server's event, is shown as is.
 *
 * @param {string} key
 * @param {Record<string, string | number | undefined>} [values]
 */
export function t(key, values = {}) {
  const text = texts[key] ?? key;
  return text.replace(/\{(\w+)(?:\|([^|}]*)\|([^}]*))?\}/g, (_, name, one, many) => {
    const value = values[name];
    if (one !== undefined) {
      return value === 1 ? one : many;
    }
    return typeof value === 'number' ? number(value) : String(value ?? '');
  });
}

/** @param {string} key */
export function hasText(key) {
  return key in texts;
}

/** @param {number} value */
export function number(value) {
  return new Intl.NumberFormat(language.get(), {maximumFractionDigits: Math.abs(value) < 10 ? 1 : 0}).format(value);
}
