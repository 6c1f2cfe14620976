package io.escrowmq.spi.protocol.transactions;

import io.escrowmq.spi.protocol.JointServices;
import java.util.Collection;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The number of a producer group's undecided transactions in one state and topic.
 *
 * @param topic {@link JointServices#TOPIC} for multi-message transactions; empty in a sum
 * @param overdue the number of transactions whose check-back is overdue, as it is when no producer
 *     is connected
 * @param orphaned the number of transactions without a producer group that their first check-back
 *     has not decided, or whose rollback was refused
 * @param oldestMs when the oldest half message arrived, in milliseconds since the epoch
 */
public record UndecidedCount(
    String producerGroup, String topic, long count, long overdue, long orphaned, long oldestMs) {

  /** Returns the sum of each producer group, in name order. */
  public static Collection<UndecidedCount> byGroup(Stream<UndecidedCount> counts) {
    Map<String, UndecidedCount> sums = new TreeMap<>();
    counts.forEach(it -> sums.merge(it.producerGroup, it, UndecidedCount::plus));
    return sums.values();
  }

  /** Adds a count of the same producer group. */
  public UndecidedCount plus(UndecidedCount other) {
    return new UndecidedCount(
        producerGroup,
        topic.equals(other.topic) ? topic : "",
        count + other.count,
        overdue + other.overdue,
        orphaned + other.orphaned,
        Math.min(oldestMs, other.oldestMs));
  }
}
