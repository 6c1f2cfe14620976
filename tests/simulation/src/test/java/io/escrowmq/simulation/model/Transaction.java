package io.escrowmq.simulation.model;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * A producer's transaction.
 *
 * @param added all added messages, which determine the order even if the commit omits some
 * @param deliverAtMs the earliest time at which the messages become visible; 0 for no delay
 * @param sequences the numbers of the messages that the commit names; empty for all added messages
 */
public record Transaction(
    String handle,
    Kind kind,
    List<SentMessage> added,
    long deliverAtMs,
    Optional<SortedSet<Integer>> sequences) {
  /** The kinds of transactions. */
  public enum Kind {
    HALF_MESSAGE,
    MULTI_MESSAGE,
    ORDERED
  }

  public Transaction(String handle, Kind kind, List<SentMessage> messages, long deliverAtMs) {
    this(handle, kind, messages, deliverAtMs, Optional.empty());
  }

  /** Returns the transaction as a commit leaves it that does not name one of the messages. */
  public Transaction without(SentMessage omitted) {
    List<Integer> named =
        added.stream().filter(it -> !it.equals(omitted)).map(added::indexOf).toList();
    return new Transaction(handle, kind, added, deliverAtMs, Optional.of(new TreeSet<>(named)));
  }

  /** Returns the messages that the commit makes visible. */
  public List<SentMessage> messages() {
    return sequences.map(named -> named.stream().map(added::get).toList()).orElse(added);
  }

  /** Whether the later one of the two transactions is released after the earlier one. */
  boolean isOrderedWith(Transaction other) {
    return kind == Kind.ORDERED
        && other.kind == Kind.ORDERED
        && !Collections.disjoint(keys(), other.keys());
  }

  private List<String> keys() {
    return added.stream()
        .filter(it -> it.draft().priority().isEmpty())
        .map(it -> it.topic() + "/" + it.key())
        .toList();
  }
}
