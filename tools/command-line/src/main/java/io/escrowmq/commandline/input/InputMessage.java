package io.escrowmq.commandline.input;

/**
 * A valid message from the input.
 *
 * @param line the line on which the message's record begins, counted from 1
 * @param json the message as the REST API takes it, which is also a valid JSON line of the input
 */
public record InputMessage(long line, String json) {}
