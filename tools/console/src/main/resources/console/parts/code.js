// @ts-check
import {t} from '../app/i18n.js';
import {html, useMemo, useState} from '../app/preact.js';
import {guessSyntax, linesOf} from '../app/syntax.js';

/** @typedef {import('../app/syntax.js').Syntax} Syntax */

/**
 * A block of text. JSON, XML and YAML are coloured, and can be folded.
 *
 * @param {{text: string, syntax?: Syntax}} props
 */
export function Code({text, syntax = guessSyntax(text)}) {
  return syntax ? html`<${FoldableCode} key=${text} text=${text} syntax=${syntax} />` : html`<pre>${text}</pre>`;
}

/** @param {{text: string, syntax: Syntax}} props */
function FoldableCode({text, syntax}) {
  const lines = useMemo(() => linesOf(text, syntax), [text, syntax]);
  const [folded, setFolded] = useState(/** @type {Record<number, boolean>} */ ({}));
  const shown = [];
  for (let index = 0; index < lines.length; index = folded[index] ? lines[index].end : index + 1) {
    shown.push(index);
  }
  return html`<pre class="code">${shown.map((index) => html`<span key=${index} class=${folded[index] ? 'folded' : ''}>
    ${lines[index].end > index + 1 && html`<button type="button" class="fold" aria-expanded=${String(!folded[index])}
      aria-label=${t('code.block', {line: index + 1})} onClick=${() => setFolded({...folded, [index]: !folded[index]})} />`}
    ${lines[index].tokens.map((it) => (it.type ? html`<span class=${`token-${it.type}`}>${it.text}</span>` : it.text))}
  </span>`)}</pre>`;
}
