package io.escrowmq.spi.protocol.access;

import io.escrowmq.spi.protocol.QueueHandover;
import io.escrowmq.spi.storage.QueueId;
import java.util.concurrent.CompletionStage;

/**
 * Checks one caller's permissions on queue handover.
 */
record CheckedHandover(QueueHandover handover, Access access) implements QueueHandover {

  @Override
  public void shares(String consumerGroup, String clientId) {
    access.requireGroup(consumerGroup, Access.LOOK);
    handover.shares(consumerGroup, clientId);
  }

  @Override
  public void committed(String consumerGroup, String clientId, QueueId queue) {
    access.requireGroup(consumerGroup, Access.SUB_OR_UPDATE);
    handover.committed(consumerGroup, clientId, queue);
  }

  @Override
  public CompletionStage<Void> turn(String consumerGroup, String clientId, QueueId queue) {
    return Access.stage(
        () -> {
          access.requireTopic(queue.topic(), Access.LOOK);
          access.requireGroup(consumerGroup, Access.LOOK);
        },
        () -> handover.turn(consumerGroup, clientId, queue));
  }
}
