// Receives messages over HTTP, and applies each one once through the SQL routines.
import { setTimeout } from 'node:timers/promises';
import { post, report } from './connections.js';

/** @import { Database } from './connections.js' */
/** @typedef {(message: {receipt: string, uniqueId: string, body: string}) => Promise<string>} Handler */
/** @typedef {(db: Database, input: any) => Promise<unknown>} Effect */

/**
 * Waits for one message, and acknowledges it with the receipt that the handler has returned.
 * @type {(group: string, topic: string, handle: Handler) => Promise<void>}
 */
export const receive = async (group, topic, handle) => {
  const { messages } = await post(group, 'receive', { topic, max: 1, ordered: true, waitMs: 20_000, leaseMs: 10_000 });
  for (const message of messages) {
    await handle(message).then((receipt) => post(group, 'ack', { receipts: [receipt] }),
      (error) => post(group, 'retry', { receipts: [message.receipt], error: report(error) }));
  }
};

/**
 * Applies the effect, unless the group has already processed the message.
 * @type {(db: Database, group: string, effect: Effect) => Handler}
 */
export const once = (db, group, effect) => (message) => db.transaction(async () => {
  const isNew = Boolean((await db.call('escrow_inbox_begin', group, JSON.stringify(message))).is_new);
  if (isNew) await effect(db, JSON.parse(message.body));
  await db.call('escrow_inbox_finish', isNew);
  return (await db.call('escrow_inbox_receipt', group, message.uniqueId, message.receipt)).receipt;
});

/**
 * Shows the server once a second that the database still has the acknowledged messages.
 * @type {(db: Database, group: string) => Promise<void>}
 */
export const verify = async (db, group) => {
  for (let checks = 'null'; ; await setTimeout(1_000)) {
    const result = await db.transaction(() => db.call('escrow_verify', checks));
    checks = JSON.stringify(await post(group, 'verify', { report: result.report }));
  }
};

/** A business reason against a step. The saga's earlier steps are undone. */
export class RefusedError extends Error {}

/**
 * Runs the action "do" or "undo" if it is due, and replies in the same transaction.
 * @type {(db: Database, actions: Record<string, Effect>) => Handler}
 */
export const step = (db, actions) => async (message) => {
  try {
    return await db.transaction(async () => {
      const { action } = await db.call('escrow_step_begin', JSON.stringify(message));
      const answer = action === 'none' ? null : await actions[action](db, JSON.parse(message.body).command);
      await db.call('escrow_step_finish', JSON.stringify(message), action, JSON.stringify(answer ?? null));
      return (await db.call('escrow_step_receipt', JSON.stringify(message))).receipt;
    });
  } catch (error) {
    const reply = error instanceof RefusedError ? 'escrow_step_refuse' : 'escrow_step_fail';
    await db.transaction(() => db.call(reply, JSON.stringify(message), report(error)));
    return message.receipt;
  }
};
