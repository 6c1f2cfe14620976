package io.escrowmq.migration;

import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.TopicConfig;
import java.util.List;
import java.util.Map;

/**
 * A cluster's metadata at one time, without messages.
 * @param clusters the cluster names, sorted
 * @param brokers sorted by name
 */
record SourceSnapshot(List<String> clusters, List<OfBroker> brokers) {

  SourceSnapshot {
    clusters = List.copyOf(clusters);
    brokers = List.copyOf(brokers);
  }

  /**
   * The metadata of one broker.
   * @param topics by name, as configured on this broker, including system topics
   * @param groups by name, including system groups
   * @param offsets the committed offsets, each the next offset to consume
   */
  record OfBroker(
      SourceBroker broker,
      Map<String, TopicConfig> topics,
      Map<String, GroupConfig> groups,
      Map<Position, Long> offsets,
      Waiting waiting) {}

  /**
   * Identifies a group's offset in a queue of the broker.
   */
  record Position(String group, String topic, int queue) {}

  /**
   * The numbers of messages that a broker holds but that cannot be pulled yet.
   * @param delayed waiting for a delay level
   * @param timed waiting for a delivery time
   * @param half an upper bound: undecided transactions plus decided ones that the broker has not cleaned up yet
   * @param givenUp half messages whose check-backs are used up
   */
  record Waiting(long delayed, long timed, long half, long givenUp) {

    static final Waiting NOTHING = new Waiting(0, 0, 0, 0);

    Waiting plus(Waiting other) {
      return new Waiting(
          delayed + other.delayed, timed + other.timed, half + other.half, givenUp + other.givenUp);
    }
  }

  Waiting waiting() {
    return brokers.stream().map(OfBroker::waiting).reduce(Waiting.NOTHING, Waiting::plus);
  }
}
