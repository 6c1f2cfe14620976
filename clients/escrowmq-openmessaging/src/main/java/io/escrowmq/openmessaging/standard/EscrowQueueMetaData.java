package io.escrowmq.openmessaging.standard;

import io.escrowmq.light.internal.QueueName;
import io.escrowmq.openmessaging.core.DriverConnection;
import io.openmessaging.extension.QueueMetaData;
import java.util.ArrayList;
import java.util.List;

/** The partitions of a queue and their hosts. */
record EscrowQueueMetaData(String queueName, List<Partition> partitions) implements QueueMetaData {

  private record PartitionInfo(int partitionId, String partitonHost) implements Partition {}

  /** Reads the partitions from a name server. */
  static EscrowQueueMetaData of(String queue, String topic, DriverConnection connection) {
    List<Partition> parts = new ArrayList<>();
    for (QueueName each : connection.partitions(topic)) {
      parts.add(new PartitionInfo(parts.size(), connection.address(each.broker())));
    }
    return new EscrowQueueMetaData(queue, List.copyOf(parts));
  }
}
