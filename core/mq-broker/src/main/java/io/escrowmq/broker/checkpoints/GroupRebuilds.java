package io.escrowmq.broker.checkpoints;

import java.util.List;

/**
 * Lets a group's application clear its data, and process all stored messages again. Blocking and
 * thread-safe.
 */
public interface GroupRebuilds {

  /** Returns what a rebuild would read. Rejects a group whose instances cannot clear their data. */
  Plan preview(String group);

  /**
   * Stops the group's instances, which clear their data once all shards have the id. Repeatable.
   *
   * @param id the id of a pending {@link Plan}, or else the highest id among the shards' plans
   */
  void start(String group, long id);

  /**
   * A rebuild on one shard.
   *
   * @param pending whether the rebuild has been started, and waits for the application
   */
  record Plan(long id, boolean pending, List<StoredHistory> topics) {}

  /**
   * The messages of a topic.
   *
   * @param missing the number of earlier messages that are no longer stored
   * @param completeSinceMs the time from which no message is missing; 0 if none is
   */
  record StoredHistory(String topic, long stored, long missing, long completeSinceMs) {}
}
