package io.escrowmq.commandline.messages;

import io.escrowmq.commandline.common.CliException;
import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import tools.jackson.databind.JsonNode;

/**
 * Reads until {@code --limit}, {@code --exit-at-end}, {@code --idle-timeout} or Ctrl-C stops the
 * command. Ctrl-C lets the current batch finish, so that no written message stays unacknowledged.
 * If a server of an earlier release demands a broker, reads from every broker in turn.
 */
final class ReadLoop {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

  /** Reads one batch of messages and writes it to the output. */
  interface BatchReader {

    /**
     * Reads from one broker.
     *
     * @param broker empty for the only broker, or for the broker that the options name
     * @param max the maximum number of messages to read; at least 1
     */
    Batch read(String broker, long max) throws IOException;
  }

  /**
   * The result of a read.
   *
   * @param atEnd whether the broker has no further message at the moment
   */
  record Batch(int messages, boolean atEnd) {}

  private final AdminApiClient api;
  private final ReadOptions options;
  private final CountDownLatch ended = new CountDownLatch(1);
  private List<String> brokers = List.of("");
  private volatile boolean stopping;
  private long count;

  ReadLoop(AdminApiClient api, ReadOptions options) {
    this.api = api;
    this.options = options;
  }

  int brokerCount() {
    return brokers.size();
  }

  /** Adds the broker to the path of a request. */
  static String at(String path, String broker) {
    return broker.isEmpty() ? path : path + "?broker=" + AdminApiClient.encode(broker);
  }

  /**
   * Runs the loop.
   *
   * @param atStop runs after the last batch, unless a batch failed
   */
  void run(BatchReader reader, Runnable atStop) throws IOException {
    try (ShutdownHook _ = new ShutdownHook(this::stop);
        AdminApiClient.Connection _ = api.keepConnection()) {
      try {
        loop(reader);
        atStop.run();
      } finally {
        ended.countDown();
      }
    }
  }

  private void loop(BatchReader reader) throws IOException {
    TimeSource time = TimeSource.system();
    long lastMessageNanos = time.nanos();
    while (!isDone()) {
      long before = count;
      boolean atEnd = readRound(reader);
      lastMessageNanos = count > before ? time.nanos() : lastMessageNanos;
      if (atEnd && (options.exitAtEnd || isIdle(time.nanos() - lastMessageNanos))) {
        return;
      }
      if (atEnd && !isDone()) {
        time.sleep(POLL_INTERVAL);
      }
    }
  }

  private boolean isDone() {
    return stopping || count >= options.limit;
  }

  private boolean isIdle(long nanos) {
    return options.idleTimeout != null
        && Duration.ofNanos(nanos).compareTo(Duration.parse(options.idleTimeout)) >= 0;
  }

  /**
   * Reads one batch from each broker. Returns true if no broker has further messages at the moment.
   */
  private boolean readRound(BatchReader reader) throws IOException {
    boolean atEnd = true;
    try {
      for (int i = 0; i < brokers.size() && !isDone(); i++) {
        Batch batch = reader.read(brokers.get(i), options.limit - count);
        count += batch.messages();
        atEnd &= batch.atEnd();
      }
      return atEnd;
    } catch (CliException e) {
      if (!e.errorCode().equals("BROKER_NEEDED")) {
        throw e;
      }
      brokers = allBrokers(e);
      return false;
    }
  }

  /**
   * Returns the names of all brokers. Listing them needs a role that a consumer may lack, so on
   * failure this method rethrows the BROKER_NEEDED error, whose text also names the brokers.
   */
  private List<String> allBrokers(CliException refusal) {
    try {
      JsonNode all = api.get("/api/v1/cluster").path("brokers");
      return all.valueStream().map(broker -> broker.path("name").asString()).toList();
    } catch (CliException e) {
      refusal.addSuppressed(e);
      throw refusal;
    }
  }

  private void stop() {
    stopping = true;
    try {
      boolean _ = ended.await(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
