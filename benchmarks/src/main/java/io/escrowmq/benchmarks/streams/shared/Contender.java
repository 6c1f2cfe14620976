package io.escrowmq.benchmarks.streams.shared;

import java.util.List;
import java.util.function.Consumer;

/** One side: a running server, its clients, and how its application is started. For one thread. */
public interface Contender extends AutoCloseable {
  /** Starts a side. The peer's is found by {@link java.util.ServiceLoader}. */
  interface Provider {
    String name();

    Contender start(Conditions conditions) throws Exception;
  }

  /** The key chooses the queue. */
  record Message(String key, Payment payment) {
    public byte[] body() {
      return payment.json();
    }
  }

  /** Those that matter, as lines for the reader of the figures. */
  List<String> settings();

  ProcessHandle server();

  /** The arguments of {@code java} for a process that runs {@link Application#serve}. */
  List<String> application();

  void createTopic(String topic) throws Exception;

  /** Returns when all are stored. */
  void sendAll(String topic, List<Message> messages) throws Exception;

  /** Sends at once, and does not wait for the answer. */
  void send(String topic, Message message, Consumer<Throwable> failed);

  /** Reads the committed results of a job from the first one on, until that is closed. */
  AutoCloseable read(Job job, Results results);

  @Override
  void close();
}
