import assert from 'node:assert/strict';
import {test} from 'node:test';
import {guessSyntax, linesOf} from '../../main/resources/console/app/syntax.js';

const typeOf = (part, text, syntax) => linesOf(text, syntax).flatMap((it) => it.tokens).find((it) => it.text === part).type;
const endsOf = (text, syntax) => linesOf(text, syntax).map((it) => it.end);

test('names and values have their types', () => {
  assert.equal(typeOf('"amount"', '{"amount": 7.10}', 'JSON'), 'property');
  assert.equal(typeOf('7.10', '{"amount": 7.10}', 'JSON'), 'number');
  assert.equal(typeOf('EUR', '<Amt Ccy="EUR">1</Amt>', 'XML'), 'attr-value');
  assert.equal(typeOf('payer', 'payer: Li', 'YAML'), 'key');
});

test('a block ends with its last nested line', () => {
  assert.deepEqual(endsOf('{\n  "a": [\n    1\n  ]\n}', 'JSON'), [4, 3, 3, 4, 5]);
  assert.deepEqual(endsOf('<a>\n  <b>\n    <c', 'XML'), [3, 3, 3]);
  assert.deepEqual(endsOf('a:\n- b: 1\n\n  c: 2\n\nd: 3', 'YAML'), [4, 4, 3, 4, 5, 6]);
});

test('a very long line of YAML is not tokenized', () => {
  const text = `file: ${'a:'.repeat(8000)}`;

  assert.equal(typeOf(text, text, 'YAML'), undefined);
});

test('prose has no syntax', () => {
  const texts = ['{"cut": "of', '# note\na:\n  b: 1', 'Error: no funds', '[INFO] started', '7b 22\n00 01', ''];

  assert.deepEqual(texts.map(guessSyntax), ['JSON', 'YAML', undefined, undefined, undefined, undefined]);
});

test('every character of a random text stays on its line', () => {
  const parts = [...'{}[]<>/"\'\\:,#&|=-a1张😀\n\n\r\t  ', '<!--', '-->', '<![CDATA[', ']]>', 'key: ', '<a b="', '/*'];
  let seed = 1;
  const next = (bound) => (seed = (seed * 48_271) % 2_147_483_647) % bound;
  for (let run = 0; run < 900; run++) {
    const text = Array.from({length: next(60)}, () => parts[next(parts.length)]).join('');

    const lines = linesOf(text, ['JSON', 'XML', 'YAML'][run % 3]).map(({tokens}) => tokens.map((it) => it.text).join(''));

    assert.equal(lines.join(''), text);
    assert.deepEqual(lines.map((line) => line.replace(/\n$/, '')), text.split('\n'));
  }
});
