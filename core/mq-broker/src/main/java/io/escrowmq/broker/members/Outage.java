package io.escrowmq.broker.members;

import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import java.time.Instant;
import java.util.List;

/**
 * The failure of a dependency for which a listener's instances wait.
 *
 * @param topics the listener's topics
 * @param failure the exception that was reported last
 */
public record Outage(List<String> topics, Instant since, ConsumerFailure failure) {

  public Outage withFailure(ConsumerFailure shown) {
    return new Outage(topics, since, shown);
  }
}
