package io.escrowmq.spi.protocol.links;

import java.util.List;
import java.util.Optional;

/** Shows and repairs the links of one broker. Changes are audited. Thread-safe; blocks. */
public interface LinkAdmin {

  /** Returns all linked sites, in name order. */
  List<LinkStatus> list();

  /** Returns one site, or empty if the broker does not know the site. */
  Optional<LinkStatus> find(String site);

  /** Adds a site to {@link #list} before its first connection. Grants no permission. Idempotent. */
  void register(String site);

  /**
   * Skips the message that stops a queue. If the other site is the receiver, the command is
   * delivered with that site's next report.
   *
   * @param queue the stopped queue as {@link #find} returned it
   */
  void skip(String site, LinkStatus.QueueStatus queue);

  /**
   * Resumes the queues that stopped because the source's store was wiped or restored, and so no
   * longer contains the messages that were copied.
   *
   * @param fromMs the store time at the source from which messages are copied
   * @return false if no queue of the site waits for this decision
   */
  boolean resume(String site, long fromMs);

  /**
   * Removes a site and its consumer group.
   *
   * @param forget whether to delete the site's positions too
   * @return false if there was nothing to remove
   */
  boolean remove(String site, boolean forget);

  /**
   * Opens a topic that is copied from RocketMQ for sends, after the link has caught up.
   *
   * @return false if no link copies the topic from RocketMQ
   */
  boolean release(String topic);
}
