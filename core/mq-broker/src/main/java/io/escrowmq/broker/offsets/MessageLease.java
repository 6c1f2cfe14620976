package io.escrowmq.broker.offsets;

import java.util.Comparator;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;

/**
 * Messages of one queue that were delivered together and are not yet acknowledged. Not thread-safe.
 *
 * @param visibleAtMs the time at which the messages may be redelivered, in milliseconds since the
 *     epoch; used after a restart
 * @param endsAtMs the same time on the monotonic clock, which never goes backward
 * @param attemptId the consumer's id for the request, or empty if there is none
 * @param attempts the number of earlier deliveries of each message, by offset; modified only by
 *     {@code PopQueueState}
 * @param reader the id of a consumer that sends progress reports, or empty
 * @param traits by offset, for the messages that have any
 */
public record MessageLease(
    LeaseId id,
    long visibleAtMs,
    long endsAtMs,
    String attemptId,
    NavigableMap<Long, Integer> attempts,
    State state,
    String reader,
    Map<Long, Traits> traits) {

  /** After this number of crashes, a message runs alone. */
  public static final int CRASHES_BEFORE_ALONE = 2;

  /**
   * @param key the {@linkplain KeyHashes hash} of the message's ordering key
   * @param crashes the number of consumers that have vanished since the message's last result
   */
  public record Traits(long key, int crashes) {

    public static final Traits NONE = new Traits(KeyHashes.NONE, 0);
  }

  /** The result that the consumer has reported. */
  public enum State {
    /** The consumer has reported no result. */
    DELIVERED,
    /** The consumer has failed, and the messages wait for their retry. */
    FAILED,
    /** The consumer has given the messages back, and this delivery is not an attempt. */
    SUSPENDED,
    /** Like {@link #DELIVERED}, and the consumer has announced that it runs no other message. */
    ALONE;

    public boolean isRunning() {
      return this == DELIVERED || this == ALONE;
    }
  }

  static final Comparator<MessageLease> BY_EXPIRY =
      Comparator.comparingLong(MessageLease::endsAtMs).thenComparing(MessageLease::id);

  public MessageLease {
    attempts = new TreeMap<>(attempts);
  }

  public MessageLease(
      LeaseId id,
      long visibleAtMs,
      long endsAtMs,
      String attemptId,
      NavigableMap<Long, Integer> attempts) {
    this(id, visibleAtMs, endsAtMs, attemptId, attempts, State.DELIVERED);
  }

  public MessageLease(
      LeaseId id,
      long visibleAtMs,
      long endsAtMs,
      String attemptId,
      NavigableMap<Long, Integer> attempts,
      State state) {
    this(id, visibleAtMs, endsAtMs, attemptId, attempts, state, "", Map.of());
  }

  public Traits traitsOf(long offset) {
    return traits.getOrDefault(offset, Traits.NONE);
  }

  /** Returns the lease of the same messages with another id, end or state. */
  MessageLease with(LeaseId newId, long newVisibleAtMs, long newEndsAtMs, State newState) {
    String attempt = newId.equals(id) ? attemptId : "";
    return new MessageLease(
        newId, newVisibleAtMs, newEndsAtMs, attempt, attempts, newState, reader, traits);
  }

  /** Returns a lease of only one of the messages. */
  MessageLease only(long offset) {
    NavigableMap<Long, Integer> one = new TreeMap<>(attempts.subMap(offset, true, offset, true));
    return new MessageLease(
        id, visibleAtMs, endsAtMs, "", one, state, reader, Map.of(offset, traitsOf(offset)));
  }

  /**
   * Returns the number of attempts that a message has used once this lease has expired. A reader's
   * crash counts only if the message ran alone; the first such crash also counts the earlier ones.
   */
  public int attemptsAfterExpiry(long offset) {
    return attempts.getOrDefault(offset, 0)
        + switch (state) {
          case FAILED -> 1;
          case SUSPENDED -> 0;
          case DELIVERED -> reader.isEmpty() ? 1 : 0;
          case ALONE ->
              traitsOf(offset).crashes() == CRASHES_BEFORE_ALONE ? CRASHES_BEFORE_ALONE + 1 : 1;
        };
  }

  /** Whether the lease has expired at the given time of the monotonic clock. */
  public boolean isExpired(long steadyMs) {
    return endsAtMs <= steadyMs;
  }

  /** Whether a consumer may be processing the messages at this time of the monotonic clock. */
  public boolean isProcessing(long steadyMs) {
    return state.isRunning() && !isExpired(steadyMs);
  }

  /** Returns the number of a message's deliveries that have failed or timed out by this time. */
  int failures(long offset, long steadyMs) {
    return isProcessing(steadyMs) ? attempts.getOrDefault(offset, 0) : attemptsAfterExpiry(offset);
  }
}
