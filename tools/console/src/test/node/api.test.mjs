import assert from 'node:assert/strict';
import {test} from 'node:test';
import {address, broker, missing, request} from '../../main/resources/console/app/api.js';

test('requests cover the cluster until a broker is chosen', () => {
  assert.equal(address('GET', 'overview'), '../api/v1/overview');
  assert.equal(address('GET', 'topics/orders'), '../api/v1/topics/orders');
  broker.set('escrowmq-1');
  assert.equal(address('GET', 'topics', {limit: 50}), '../api/v1/topics?limit=50&broker=escrowmq-1');
  assert.equal(address('POST', 'messages'), '../api/v1/messages?broker=escrowmq-1');
  assert.equal(address('GET', 'cluster'), '../api/v1/cluster');
});

test('the filter survives a reload, and so does its removal', async () => {
  const items = new Map();
  globalThis.sessionStorage = {getItem: (key) => items.get(key), setItem: (key, value) => items.set(key, value)};
  const load = async (number) => (await import(`../../main/resources/console/app/api.js?${number}`)).broker;
  (await load(1)).set('escrowmq-2');
  assert.equal((await load(2)).get(), 'escrowmq-2');
  (await load(2)).set(null);
  assert.equal((await load(3)).get(), null);
});

test('a missing broker is named until the list is loaded whole', async () => {
  const pages = [{missingBrokers: ['escrowmq-1']}, {}, {}];
  globalThis.fetch = async () => new Response(JSON.stringify(pages.shift()));
  await request('GET', 'delayed');
  await request('GET', 'delayed', {query: {cursor: 'next'}});
  assert.deepEqual(missing.get(), {delayed: ['escrowmq-1']});
  await request('GET', 'delayed');
  assert.deepEqual(missing.get(), {delayed: []});
});

test('topics and users are changed on all brokers', () => {
  broker.set('escrowmq-1');
  assert.equal(address('PUT', 'topics/orders'), '../api/v1/topics/orders');
  assert.equal(address('DELETE', 'users/ann'), '../api/v1/users/ann');
});

test('a transaction is found by its handle or key whichever broker is chosen', () => {
  broker.set('escrowmq-1');
  const handle = '0123456789abcdef0123456789abcdef';
  assert.equal(address('POST', `transactions/${handle}/decision`), `../api/v1/transactions/${handle}/decision`);
  assert.equal(address('GET', 'transactions', {key: 'transfer-1'}), '../api/v1/transactions?key=transfer-1');
  assert.equal(address('GET', 'transactions', {state: 'PARKED'}), '../api/v1/transactions?state=PARKED&broker=escrowmq-1');
});
