package io.escrowmq.spi.protocol;

/**
 * The two numbers that identify a transaction on the wire. In RocketMQ remoting, these are the
 * queue offset ({@code tranStateTableOffset}) and the commit log offset of the send response. Both
 * are 0 or greater.
 */
public record TransactionHandle(long queueOffset, long commitLogOffset) {}
