package io.escrowmq.storage.commitlog.views;

/**
 * The location of a message's bytes.
 *
 * @param position the log position of the record
 * @param offset the offset of the message within the record
 * @param size the size of the message
 */
public record BodyRef(long position, int offset, int size) {}
