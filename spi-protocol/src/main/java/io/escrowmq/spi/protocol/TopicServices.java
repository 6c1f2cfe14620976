package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.cluster.TopicLayout;
import java.util.List;
import java.util.Optional;

/** Topics and routes. Blocking. */
public interface TopicServices {

  /**
   * Returns the topic as clients see it, including names that exist only as routes (the auto-create
   * template TBW102, cluster and broker names, and retry topics of known groups). Empty if the
   * topic does not exist. Served from memory and safe on an event loop.
   */
  Optional<TopicConfig> route(String topic);

  /**
   * Returns the layout that this broker has applied; empty if the topic was never resized. Served
   * from memory and safe on an event loop.
   */
  default Optional<TopicLayout> layout(String topic) {
    return Optional.empty();
  }

  /** Returns the topic if it has a configuration. Names that exist only as routes have none. */
  default Optional<TopicConfig> configured(String topic) {
    return list().stream().filter(config -> config.name().equals(topic)).findFirst();
  }

  /**
   * Creates or changes a topic. Removed queues stay readable if they have unread or held messages.
   *
   * @throws BrokerException with {@link ErrorCode#INVALID_PARAMETER} for an illegal name or number
   */
  void createOrUpdate(TopicConfig topic);

  /** All topics that have a configuration, in name order. */
  List<TopicConfig> list();

  /**
   * Checks that the caller may send to the topic. A send performs its own check; this method is for
   * a protocol that has expensive work to do first, such as decompression. Served from memory and
   * safe on an event loop.
   *
   * @throws BrokerException with {@link ErrorCode#NO_PERMISSION} if the permission is missing
   */
  default void requireToSend(String topic) {}

  /**
   * Deletes a topic and its messages, including delayed messages. Does nothing if the topic does
   * not exist.
   *
   * @throws BrokerException if the topic has messages of open transactions
   */
  void delete(String topic);

  /** Returns the changes that have a preview and a limit on their loss. */
  default TopicChanges changes() {
    throw new UnsupportedOperationException("this broker does not preview changes of topics");
  }
}
