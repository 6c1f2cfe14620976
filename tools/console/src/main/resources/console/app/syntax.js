// @ts-check
import '../vendor/prism-core.js';
import '../vendor/prism-json.js';
import '../vendor/prism-markup.js';
import '../vendor/prism-yaml.js';

/** Only Prism's tokenizer is used, so a text never becomes markup. */
const prism = /** @type {PrismLibrary} */ (Reflect.get(globalThis, 'Prism'));

/** Longer texts have no colours, because tokenizing them would block the page. */
const MAX_COLOURED_LENGTH = 50_000;

/** The time for tokenizing a line of YAML is quadratic in the line's length. */
const LONG_YAML_LINE = /^.{1000}/m;

/**
 * @typedef {'JSON' | 'XML' | 'YAML'} Syntax
 * @typedef {{text: string, type?: string}} Token `type` is Prism's name, for example `string`
 * @typedef {{tokens: Token[], end: number}} Line `end` is the index after the lines that are nested in this line
 */

/**
 * Guesses the syntax of a text that the server has not parsed, for example truncated JSON.
 *
 * @param {string} text
 * @returns {Syntax | undefined}
 */
export function guessSyntax(text) {
  if (/^\s*(\{\s*"|\[\s*["{[])/.test(text)) {
    return 'JSON';
  }
  const lines = text.split('\n').filter((line) => !/^\s*(#|$)/.test(line)).slice(0, 2);
  return lines.length === 2 && lines.every((line) => /^ *(---|-|[\p{L}\d_.-]+:)(\s|$)/u.test(line)) ? 'YAML' : undefined;
}

/**
 * Splits a text into lines of tokens. Nesting follows the indentation, so a truncated text can be folded too.
 *
 * @param {string} text
 * @param {Syntax} syntax
 * @returns {Line[]}
 */
export function linesOf(text, syntax) {
  const lines = blockEnds(text.split('\n')).map((end) => ({tokens: /** @type {Token[]} */ ([]), end}));
  const isSlow = text.length > MAX_COLOURED_LENGTH || (syntax === 'YAML' && LONG_YAML_LINE.test(text));
  const tree = isSlow ? text : prism.tokenize(text, prism.languages[syntax.toLowerCase()]);
  let index = 0;
  for (const token of flatten(tree)) {
    for (const part of token.text.split(/(?<=\n)/)) {
      lines[index].tokens.push({text: part, type: token.type});
      index += part.endsWith('\n') ? 1 : 0;
    }
  }
  return lines;
}

/**
 * @param {PrismTokens} tree
 * @param {string} [type]
 * @returns {Token[]}
 */
function flatten(tree, type) {
  if (typeof tree === 'string') {
    return [{text: tree, type}];
  }
  return Array.isArray(tree) ? tree.flatMap((it) => flatten(it, type)) : flatten(tree.content, tree.type);
}

/** @param {string[]} lines */
function blockEnds(lines) {
  const ends = lines.map((_, index) => index + 1);
  let open = /** @type {Array<{index: number, depth: number}>} */ ([]);
  lines.forEach((line, index) => {
    const indentation = line.search(/\S/);
    if (indentation >= 0) {
      // The items of a YAML list may have the indentation of their key.
      const depth = indentation + (line.startsWith('- ', indentation) ? 1 : 0);
      open = open.filter((parent) => parent.depth < depth);
      open.forEach((parent) => (ends[parent.index] = index + 1));
      open.push({index, depth});
    }
  });
  return ends;
}
