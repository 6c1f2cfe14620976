package io.escrowmq.benchmarks.speed;

/**
 * The result of one or more rounds of sending at the maximum rate and reading the messages back.
 *
 * @param minRate the send rate of the slowest round, in messages per second
 * @param maxRate the send rate of the fastest round
 */
record ThroughputResult(Measurement sent, Measurement read, double minRate, double maxRate) {

  ThroughputResult(Measurement sent, Measurement read) {
    this(sent, read, sent.perSecond(), sent.perSecond());
  }

  ThroughputResult plus(ThroughputResult other) {
    return new ThroughputResult(
        sent.plus(other.sent),
        read.plus(other.read),
        Math.min(minRate, other.minRate),
        Math.max(maxRate, other.maxRate));
  }
}
