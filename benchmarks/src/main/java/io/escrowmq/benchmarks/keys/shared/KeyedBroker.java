package io.escrowmq.benchmarks.keys.shared;

import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;

/** A running broker, with consumers that process each key in order. */
public interface KeyedBroker extends AutoCloseable {
  /** The number of queues or partitions of each topic. */
  int QUEUES = 8;

  /** Starts the broker. Found by {@link java.util.ServiceLoader}. */
  interface Provider {
    /** Starts the broker with the JVM flags of the EscrowMQ server, and waits until it is ready. */
    KeyedBroker start(Path folder, List<String> flags) throws Exception;
  }

  /** A message and its ordering key. */
  record KeyedMessage(String key, ByteBuffer body) {}

  /** The application's method. An exception is a failed attempt. */
  interface MessageHandler {
    void handle(byte[] body) throws InterruptedException;
  }

  /** Returns the product's name and version. */
  String description();

  void createTopic(String topic) throws Exception;

  /** Returns when the broker has stored all messages, and those of each key in this order. */
  void send(String topic, List<KeyedMessage> messages) throws Exception;

  /**
   * Starts a new group at the topic's oldest message.
   *
   * @param side the name of the kind of consumer
   * @param concurrency the number of parallel calls, if that kind has such a setting
   */
  AutoCloseable consume(
      String side, String topic, String group, int concurrency, MessageHandler handler)
      throws Exception;

  @Override
  void close();
}
