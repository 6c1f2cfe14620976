// A bank that pays other banks, credits their payments once, and serves a saga step. See README.md.
import { createInterface } from 'node:readline';
import { repeat, report, withDatabase } from './connections.js';
import { RefusedError, once, receive, step, verify } from './messaging.js';

/** @import { Database } from './connections.js' */
/** @typedef {{id: string, from: string, to: string, cents: number}} Transfer */
/** @typedef {{id: string, owner: string, cents: number}} Booking The step's command. Negative cents are a withdrawal. */

const NAME = process.env.BANK_NAME ?? 'node-bank';
const TRANSFERS = process.env.BANK_TOPIC ?? `${NAME}-transfers`;
const STEP = `${NAME}-booking`;
const SAGA = `${NAME}-payment`;
const ENDED = `${SAGA}-ended`;

/**
 * Changes a balance. Only an undo may overdraw the account, because an undo cannot be refused.
 * @param {Database} db
 * @param {'debit' | 'credit' | 'do' | 'undo'} kind
 * @param {string} id
 * @param {string} owner
 * @param {number} cents
 */
async function enter(db, kind, id, owner, cents) {
  if (!Number.isSafeInteger(cents) || (kind === 'debit' && cents >= 0) || (kind === 'credit' && cents <= 0)) {
    throw new RefusedError('the amount must be whole cents, and positive in a transfer');
  }
  const account = await db.query('select cents from account where owner = ? for update', String(owner));
  if (!account) throw new RefusedError(`${owner} has no account`);
  if (kind !== 'undo' && cents < 0 && Number(account.cents) + cents < 0) {
    throw new RefusedError(`${owner} has insufficient funds`);
  }
  await db.query('update account set cents = cents + ? where owner = ?', cents, String(owner));
  await db.query('insert into entry (id, kind, owner, cents) values (?, ?, ?, ?)', id, kind, owner, cents);
}

/** @type {(db: Database, topic: string, transfer: Transfer) => Promise<void>} */
const pay = (db, topic, transfer) => db.transaction(async () => {
  await enter(db, 'debit', transfer.id, transfer.from, -transfer.cents);
  await db.call('escrow_send', topic, JSON.stringify(transfer), JSON.stringify({ orderingKey: transfer.from }));
});

/** @type {(db: Database, transfer: Transfer) => Promise<void>} */
const credit = (db, transfer) => enter(db, 'credit', transfer.id, transfer.to, transfer.cents);

/** @type {(db: Database, booking: Booking) => Promise<void>} */
const book = (db, booking) => enter(db, 'do', booking.id, booking.owner, booking.cents);

/** @type {(db: Database, booking: Booking) => Promise<void>} */
const reverse = (db, booking) => enter(db, 'undo', booking.id, booking.owner, -booking.cents);

/** @type {(db: Database, end: {key: string, complete: boolean}) => Promise<void>} */
const recordOutcome = (db, end) => db.query('insert into outcome (id, complete) values (?, ?)', end.key, end.complete);

/**
 * Makes a payment or starts a saga, and returns the response.
 * @param {string} line
 */
async function takeOrder(line) {
  let order;
  try {
    order = JSON.parse(line);
    const { id, from, to, cents, topic, steps } = order;
    if (steps) {
      await withDatabase((db) => db.transaction(() => db.call('escrow_saga_start', SAGA, id, JSON.stringify(steps))));
    } else if (id && from && to && topic && typeof cents === 'number') {
      await withDatabase((db) => pay(db, topic, { id, from, to, cents }));
    } else {
      throw new Error('a payment needs id, from, to, topic and a number of cents');
    }
    return `accepted ${id}`;
  } catch (error) {
    return `failed ${order?.id ?? '?'}: ${report(error)}`;
  }
}

if (process.argv.length > 2 || !process.env.DATABASE_URL) {
  console.error('usage: DATABASE_URL=postgresql://USER:PASSWORD@HOST/DATABASE node bank.js (see README.md)');
  process.exit(1);
}
repeat((db) => receive(NAME, TRANSFERS, once(db, NAME, credit)));
repeat((db) => receive(STEP, STEP, step(db, { do: book, undo: reverse })));
repeat((db) => receive(ENDED, ENDED, once(db, ENDED, recordOutcome)));
for (const group of [NAME, STEP, ENDED]) repeat((db) => verify(db, group));
console.log('ready');
for await (const line of createInterface({ input: process.stdin })) {
  console.log(await takeOrder(line));
}
