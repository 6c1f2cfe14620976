package io.escrowmq.spi.protocol.transactions;

import io.escrowmq.spi.storage.Internal;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * The admin service for the rules that determine when and how often undecided transactions are
 * checked back. For each field, a topic's rule overrides the producer group's rule, which overrides
 * the cluster's. Blocking and thread-safe. A value out of range causes a {@link
 * io.escrowmq.spi.protocol.BrokerException} with {@code INVALID_PARAMETER}.
 */
@Internal
public interface CheckRulesDesk {

  /** Returns the overrides of all groups and topics. */
  List<Entry> all();

  /** Returns the effective rules for a group's message on a topic. Every field is present. */
  Rules of(String producerGroup, String topic);

  /** Throws the exception that {@link #put} would throw, and changes nothing. */
  default void validate(Scope scope, String name, Rules wanted) {
    throw new UnsupportedOperationException("this server does not validate check-back rules");
  }

  /** Sets the overrides of a group or topic, replacing any previous overrides. */
  void put(Scope scope, String name, Rules wanted, String operator);

  /**
   * Removes the overrides of a group or topic.
   *
   * @return false if there were none
   */
  boolean remove(Scope scope, String name, String operator);

  /** The kind of resource to which rules apply. */
  enum Scope {
    GROUP,
    TOPIC
  }

  /** The rules of a group or topic. */
  record Entry(Scope scope, String name, Rules rules) {}

  /**
   * Check-back rules. An empty field inherits its value: a topic from the producer group, and a
   * group from the cluster.
   *
   * @param first the time from the half message to the first check-back
   * @param interval the time from the first check-back to the second
   * @param backoffPercent each further interval as a percentage of the previous one, 100 to 1000
   * @param maxInterval the maximum interval
   * @param jitterPercent the maximum random deviation of each interval, 0 to 50
   * @param limit the number of check-backs that must reach a producer before the transaction is
   *     parked; 0 for no limit
   * @param maxAge the age at which the transaction is parked
   */
  record Rules(
      Optional<Duration> first,
      Optional<Duration> interval,
      Optional<Integer> backoffPercent,
      Optional<Duration> maxInterval,
      Optional<Integer> jitterPercent,
      Optional<Integer> limit,
      Optional<Duration> maxAge) {}
}
