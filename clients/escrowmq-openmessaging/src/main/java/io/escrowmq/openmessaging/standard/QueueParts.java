package io.escrowmq.openmessaging.standard;

import io.escrowmq.light.internal.QueueName;
import io.escrowmq.openmessaging.core.Connection;
import io.openmessaging.extension.QueueMetaData;
import java.util.ArrayList;
import java.util.List;

/**
 * The partitions of a queue and their hosts.
 */
record QueueParts(String queueName, List<Partition> partitions) implements QueueMetaData {

  private record Part(int partitionId, String partitonHost) implements Partition {}

  /**
   * Reads the partitions from a name server.
   */
  static QueueParts of(String queue, String topic, Connection connection) {
    List<Partition> parts = new ArrayList<>();
    for (QueueName each : connection.partitions(topic)) {
      parts.add(new Part(parts.size(), connection.address(each.broker())));
    }
    return new QueueParts(queue, List.copyOf(parts));
  }
}
