package io.escrowmq.storage.commitlog.views;

/**
 * The location of a visible message.
 *
 * @param position the message's address, unique in the store
 */
public record IndexEntry(BodyRef body, long position, long storeTimeMs) {}
