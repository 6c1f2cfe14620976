// @ts-check
import {session} from './api.js';

/** Words that need no shell quoting. */
const PLAIN = /^[\w./:@%+,][\w./:@%+,=-]*$/;

/** Control characters, which a terminal treats as keys (Ctrl-C). */
const KEYS = /[\x00-\x1f\x7f-\x9f]/g;

/**
 * Quotes any text as one shell word.
 *
 * @param {string} word
 */
function quoted(word) {
  if (word.search(KEYS) >= 0) {
    const escaped = word.replace(/[\\']/g, '\\$&').replace(KEYS, (key) => `\\u${hex(key.charCodeAt(0))}`);
    return `$'${escaped}'`;
  }
  return PLAIN.test(word) ? word : `'${word.replaceAll("'", "'\\''")}'`;
}

/** @param {number} code */
function hex(code) {
  return code.toString(16).padStart(4, '0');
}

/**
 * Returns the command equivalent to a button.
 *
 * @param {string[]} words of the command itself
 * @param {string[]} names positional arguments
 * @param {Record<string, string | string[] | undefined>} [options] undefined omits an option, an empty
 *   string makes it a flag, and an array repeats it
 */
export function command(words, names, options = {}) {
  const all = Object.entries(options)
    .flatMap(([name, value]) => [value ?? []].flat().map((one) => (one === '' ? `--${name}` : `--${name}=${quoted(one)}`)));
  const separator = names.some((name) => name.startsWith('-')) ? ['--'] : [];
  return [session.get()?.command ?? './mq', ...words, ...all, ...separator, ...names.map(quoted)].join(' ');
}
