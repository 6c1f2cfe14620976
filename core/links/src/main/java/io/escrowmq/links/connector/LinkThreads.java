package io.escrowmq.links.connector;

import io.escrowmq.broker.runtime.BrokerExceptions;
import io.escrowmq.spi.protocol.BrokerException;
import io.escrowmq.spi.storage.StorageException;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The virtual threads of one link. They are never interrupted, because an interrupt can close a
 * file or connection of the store; instead, {@link #close} wakes the threads that are in {@link
 * #pause}. Thread-safe.
 */
final class LinkThreads implements AutoCloseable {

  private static final Logger LOG = LoggerFactory.getLogger(LinkThreads.class);

  private final String site;
  private final CountDownLatch closed = new CountDownLatch(1);

  LinkThreads(String site) {
    this.site = site;
  }

  void start(String purpose, Runnable task) {
    Thread.ofVirtual().name("link-" + site + "-" + purpose).start(task);
  }

  boolean isOpen() {
    return closed.getCount() > 0;
  }

  void pause(long ms) {
    await(closed, ms);
  }

  void await(CountDownLatch event, long timeoutMs) {
    try {
      boolean _ = event.await(timeoutMs, TimeUnit.MILLISECONDS);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      close();
    }
  }

  /** Returns the text of a failure, and logs the failure unless it equals the previous one. */
  String report(RuntimeException failure, String previous) {
    boolean expected = failure instanceof BrokerException || failure instanceof StorageException;
    String text = expected ? BrokerExceptions.of(failure).describe() : failure.toString();
    if (isOpen() && !text.equals(previous)) {
      LOG.atWarn()
          .setCause(expected ? null : failure)
          .log("the link to {} will retry: {}", site, text);
    }
    return text;
  }

  @Override
  public void close() {
    closed.countDown();
  }
}
