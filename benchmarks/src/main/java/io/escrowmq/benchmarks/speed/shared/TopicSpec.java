package io.escrowmq.benchmarks.speed.shared;

import java.util.SplittableRandom;

/**
 * The topic of one measurement. Its goal lets a broker under test choose topic and client settings
 * for either throughput or latency.
 *
 * @param synced whether the server syncs before it acknowledges; only Kafka chooses this per topic
 */
public record TopicSpec(String name, int bodyBytes, Goal goal, boolean synced) {

  /** The quantity to optimize. */
  public enum Goal {
    THROUGHPUT,
    LATENCY
  }

  /** Returns a body of random bytes, which neither a product nor a disk can compress. */
  public byte[] body() {
    byte[] body = new byte[bodyBytes];
    new SplittableRandom(bodyBytes).nextBytes(body);
    return body;
  }
}
