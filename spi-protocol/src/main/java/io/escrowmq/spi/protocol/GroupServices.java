package io.escrowmq.spi.protocol;

import io.escrowmq.spi.protocol.readers.PermitRequest;
import java.util.List;

/** Client registration and group membership. Blocking. */
public interface GroupServices {

  /**
   * Registers or renews a client on its connection, creates groups and retry topics as needed, and
   * notifies the other members if membership or subscriptions changed.
   *
   * @return true if a subscription of a group changed
   */
  boolean heartbeat(ClientConnection connection, Heartbeat heartbeat);

  /**
   * Removes a client from groups.
   *
   * @param producerGroup an empty string for none
   * @param consumerGroup an empty string for none
   */
  void unregister(
      ClientConnection connection, String clientId, String producerGroup, String consumerGroup);

  /** Removes all registrations of a closed connection. Never fails. */
  void connectionClosed(ClientConnection connection);

  /** Returns the sorted ids of the group's live consumers; empty if none is online. */
  List<String> members(String consumerGroup);

  /**
   * Returns the sorted ids of the members that divide the queues among themselves. Members that
   * only pop are omitted, unless the group has no others.
   */
  default List<String> assignableMembers(String consumerGroup) {
    return members(consumerGroup);
  }

  /**
   * Returns the client ids that more than one live client of the group uses, in name order. Clients
   * with the same id assign themselves the same queues, and therefore receive the same messages.
   */
  default List<String> sharedClientIds(String consumerGroup) {
    return List.of();
  }

  /**
   * Returns the topics that the group currently consumes both by POP and by pull, in name order.
   */
  default List<String> mixedModeTopics(String consumerGroup) {
    return List.of();
  }

  /**
   * Validates a filter expression by compiling it.
   *
   * @throws BrokerException with {@link ErrorCode#FILTER_INVALID} and the position of the error
   */
  void checkSubscription(String consumerGroup, Subscription subscription);

  /**
   * Coordinates the instances of a listener that has a rate or a failing dependency. They must all
   * ask the same broker, which keeps their state only in memory.
   *
   * @return a schedule for {@link PermitRequest.Calls}, and otherwise a step
   * @throws BrokerException with {@link ErrorCode#TOPIC_NOT_FOUND} if none of the topics exists, or
   *     with {@link ErrorCode#GROUP_NOT_FOUND}
   */
  PermitRequest.Result permit(PermitRequest request);
}
