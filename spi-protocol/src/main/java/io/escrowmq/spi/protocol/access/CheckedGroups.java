package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.ClientConnection;
import io.escrowmq.spi.protocol.GroupServices;
import io.escrowmq.spi.protocol.Heartbeat;
import io.escrowmq.spi.protocol.Subscription;
import io.escrowmq.spi.protocol.readers.PermitRequest;
import io.escrowmq.spi.protocol.security.Principal;
import java.util.List;

record CheckedGroups(GroupServices groups, PermissionChecker permissionChecker)
    implements GroupServices {

  /**
   * Checks the consumer groups and subscriptions. Producer groups are not checked, because the
   * permission is checked when a check-back is sent.
   */
  @Override
  public boolean heartbeat(ClientConnection connection, Heartbeat heartbeat) {
    Principal user = permissionChecker.user();
    if (connection.caller().flatMap(it -> it.user()).filter(user::isSameLogin).isEmpty()) {
      throw new IllegalStateException(
          "connection "
              + connection.id()
              + " has no login that matches user "
              + user.name()
              + "'s");
    }
    for (Heartbeat.Consumer consumer : heartbeat.consumers()) {
      permissionChecker.requireGroup(consumer.group(), PermissionChecker.SUB);
      for (Subscription subscription : consumer.subscriptions()) {
        permissionChecker.requireTopic(subscription.topic(), PermissionChecker.SUB);
      }
    }
    return groups.heartbeat(connection, heartbeat);
  }

  /**
   * Removes only the connection's own registrations, so the call is allowed even after the group
   * permission was revoked.
   */
  @Override
  public void unregister(
      ClientConnection connection, String clientId, String producerGroup, String consumerGroup) {
    Principal _ = permissionChecker.user();
    groups.unregister(connection, clientId, producerGroup, consumerGroup);
  }

  /** Unchecked, because the call comes from the protocol and not from the client. */
  @Override
  public void connectionClosed(ClientConnection connection) {
    groups.connectionClosed(connection);
  }

  @Override
  public List<String> members(String consumerGroup) {
    permissionChecker.requireGroup(consumerGroup, PermissionChecker.DESCRIBE);
    return groups.members(consumerGroup);
  }

  @Override
  public List<String> assignableMembers(String consumerGroup) {
    permissionChecker.requireGroup(consumerGroup, PermissionChecker.DESCRIBE);
    return groups.assignableMembers(consumerGroup);
  }

  @Override
  public List<String> mixedModeTopics(String consumerGroup) {
    permissionChecker.requireGroup(consumerGroup, PermissionChecker.DESCRIBE);
    return groups.mixedModeTopics(consumerGroup);
  }

  @Override
  public List<String> sharedClientIds(String consumerGroup) {
    permissionChecker.requireGroup(consumerGroup, PermissionChecker.DESCRIBE);
    return groups.sharedClientIds(consumerGroup);
  }

  @Override
  public void checkSubscription(String consumerGroup, Subscription subscription) {
    permissionChecker.requireGroup(consumerGroup, PermissionChecker.SUB);
    permissionChecker.requireTopic(subscription.topic(), PermissionChecker.SUB);
    groups.checkSubscription(consumerGroup, subscription);
  }

  @Override
  public PermitRequest.Result permit(PermitRequest request) {
    permissionChecker.requireGroup(request.consumerGroup(), PermissionChecker.SUB);
    request.topics().forEach(it -> permissionChecker.requireTopic(it, PermissionChecker.SUB));
    return groups.permit(request);
  }
}
