import assert from 'node:assert/strict';
import {test} from 'node:test';
import {instantOf, sizeOf, sizeText} from '../../main/resources/console/app/input.js';

test('a time that is incomplete or out of range is no instant', () => {
  assert.equal(instantOf('2027-03-20T08:30'), new Date(2027, 2, 20, 8, 30).toISOString());
  for (const text of ['', '0020-03-20T08:30', '202708-03-20T08:30', '275761-01-01T00:00']) {
    assert.equal(instantOf(text), undefined, text);
  }
});

test('sizes have the units of the server, and are written exactly', () => {
  assert.deepEqual(['7', '7B', '2k', '10 MB', '1GiB'].map(sizeOf), [7, 7, 2048, 10 << 20, 1 << 30]);
  assert.deepEqual(['', '1.5MB', '-1', 'MB', '1PB'].map(sizeOf), [NaN, NaN, NaN, NaN, NaN]);
  assert.deepEqual([1000, 1536 << 10, 10 << 20].map(sizeText), ['1000B', '1536KB', '10MB']);
});
