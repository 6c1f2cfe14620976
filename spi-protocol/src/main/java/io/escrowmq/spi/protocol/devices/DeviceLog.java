package io.escrowmq.spi.protocol.devices;

import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.storage.MessageBatch;
import io.escrowmq.spi.storage.QueueBounds;
import io.escrowmq.spi.storage.QueueId;
import io.escrowmq.spi.storage.ReadLimits;
import io.escrowmq.spi.storage.Registration;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Predicate;

/** The queues of applications' topics; those of the system are not there. Thread-safe. */
public interface DeviceLog {

  /** The names of all topics. From memory. */
  List<String> topics();

  /** How many queues a topic has; 0 if there is no such topic. From memory. */
  int queues(String topic);

  /** Creates a topic that is missing, where a send would. Blocks. */
  void createIfAllowed(String topic);

  /** First and next offset. Blocks. */
  QueueBounds bounds(QueueId queue);

  /**
   * Consecutive messages as owned copies; none if there is none at the offset. Blocks.
   *
   * @throws BrokerException if the topic may not be read
   */
  MessageBatch read(QueueId queue, long fromOffset, ReadLimits limits);

  /**
   * Tells of new messages, until the registration is closed. Both are called on threads of the
   * store, and must not block.
   *
   * @param topics which are of interest now
   */
  Registration watch(Predicate<String> topics, Consumer<QueueId> arrivals);

  /** For how long the store keeps a message at most. */
  Duration retention();
}
