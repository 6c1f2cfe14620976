// Passes each line of standard input to the documented receiver, through the driver that the argument names.
// Prints "ack" or "retry" for each line.
import assert from 'node:assert';
import { readFileSync } from 'node:fs';
import { report, withDatabase } from '../../../../../samples/node-bank/connections.js';
import { RefusedError, once, step } from '../../../../../samples/node-bank/messaging.js';

/** Names the columns as Prisma 6 does on MySQL, so the receiver finds none of them. */
const misreading = (db) => ({
  query: (...call) => db.query(...call),
  transaction: (work) => db.transaction(work),
  call: async (...call) => Object.fromEntries(Object.values(await db.call(...call) ?? {}).map((value, i) => [`f${i}`, value])),
});

const drivers = {
  sample: withDatabase,
  misreading: (work) => withDatabase((db) => work(misreading(db))),
  knex: async (work) => (await import('./knex.js')).withKnex(work),
  prisma: async (work) => (await import('./prisma.js')).withPrisma(work),
  'prisma-by-name': async (work) => (await import('./prisma.js')).withPrisma(work, false),
};

const effect = (kind) => async (db, input) => {
  await db.query('insert into effect (name) values (?)', `${kind} ${input.text}`);
  await db.call('escrow_send', 't', input.text, null);
  if (input.fails) throw input.fails === 'refusal' ? new RefusedError('refused') : new Error('failed');
  return { booked: input.text };
};

await drivers[process.argv[2]](async (db) => {
  for (const message of readFileSync(0, 'utf8').trim().split('\n').map((line) => JSON.parse(line))) {
    const handle = message.topic === 'step' ? step(db, { do: effect('do'), undo: effect('undo') }) : once(db, 'g', effect('once'));
    const acknowledge = (receipt) => assert.ok(receipt.endsWith(message.receipt));
    console.log(await handle(message).then(acknowledge).catch(report) ? 'retry' : 'ack');
  }
});
