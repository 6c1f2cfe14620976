package io.escrowmq.spi.storage;

import java.util.Optional;

/**
 * One change in a {@link WriteBatch}. Preconditions ({@link Require}, {@link RequireHeld}, {@link
 * Fence}) are evaluated against the state of the store before the batch. The other mutations take
 * effect in order, and each sees the effects of the previous ones.
 */
public sealed interface Mutation {

  /**
   * Appends the message, which becomes visible at the queue's next offset.
   *
   * @param message its topic and queue number must equal the queue's; with {@link
   *     Capability#RECORD_BATCHES} it may be an envelope, which takes one offset for each entry
   */
  record Append(QueueId queue, Message message) implements Mutation {}

  /**
   * Stores the message durably but keeps it invisible. Idempotent by id: if the id is already held,
   * released or discarded, nothing changes and the {@link Outcome} reports that state.
   *
   * @param queue the queue in which the message appears when released; must equal the message's
   *     topic and queue number
   * @param wakeAtMs when {@link Escrow#due} reports the hold, in milliseconds since the epoch;
   *     {@link #NEVER} for no wake-up
   * @param attributes opaque to the engine, at most {@link #MAX_ATTRIBUTES_BYTES}
   */
  record Hold(
      HoldId id, QueueId queue, Message message, HoldKind kind, long wakeAtMs, Bytes attributes)
      implements Mutation {

    /** The wake-up time of a hold that never wakes up. */
    public static final long NEVER = Long.MAX_VALUE;

    /** The maximum size of the attributes in bytes. */
    public static final int MAX_ATTRIBUTES_BYTES = 1024;

    /** Returns the entry that this mutation creates when applied at the given time. */
    public HoldEntry entry(long heldAtMs) {
      return new HoldEntry(id, queue, kind, heldAtMs, wakeAtMs, attributes);
    }
  }

  /** Makes the held message visible at its queue's next offset. */
  record Release(HoldId id) implements Mutation {}

  /** Deletes the held message. */
  record Discard(HoldId id) implements Mutation {}

  /**
   * Sets a new wake-up time, kind and attributes for a held message, without rewriting the body.
   */
  record Reschedule(HoldId id, HoldKind kind, long wakeAtMs, Bytes attributes)
      implements Mutation {}

  /** Sets a table row, creating it if needed, and gives it a new version. */
  record Put(String table, Bytes key, Bytes value) implements Mutation {}

  /** Removes a table row, if there is one. */
  record Delete(String table, Bytes key) implements Mutation {}

  /**
   * Makes the queue's messages below the offset unreadable, also by position and by index lookup.
   * Never lowers the minimum offset. An offset beyond the end empties the queue without changing
   * its next offset.
   */
  record Trim(QueueId queue, long newMinOffset) implements Mutation {}

  /** Precondition: the row has this version ({@link #ABSENT}: there is no such row). */
  record Require(String table, Bytes key, long version) implements Mutation {

    /** The version of a row that does not exist. Real versions are positive and never repeat. */
    public static final long ABSENT = 0;

    /** A table without rows, whose keys stand for hold ids. */
    private static final String HOLD_IDS = "hold-ids";

    /**
     * Returns the precondition that the id of a hold in the same batch is neither held nor decided.
     * {@code Preconditions} evaluates it. An engine that does not use that class finds an absent
     * row, and reports a used id only in the hold's outcome.
     */
    public static Require unused(HoldId id) {
      return new Require(HOLD_IDS, Bytes.utf8(id.toString()), ABSENT);
    }

    /** Returns the id if this precondition comes from {@link #unused}. */
    public Optional<HoldId> unusedHold() {
      return table.equals(HOLD_IDS) ? Optional.of(HoldId.parse(key.asUtf8())) : Optional.empty();
    }
  }

  /** Precondition: the id is currently held. On failure, the outcome reports the actual state. */
  record RequireHeld(HoldId id) implements Mutation {}

  /**
   * Precondition: the scope's lease still has this epoch; a scope that was never acquired has no
   * epoch. A failure is reported as {@link StorageException.Fenced}.
   */
  record Fence(String scope, long epoch) implements Mutation {}

  /**
   * Reproduces another store's data unchanged, to fill a copy of that store. Not for live traffic:
   * the caller is responsible for the invariants that the clock and the write order normally
   * guarantee.
   */
  sealed interface Restore extends Mutation {

    /**
     * Sets the first offset of a queue that has never had a message. Any other queue is left
     * unchanged, with the outcome {@link Outcome.Result#NOT_APPLIED}.
     *
     * @param firstOffset not negative
     */
    record Begin(QueueId queue, long firstOffset) implements Restore {
      public Begin {
        if (firstOffset < 0) {
          throw new IllegalArgumentException(
              "the first offset of " + queue + " must not be negative: " + firstOffset);
        }
      }
    }

    /**
     * An append that keeps the message's store time; offset and position are assigned as usual.
     * Store times must not decrease within a queue. Messages must be restored in store time order
     * across the store, because retention deletes the oldest writes first.
     *
     * @param message its topic and queue number must equal the queue's
     */
    record Visible(QueueId queue, Message message) implements Restore {}

    /**
     * A hold that keeps its original hold time. Idempotent by id, like {@link Mutation.Hold}.
     *
     * @param entry its queue must equal the message's topic and queue number
     */
    record Held(HoldEntry entry, Message message) implements Restore {}

    /**
     * Records a decision from another store as if it had been made in this store. Idempotent by id:
     * if the id is already held, released or discarded here, nothing changes and the {@link
     * Outcome} reports that state.
     *
     * @param status released or discarded, with the time of the decision
     */
    record Decided(HoldId id, HoldStatus status) implements Restore {
      public Decided {
        if (status.state() != HoldStatus.State.RELEASED
            && status.state() != HoldStatus.State.DISCARDED) {
          throw new IllegalArgumentException(
              "the status must be released or discarded for hold " + id + ": " + status);
        }
      }
    }
  }
}
