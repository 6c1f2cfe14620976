package io.escrowmq.spi.protocol.transactions;

import io.escrowmq.spi.protocol.JointServices;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * The admin service with which operators query transactions, and commit or roll them back manually.
 * Handles are 32 hexadecimal digits. Blocking and thread-safe. Invalid input causes a {@link
 * io.escrowmq.spi.protocol.BrokerException} with {@code INVALID_PARAMETER}.
 */
public interface TransactionDesk {

  /**
   * Lists transactions: parked, then held, then decided, newest first. Each page scans a bounded
   * number of transactions, so a short or empty page is not necessarily the last.
   */
  Page list(Query query);

  /**
   * Counts all transactions of the state {@code HELD} or {@code PARKED}, by producer group and
   * topic. While thousands of old transactions change, the counts can be a second old for every
   * 10,000 transactions.
   */
  List<UndecidedCount> counts(TransactionEntry.State state);

  /** Returns a transaction with its history, or empty if the transaction is unknown. */
  Optional<Details> find(String handle);

  /** Returns records of the audit trail. */
  Trail trail(TrailQuery query);

  /**
   * Decides a transaction manually. Under the four-eyes rule, the first operator's call only
   * records a proposal, and a second operator's call with the same decision applies it.
   */
  Verdict decide(String handle, TransactionEntry.Decision decision, String operator, String reason);

  /**
   * Resumes the check-backs of a parked transaction.
   *
   * @return false if the transaction is not parked
   */
  boolean rearm(String handle, String operator, String reason);

  /**
   * Withdraws the proposed decision about a transaction.
   *
   * @return false if there is no proposal
   */
  boolean withdraw(String handle, String operator, String reason);

  /** The messages of undecided transactions. */
  default TransactionContents contents() {
    throw new UnsupportedOperationException("this server does not show undecided messages");
  }

  /** The services for producer groups that poll for their undecided transactions. */
  PullChecks pullChecks();

  /** Returns the waits of ordered transactions. */
  default OrderingWaits orderingWaits() {
    return OrderingWaits.NONE;
  }

  /** The check-back rules. */
  CheckRulesDesk rules();

  /** Returns up to 1000 proposals that are waiting for a second operator. */
  List<Proposal> proposals();

  /**
   * A query for transactions; all conditions must hold.
   *
   * @param states if empty, the undecided states, or all states when a key is given
   * @param key a message's unique key, the key of a multi-message transaction or, for undecided
   *     transactions, one of their messages' keys
   * @param minAgeMs the minimum time since the half message arrived, in milliseconds
   * @param limit the maximum number of entries, 1 to 1000
   * @param cursor the cursor of the previous page; empty for the first page
   */
  record Query(
      Set<TransactionEntry.State> states,
      Optional<String> producerGroup,
      Optional<String> topic,
      Optional<String> key,
      long minAgeMs,
      int limit,
      Optional<String> cursor) {
    public Query {
      states = Set.copyOf(states);
    }
  }

  /**
   * A page of transactions.
   *
   * @param cursor the cursor for the next page; empty at the end
   */
  record Page(List<TransactionEntry> entries, Optional<String> cursor) {}

  /**
   * A transaction and its history.
   *
   * @param events newest first
   * @param complete false if the history is truncated to the newest events plus the decision
   * @param proposal the decision that is waiting for a second operator
   */
  record Details(
      TransactionEntry entry,
      List<AuditEvent> events,
      boolean complete,
      Optional<Proposal> proposal) {}

  /**
   * A query for records of the audit trail.
   *
   * @param events the event types, such as {@code DECIDED} and {@code CONFLICT}; empty for all
   * @param fromMs the first store time, inclusive, in milliseconds since the epoch
   * @param toMs the last store time, exclusive, in milliseconds since the epoch
   * @param limit the maximum number of records, 1 to 1000
   * @param cursor the cursor of the previous page; empty for the first page
   */
  record TrailQuery(
      Set<String> events,
      long fromMs,
      long toMs,
      boolean newestFirst,
      int limit,
      Optional<String> cursor) {
    public TrailQuery {
      events = Set.copyOf(events);
    }
  }

  /**
   * A page of audit records.
   *
   * @param complete false if the trail no longer reaches back to the start of the requested period
   * @param cursor the cursor for the next page; empty at the end
   */
  record Trail(List<AuditEvent> events, boolean complete, Optional<String> cursor) {}

  /**
   * A decision that is waiting for a second operator.
   *
   * @param atMs when the decision was proposed, in milliseconds since the epoch
   * @param untilMs when the proposal expires, in milliseconds since the epoch
   */
  record Proposal(
      String handle,
      TransactionEntry.Decision decision,
      String operator,
      String reason,
      long atMs,
      long untilMs) {}

  /** The result of an operator's request to commit or roll back a transaction. */
  sealed interface Verdict {

    /** The transaction has this decision, from this call or an earlier one. */
    record Decided(TransactionEntry.Decision decision, boolean repeated) implements Verdict {}

    /** The transaction already has the opposite decision; nothing changed. */
    record Conflict(TransactionEntry.Decision recorded) implements Verdict {}

    /**
     * The transaction does not exist, or its decision has expired ({@code
     * escrowmq.storage.decision-retention}).
     */
    record NotFound() implements Verdict {}

    /** The proposal was recorded. A second operator must request the same decision. */
    record Proposed(Proposal proposal) implements Verdict {}

    /**
     * The same operator has already proposed this decision; a different operator must confirm it.
     */
    record SecondOperatorNeeded(Proposal proposal) implements Verdict {}

    /** The opposite decision is proposed and must be withdrawn first. */
    record OtherProposed(Proposal proposal) implements Verdict {}
  }

  /**
   * The number of a producer group's undecided transactions in one state and topic.
   *
   * @param topic {@link JointServices#TOPIC} for multi-message transactions; empty in a sum
   * @param overdue the number of transactions whose check-back is overdue, as it is when no
   *     producer is connected
   * @param orphaned the number of transactions without a producer group that their first check-back
   *     has not decided, or whose rollback was refused
   * @param oldestMs when the oldest half message arrived, in milliseconds since the epoch
   */
  record UndecidedCount(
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
}
