import assert from 'node:assert/strict';
import {test} from 'node:test';
import {summarize, withGaps} from '../../main/resources/console/app/series.js';

test('downtime between two points becomes a gap', () => {
  const points = [0, 5, 30].map((minute) => ({at: new Date(minute * 60_000).toISOString(), lag: minute}));

  const steps = withGaps({stepMinutes: 5, points}).map(({seconds, point}) => [seconds, point?.lag]);

  assert.deepEqual(steps, [[0, 0], [300, 5], [600, undefined], [1800, 30]]);
});

test('a legend summarizes the whole range', () => {
  const values = [2000, null, 29, 71];

  assert.deepEqual(['max', 'mean', 'total'].map((it) => summarize(values, it)), [2000, 700, 2100]);
  assert.equal(summarize([null], 'max'), null);
});
