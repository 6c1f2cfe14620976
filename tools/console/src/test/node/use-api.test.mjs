import assert from 'node:assert/strict';
import {beforeEach, mock, test} from 'node:test';

mock.timers.enable({apis: ['setInterval']});
globalThis.document = Object.assign(new EventTarget(), {hidden: false});
globalThis.addEventListener = () => {};
globalThis.location = {hash: ''};
globalThis.requestAnimationFrame = setImmediate;
globalThis.cancelAnimationFrame = clearImmediate;

const load = (name) => import(`../../main/resources/console/${name}.js`);
const {html, render} = await load('app/preact');
const {lostSince} = await load('app/api');
const {useApi, useList, usePreview} = await load('app/use-api');
const {useScan} = await load('pages/message-scan');

/** The requests so far, which a test answers in any order. They ignore an abort, as a response does that has already arrived. */
let requests = [];
globalThis.fetch = (url) => new Promise((resolve, reject) => requests.push({
  url,
  answer: (body, status = 200) => settle(resolve(new Response(JSON.stringify(body), {status}))),
  breakOff: () => settle(resolve(new Response('{"of":'))),
  fail: () => settle(reject(new TypeError('no network'))),
}));

beforeEach(() => {
  requests = [];
  lostSince.set(null);
});

/** Lets responses, renderings and effects follow one another until the page is at rest. */
async function settle() {
  for (let round = 0; round < 20; round++) {
    await new Promise((resolve) => setTimeout(resolve));
  }
}

/** Mounts a page without elements, and records the hook's result at every rendering. */
function mount(t, hook) {
  const root = {childNodes: []};
  const seen = [];
  const Page = ({subject}) => {
    seen.push({subject, ...hook(subject)});
    return null;
  };
  t.after(() => render(null, root));
  return {seen, now: () => seen.at(-1), show: (subject) => settle(render(html`<${Page} subject=${subject} />`, root))};
}

const lookup = (key) => useApi('lookup', {query: {key}});

function assertNeverMixed({seen}, shown = (it) => it.data?.of) {
  assert.deepEqual(seen.filter((it) => ![undefined, it.subject].includes(shown(it))), []);
}

test('a result disappears with its key, and a late one is dropped', async (t) => {
  const page = mount(t, lookup);
  await page.show('A');
  await requests[0].answer({of: 'A'});
  assert.equal(page.now().data.of, 'A');
  await page.show('B');
  await page.show('C');
  await requests[2].answer({of: 'C'});
  await requests[1].answer({of: 'B'});
  assert.equal(page.now().data.of, 'C');
  assertNeverMixed(page);
});

for (const ending of ['fail', 'breakOff']) {
  test(`a request that ends with ${ending} shows no other key's result`, async (t) => {
    const page = mount(t, lookup);
    await page.show('A');
    await requests[0].answer({of: 'A'});
    await page.show('B');
    await requests[1][ending]();
    assert.equal(page.now().error.status, 0);
    await page.show('C');
    assert.equal(page.now().error, undefined);
    assertNeverMixed(page);
  });
}

test('a result stays during a reload and a lost connection', async (t) => {
  const page = mount(t, lookup);
  await page.show('A');
  await requests[0].answer({of: 'A'});
  page.now().reload();
  await requests[1].fail();
  assert.equal(page.now().data.of, 'A');
});

test('the reload of an earlier key does not end the current request', async (t) => {
  const page = mount(t, lookup);
  await page.show('A');
  const {reload} = page.now();
  await page.show('B');
  reload();
  await requests[1].answer({of: 'B'});
  assert.equal(page.now().data.of, 'B');
});

test('rows stay while they are sorted', async (t) => {
  const page = mount(t, (sort) => useList('groups', 'rows', {query: {sort}}));
  await page.show('name');
  await requests[0].answer({rows: ['billing']});
  await page.show('lag');
  assert.deepEqual([page.now().rows, page.now().loading], [['billing'], true]);
});

test('a list keeps neither the rows nor the error of another filter', async (t) => {
  const page = mount(t, (key) => useList('delayed', 'rows', {query: {key}}));
  await page.show('A');
  await requests[0].answer({rows: ['A'], nextCursor: 'next'});
  await requests[1].answer({detail: 'no such cursor'}, 400);
  assert.equal(page.now().error.status, 400);
  page.now().more();
  await page.show('B');
  await requests[3].answer({rows: ['B'], nextCursor: 'next'});
  assert.equal(page.now().error, undefined);
  await requests[4].answer({rows: ['B']});
  await requests[2].answer({rows: ['A']});
  assert.deepEqual(page.now().rows, ['B', 'B']);
  assertNeverMixed(page, (it) => it.rows?.at(-1));
});

test('a late preview does not replace the current one', async (t) => {
  const page = mount(t, (name) => usePreview('DELETE', `topics/${name}`));
  await page.show('A');
  await page.show('B');
  await requests[1].answer({of: 'B'});
  await requests[0].answer({of: 'A'});
  assert.equal(page.now().data.of, 'B');
});

test('a scan shows no row of the previous search', async (t) => {
  const page = mount(t, (key) => useScan({topic: 'payments', key, limit: 1}, false));
  await page.show('A');
  await requests[0].answer({messages: ['A']});
  await page.show('B');
  await requests[1].answer({messages: ['B']});
  assert.deepEqual(page.now().rows, ['B']);
  assertNeverMixed(page, (it) => it.rows?.[0]);
});

test('the counts of dead letters are the sums of all pages', async () => {
  const {countAll} = await load('pages/dead-letter-reasons');
  const page = (messages, pattern) => ({reasons: [{topic: 't', messages}], exceptions: [{pattern, messages}], scanned: messages});
  const reports = [];
  const done = countAll('dead-letters/g/reasons', {}, new AbortController().signal, (it) => reports.push(it));
  await requests[0].answer({...page(64, 'closed'), nextCursor: 'a'});
  await requests[1].answer({...page(180, 'locked'), nextCursor: 'b'});
  await requests[2].answer(page(56, 'closed'));
  await done;

  assert.match(requests[2].url, /cursor=b/);
  assert.deepEqual(reports.map((it) => [it.reasons[0].messages, it.nextCursor]), [[64, 'a'], [244, 'b'], [300, undefined]]);
  assert.deepEqual(reports.at(-1).exceptions, [{pattern: 'locked', messages: 180}, {pattern: 'closed', messages: 120}]);
});

test('entering the displayed key again is a new search', async () => {
  const {repeatedSearches, searchFor} = await load('app/router');
  searchFor('ord A');
  assert.equal(repeatedSearches.get(), 0);
  searchFor('ord A');
  assert.equal(repeatedSearches.get(), 1);
});
