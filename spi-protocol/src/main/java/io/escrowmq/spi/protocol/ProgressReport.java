package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.letters.ConsumerFailure;
import io.escrowmq.spi.protocol.readers.ReaderOptions;
import io.escrowmq.spi.storage.QueueId;
import java.util.List;

/**
 * A reader's position in one queue, with the messages that have not succeeded promptly. A report
 * can be repeated.
 *
 * @param reader has the reader's id and order, and the duration of its leases
 * @param sequence increases with each new report of the reader for this queue; a repeated or older
 *     report is ignored
 * @param position every earlier message is finished or reported; {@link #NO_POSITION} for no change
 * @param entries at most {@link #MAX_ENTRIES}, in the order of their offsets
 */
public record ProgressReport(
    ClientConnection connection,
    String consumerGroup,
    QueueId queue,
    ReaderOptions reader,
    Step step,
    long sequence,
    long position,
    FailureRules rules,
    List<Entry> entries) {

  public static final long NO_POSITION = -1;
  public static final int MAX_ENTRIES = 1_024;

  /** As a delay, selects the backoff of the group. */
  public static final long GROUP_DELAY = -1;

  public ProgressReport {
    entries = List.copyOf(entries);
  }

  /** The place of a report in the life of a reader. */
  public enum Step {
    /** Takes the queue, and revokes its former reader. */
    ACQUIRE,
    CONTINUE,
    /** The reader's last position. */
    RELEASE,
    /** Concerns only leases that the reader holds, which needs no ownership of the queue. */
    LEASES
  }

  /**
   * @param maxAttempts the attempt whose failure makes a dead letter; 0 for the group's limit
   * @param keyWaits whether a dead letter blocks its key
   */
  public record FailureRules(int maxAttempts, boolean keyWaits) {

    public static final FailureRules OF_GROUP = new FailureRules(0, true);
  }

  /** The state of one message. The order of the constants is part of the wire format. */
  public enum Outcome {
    /** Creates or renews a lease. */
    RUNNING,
    /** The consumer is about to run only this message, so a crash costs attempts. */
    ALONE,
    DONE,
    FAILED,
    /** The message is given back, and loses no attempt. */
    RETURNED,
    DEAD
  }

  /**
   * @param orderingKey empty for none
   * @param delayMs the time until a failed or returned message is redelivered
   */
  public record Entry(
      Outcome outcome, long offset, String orderingKey, long delayMs, ConsumerFailure failure) {}

  /** The effect of a report on the queue's ownership. */
  public enum Status {
    ACCEPTED,
    /** A connected reader has not released the queue yet. */
    BUSY,
    /** The reader has lost the queue. Only the entries about its leases were applied. */
    REVOKED
  }

  /**
   * @param position after {@link Step#ACQUIRE}, the offset of the first pull
   * @param stale the offsets whose entries had no effect, because the reader does not hold them
   */
  public record Result(Status status, long position, List<Long> stale) {}

  public ProgressReport withQueue(ClientConnection from, QueueId changed) {
    return new ProgressReport(
        from, consumerGroup, changed, reader, step, sequence, position, rules, entries);
  }
}
