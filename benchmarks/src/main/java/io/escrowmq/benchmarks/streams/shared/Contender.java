package io.escrowmq.benchmarks.streams.shared;

import java.util.List;
import java.util.function.Consumer;

/**
 * One of the compared stream processing systems: a running server, its clients and the command line
 * of its application. Not thread-safe.
 */
public interface Contender extends AutoCloseable {
  /** Starts a system. The Kafka provider is found by {@link java.util.ServiceLoader}. */
  interface Provider {
    String name();

    Contender start(Conditions conditions) throws Exception;
  }

  /** An input message. The key selects the queue. */
  record Message(String key, Payment payment) {
    public byte[] body() {
      return payment.json();
    }
  }

  /** Returns the relevant settings as lines to print with the results. */
  List<String> settings();

  ProcessHandle server();

  /** Returns the address to which clients connect. */
  String address();

  /** Returns the {@code java} arguments for a process that runs {@link Application#serve}. */
  List<String> application();

  void createTopic(String topic) throws Exception;

  /** Sends the messages and waits until all are stored. */
  void sendAll(String topic, List<Message> messages) throws Exception;

  /** Sends a message immediately without waiting for the response. */
  void send(String topic, Message message, Consumer<Throwable> failed);

  /**
   * Reads the committed results of a job from the beginning until the returned handle is closed.
   */
  AutoCloseable read(Job job, Results results);

  @Override
  void close();
}
