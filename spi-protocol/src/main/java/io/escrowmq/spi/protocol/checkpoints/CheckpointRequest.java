package io.escrowmq.spi.protocol.checkpoints;

import java.util.Set;

/**
 * Presents the checkpoint of a consumer's database.
 *
 * @param broker the broker name under which the database has the checkpoint
 * @param tenant empty without tenants
 * @param database the database's name for operators
 * @param member a random id of the consumer's process
 * @param inboxCleaned for {@link Action#RETURN}: whether the inbox has lost rows from the
 *     checkpoint's time
 * @param lastProcessedMs for {@link Action#RETURN} without a checkpoint: the time of the newest
 *     inbox row
 * @param application the name of the consumer's application; empty if it is unknown
 * @param rebuildId {@link #NO_REBUILDS} if the consumer cannot clear its data; the rebuild's id for
 *     the actions of a rebuild; otherwise 0
 * @param sharesInbox whether the consumer handles dead letters, and records them in the inbox of
 *     the group that has given them up
 */
public record CheckpointRequest(
    String group,
    Set<String> topics,
    String broker,
    String tenant,
    String database,
    String member,
    Action action,
    InboxCheckpoint checkpoint,
    boolean inboxCleaned,
    long lastProcessedMs,
    String application,
    long rebuildId,
    boolean sharesInbox) {

  /** The {@link #rebuildId} of a consumer that cannot be rebuilt. */
  public static final long NO_REBUILDS = -1;

  /** Creates the request of a consumer that shares no inbox. */
  public CheckpointRequest(
      String group,
      Set<String> topics,
      String broker,
      String tenant,
      String database,
      String member,
      Action action,
      InboxCheckpoint checkpoint,
      boolean inboxCleaned,
      long lastProcessedMs,
      String application,
      long rebuildId) {
    this(
        group,
        topics,
        broker,
        tenant,
        database,
        member,
        action,
        checkpoint,
        inboxCleaned,
        lastProcessedMs,
        application,
        rebuildId,
        false);
  }

  public boolean canRebuild() {
    return rebuildId > NO_REBUILDS;
  }

  /** The purpose of a request. */
  public enum Action {
    /** Only presents the checkpoint. */
    POLL,
    /** Requests the next checkpoint. */
    WRITE,
    /**
     * Confirms that the primary database still has a checkpoint that the broker reported as behind.
     */
    RETURN,
    /** Reports the loss of transactions that no checkpoint has covered. */
    REPORT_LOSS,
    /** Ends the membership. */
    LEAVE,
    /** Reports that the sender has stopped for a rebuild, and asks whether all others have. */
    AWAIT_REBUILD,
    /** Reports that the database is cleared, and resets the group to the earliest messages. */
    FINISH_REBUILD
  }
}
