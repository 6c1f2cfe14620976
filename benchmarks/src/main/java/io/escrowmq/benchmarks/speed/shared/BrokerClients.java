package io.escrowmq.benchmarks.speed.shared;

import io.escrowmq.benchmarks.speed.shared.MeasuredBroker.ReadListener;

/** The producer and the consumer of a broker under test. Not thread-safe. */
public interface BrokerClients {

  MessageSender sender(TopicSpec topic);

  /** Reads a topic from the beginning, with one consumer, until the returned handle is closed. */
  AutoCloseable read(TopicSpec topic, ReadListener listener);
}
