package io.escrowmq.spi.protocol.checkpoints;

/**
 * A checkpoint that a broker issues, and a consumer commits to its database.
 *
 * @param epoch counts the returns of the group
 * @param id random; 0 if the database has no checkpoint
 * @param positions the group's offsets, in ASCII text that only the broker reads
 */
public record InboxCheckpoint(long epoch, long sequence, long id, String positions) {}
