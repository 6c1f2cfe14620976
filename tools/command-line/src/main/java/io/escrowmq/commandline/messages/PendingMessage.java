package io.escrowmq.commandline.messages;

/**
 * A message that waits for its request.
 *
 * @param line the line of the input on which the message begins
 * @param checksum of the destination and of all messages up to this one
 */
record PendingMessage(long line, String json, long checksum) {}
