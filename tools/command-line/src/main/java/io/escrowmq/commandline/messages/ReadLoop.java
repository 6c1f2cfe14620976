package io.escrowmq.commandline.messages;

import io.escrowmq.commandline.rest.AdminApiClient;
import io.escrowmq.spi.storage.TimeSource;
import java.io.IOException;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Reads until {@code --limit}, {@code --exit-at-end}, {@code --idle-timeout} or Ctrl-C stops the
 * command. Ctrl-C lets the current batch finish, so that no written message stays unacknowledged.
 */
final class ReadLoop {

  private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
  private static final Duration STOP_TIMEOUT = Duration.ofSeconds(5);

  /** Reads one batch of messages and writes it to the output. */
  interface BatchReader {

    /** Reads up to {@code max} messages, which is at least 1. */
    Batch read(long max) throws IOException;
  }

  /**
   * The result of a read.
   *
   * @param atEnd whether there is no further message at the moment
   */
  record Batch(int messages, boolean atEnd) {}

  private final AdminApiClient api;
  private final ReadOptions options;
  private final CountDownLatch ended = new CountDownLatch(1);
  private volatile boolean stopping;
  private long count;

  ReadLoop(AdminApiClient api, ReadOptions options) {
    this.api = api;
    this.options = options;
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
      Batch batch = reader.read(options.limit - count);
      count += batch.messages();
      boolean atEnd = batch.atEnd();
      lastMessageNanos = batch.messages() > 0 ? time.nanos() : lastMessageNanos;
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

  private void stop() {
    stopping = true;
    try {
      boolean _ = ended.await(STOP_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
    } catch (InterruptedException _) {
      Thread.currentThread().interrupt();
    }
  }
}
