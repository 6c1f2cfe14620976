package io.escrowmq.commandline.messages;

/**
 * A message that has been read from the input and is not stored yet.
 *
 * @param line the line of the input on which the message begins
 * @param checksum the CRC32C of the topic, the broker and all messages up to this one
 */
record PendingMessage(long line, String json, long checksum) {}
