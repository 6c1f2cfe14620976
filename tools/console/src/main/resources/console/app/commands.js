// @ts-check
import {session} from './api.js';

/** What a shell leaves as it is. */
const PLAIN = /^[\w./:@%+,][\w./:@%+,=-]*$/;

/** What a terminal takes for a key that was pressed, Ctrl-C for example. */
const KEYS = /[\x00-\x1f\x7f-\x9f]/g;

/**
 * One word for a shell, whatever somebody wrote into it.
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
 * The command that does the same as a button.
 *
 * @param {string[]} words of the command itself
 * @param {string[]} names what it is about
 * @param {Record<string, string | string[] | undefined>} [options] those without a value are left out, an empty
 *   one is a switch, and one with several comes as often
 */
export function command(words, names, options = {}) {
  const all = Object.entries(options)
    .flatMap(([name, value]) => [value ?? []].flat().map((one) => (one === '' ? `--${name}` : `--${name}=${quoted(one)}`)));
  const separator = names.some((name) => name.startsWith('-')) ? ['--'] : [];
  return [session.get()?.command ?? './mq', ...words, ...all, ...separator, ...names.map(quoted)].join(' ');
}
