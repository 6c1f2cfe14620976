import assert from 'node:assert/strict';
import {test} from 'node:test';
import {address, broker} from '../../main/resources/console/app/api.js';

test('what a broker knows for itself is asked of the one that is chosen', () => {
  assert.equal(address('GET', 'topics/orders'), '../api/v1/topics/orders');
  broker.set('escrowmq-1');
  assert.equal(address('GET', 'topics', {limit: 50}), '../api/v1/topics?limit=50&broker=escrowmq-1');
  assert.equal(address('POST', 'messages'), '../api/v1/messages?broker=escrowmq-1');
  assert.equal(address('GET', 'cluster'), '../api/v1/cluster');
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
