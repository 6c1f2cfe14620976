package io.escrowmq.benchmarks.speed;

/**
 * The result of one or more rounds of sending at the maximum rate and reading the messages back.
 *
 * @param minRate the send rate of the slowest round, in messages per second
 * @param maxRate the send rate of the fastest round
 */
record TurnResult(Measurement sent, Measurement read, double minRate, double maxRate) {

  TurnResult(Measurement sent, Measurement read) {
    this(sent, read, sent.perSecond(), sent.perSecond());
  }

  TurnResult plus(TurnResult other) {
    return new TurnResult(
        sent.plus(other.sent),
        read.plus(other.read),
        Math.min(minRate, other.minRate),
        Math.max(maxRate, other.maxRate));
  }
}
