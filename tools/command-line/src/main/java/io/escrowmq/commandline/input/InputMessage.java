package io.escrowmq.commandline.input;

/**
 * A valid message from the input.
 *
 * @param line the line on which the message's record begins, counted from 1
 * @param json the message as JSON for the REST API; the same text is valid input in the format
 *     jsonl
 */
public record InputMessage(long line, String json) {}
