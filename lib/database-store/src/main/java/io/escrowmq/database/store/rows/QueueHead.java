package io.escrowmq.database.store.rows;

/**
 * The committed state of a queue.
 *
 * @param id the queue's id in the rows of its messages
 * @param min the first readable offset
 * @param next the offset of the next message
 */
public record QueueHead(int id, long min, long next) {}
