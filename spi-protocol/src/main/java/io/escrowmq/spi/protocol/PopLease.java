package io.escrowmq.spi.protocol;

/**
 * The period for which a consumer has exclusive access to messages.
 *
 * @param popTimeMs the start, in milliseconds since the epoch
 * @param invisibleMs the duration in milliseconds
 * @param generation distinguishes repeated deliveries of a message; not negative and never 999,
 *     which has a special meaning to Apache RocketMQ clients
 * @param alone whether the message was unfinished in several crashes, and must run alone
 */
public record PopLease(long popTimeMs, long invisibleMs, int generation, boolean alone) {

  public PopLease(long popTimeMs, long invisibleMs, int generation) {
    this(popTimeMs, invisibleMs, generation, false);
  }
}
