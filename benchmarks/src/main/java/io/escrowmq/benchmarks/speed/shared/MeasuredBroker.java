package io.escrowmq.benchmarks.speed.shared;

import java.nio.file.Path;
import java.util.List;
import java.util.Map;

/**
 * A running broker under test (EscrowMQ, RocketMQ or Kafka), together with the Java client through
 * which it is measured. Not thread-safe.
 */
public interface MeasuredBroker extends BrokerClients, AutoCloseable {

  /** Starts a product. The Kafka provider is found by {@link java.util.ServiceLoader}. */
  interface Provider {
    /**
     * Starts the product and waits until it accepts clients.
     *
     * @param flags the JVM flags of the EscrowMQ server
     * @param options the values of the command-line options, split at spaces
     */
    MeasuredBroker start(Path folder, List<String> flags, Map<String, List<String>> options)
        throws Exception;

    /** Like {@link #start}, for three servers that each store every message. */
    MeasuredBroker startReplicated(
        Path folder, List<String> flags, Map<String, List<String>> options) throws Exception;

    /** Returns the clients of a product that another process has started. */
    BrokerClients connect(String bootstrapAddress, Map<String, List<String>> options);
  }

  /** Receives the progress of a consumer, on any thread. */
  interface ReadListener {
    void received(int messages, long bodyBytes);

    void failed(Throwable failure);
  }

  String name();

  /** Returns the relevant settings as lines to print with the results. */
  List<String> settings();

  /** Returns the running server processes, the leader first. */
  List<ProcessHandle> processes();

  /** Returns the directory that contains the stored messages. */
  Path directory();

  /** Creates a topic and waits until clients can use it. */
  void createTopic(TopicSpec topic) throws Exception;

  /** Returns the address that clients are configured with. */
  String bootstrapAddress();

  /** Returns the sum of the end offsets of the topic's queues. */
  long storedMessages(TopicSpec topic) throws Exception;

  /**
   * Frees the disk space of a topic. May do nothing for a broker that frees space only through
   * retention.
   */
  void discard(TopicSpec topic) throws Exception;

  /**
   * Gracefully stops the replicating server that leads the topic's first queue, and waits until the
   * other servers serve the topic.
   */
  void stopLeader(TopicSpec topic) throws Exception;

  /** Stops the product. */
  @Override
  void close();
}
