package io.escrowmq.spi.protocol;

import java.util.List;
import java.util.Optional;

/**
 * The operator's choice of how the members of a group receive a topic's messages. Members that
 * request their assignment from the server follow this choice. Durable, blocking and thread-safe.
 */
public interface RequestModes {

  /** Returns the mode set for a group and topic. */
  Optional<Mode> find(String consumerGroup, String topic);

  /** Returns all modes, in topic and group order. */
  List<Mode> all();

  /**
   * Sets a mode.
   *
   * @throws BrokerException with {@link ErrorCode#TOPIC_NOT_FOUND} or {@link
   *     ErrorCode#GROUP_NOT_FOUND} if the topic or group does not exist, or with {@link
   *     ErrorCode#NO_PERMISSION} for a retry topic, which is always pulled
   */
  void set(Mode mode);

  /**
   * The mode of a group for a topic.
   *
   * @param pops true if members pop; false if each member pulls from its own queues
   * @param sharedQueues for popping, the number of other members with which each member shares its
   *     queues; 0 or less gives all queues to every member
   */
  record Mode(String consumerGroup, String topic, boolean pops, int sharedQueues) {}
}
