package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.QueueHandover;
import io.escrowmq.spi.storage.QueueId;
import java.util.concurrent.CompletionStage;

/** Checks one caller's permissions on queue handover. */
record CheckedHandover(QueueHandover handover, PermissionChecker permissionChecker)
    implements QueueHandover {

  @Override
  public void shares(String consumerGroup, String clientId) {
    permissionChecker.requireGroup(consumerGroup, PermissionChecker.DESCRIBE);
    handover.shares(consumerGroup, clientId);
  }

  @Override
  public void committed(String consumerGroup, String clientId, QueueId queue) {
    permissionChecker.requireGroup(consumerGroup, PermissionChecker.SUB_OR_UPDATE);
    handover.committed(consumerGroup, clientId, queue);
  }

  @Override
  public CompletionStage<Void> turn(String consumerGroup, String clientId, QueueId queue) {
    return PermissionChecker.checkThenCall(
        () -> {
          permissionChecker.requireTopicAndGroup(
              queue.topic(), consumerGroup, PermissionChecker.DESCRIBE);
        },
        () -> handover.turn(consumerGroup, clientId, queue));
  }
}
