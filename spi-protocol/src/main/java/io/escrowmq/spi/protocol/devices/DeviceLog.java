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

/** Read access to the queues of application topics. System topics are excluded. Thread-safe. */
public interface DeviceLog {

  /** Returns the names of all topics. Served from memory. */
  List<String> topics();

  /** Returns a topic's number of queues, or 0 if the topic does not exist. Served from memory. */
  int queues(String topic);

  /** Creates a missing topic if auto-creation is allowed for it. Blocks. */
  void createIfAllowed(String topic);

  /** Returns the first offset and the next offset of a queue. Blocks. */
  QueueBounds bounds(QueueId queue);

  /**
   * Reads consecutive messages, copied to the heap; returns none if there is no message at the
   * offset. Blocks.
   *
   * @throws BrokerException if the topic is not readable
   */
  MessageBatch read(QueueId queue, long fromOffset, ReadLimits limits);

  /**
   * Reports new messages until the registration is closed. Both callbacks run on store threads and
   * must not block.
   *
   * @param topics selects the topics that are currently of interest
   */
  Registration watch(Predicate<String> topics, Consumer<QueueId> arrivals);

  /** Returns the maximum time for which the store keeps a message. */
  Duration retention();
}
