package io.escrowmq.spi.protocol.links;

import io.escrowmq.spi.storage.Internal;
import java.util.List;
import java.util.Optional;

/** Shows and repairs the links of one broker. Changes are audited. Thread-safe; blocks. */
@Internal
public interface LinkAdmin {

  /** Returns all linked sites, in name order. */
  List<LinkStatus> list();

  /** Returns one site, or empty if the broker does not know the site. */
  Optional<LinkStatus> find(String site);

  /** Adds a site to {@link #list} before its first connection. Grants no permission. Idempotent. */
  void register(String site);

  /**
   * Skips a message that cannot be copied and so blocks its queue. If the other site is the
   * receiver, the skip is passed to that site with the next exchange of status reports.
   *
   * @param queue the stopped queue as {@link #find} returned it
   */
  void skip(String site, LinkStatus.QueueStatus queue);

  /**
   * Resumes the queues that stopped because the source's store was wiped or restored, and so no
   * longer contains the messages that were copied. If there are none, resumes the queues that the
   * source cannot read.
   *
   * @param fromMs the store time at the source from which messages are copied
   * @return false if no queue of the site waits for this decision
   */
  boolean resume(String site, long fromMs);

  /**
   * Removes a site and its consumer group.
   *
   * @param forget whether to also delete the records of how far the site's queues have been copied
   * @return false if there was nothing to remove
   */
  boolean remove(String site, boolean forget);

  /**
   * Makes a topic that is being copied from RocketMQ writable, after waiting for the link to catch
   * up.
   *
   * @return false if no link copies the topic from RocketMQ
   */
  boolean release(String topic);

  /**
   * Copies a compacted topic of this broker to a site again, from its oldest message. The request
   * is lost if the broker restarts before the site connects.
   *
   * @return false if the site does not read the topic from this broker
   */
  default boolean replay(String site, String topic) {
    throw new UnsupportedOperationException("this broker cannot replay topics");
  }
}
