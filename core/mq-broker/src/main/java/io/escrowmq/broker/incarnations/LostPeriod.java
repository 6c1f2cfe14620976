package io.escrowmq.broker.incarnations;

/**
 * A period that contains all writes that a rewind has lost.
 *
 * @param fromMs the store time of a write that has survived; 0 if none is known
 * @param toMs the store time at which the shard was opened without the lost writes
 */
public record LostPeriod(long fromMs, long toMs) {}
