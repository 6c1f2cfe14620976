package io.escrowmq.inbox.checkpoint;

import java.util.Optional;

/** The request by which a consumer presents its database's checkpoint to one broker. */
@FunctionalInterface
public interface CheckpointBroker {

  /** Blocks, and throws if the broker does not answer. A request may be repeated. */
  Response exchange(Request request);

  /**
   * A checkpoint that the broker has issued.
   *
   * @param epoch counts the returns of the group
   * @param positions the group's offsets, in ASCII text that only the broker reads
   */
  record Checkpoint(long epoch, long sequence, long id, String positions) {

    /** The checkpoint of a database without a row. */
    public static final Checkpoint NONE = new Checkpoint(0, 0, 0, "");

    boolean isAtOrAfter(Checkpoint earlier) {
      return id == earlier.id || (epoch == earlier.epoch && sequence > earlier.sequence);
    }
  }

  /** The purpose of a request. */
  enum Action {
    /** Only presents the checkpoint. */
    POLL,
    /** Requests the next checkpoint. */
    WRITE,
    /** Confirms that the primary database still has a checkpoint that was {@link Status#BEHIND}. */
    RETURN,
    /** Reports the loss of transactions that no checkpoint has covered. */
    REPORT_LOSS,
    /** Ends the membership. */
    LEAVE
  }

  /**
   * A request.
   *
   * @param tenant empty without tenants
   * @param database the database's name for operators
   * @param inboxCleaned for {@link Action#RETURN}: whether the inbox has lost rows from the
   *     checkpoint's time
   * @param lastProcessedMs for {@link Action#RETURN} without a checkpoint: the time of the newest
   *     inbox row
   */
  record Request(
      String tenant,
      String database,
      String member,
      Action action,
      Checkpoint checkpoint,
      boolean inboxCleaned,
      long lastProcessedMs) {}

  /** The broker's verdict. */
  enum Status {
    /** The broker has stored the checkpoint's identity. */
    ACCEPTED,
    /** The broker knows a later checkpoint, which another instance may just have written. */
    BEHIND,
    /** The other instances have yet to show whether they use the same database. */
    WAIT,
    /** The original of the database is in use. */
    COPY,
    /** The sender must stop, because an operator has started a rebuild of the group. */
    REBUILD
  }

  /**
   * A response.
   *
   * @param returnedAtMs the time of the group's last return, or 0
   * @param next the checkpoint to write
   */
  record Response(Status status, long epoch, long returnedAtMs, Optional<Checkpoint> next) {}
}
