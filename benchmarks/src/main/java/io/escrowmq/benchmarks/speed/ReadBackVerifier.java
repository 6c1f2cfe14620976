package io.escrowmq.benchmarks.speed;

import io.escrowmq.benchmarks.speed.shared.MeasuredBroker;
import io.escrowmq.benchmarks.speed.shared.TopicSpec;
import java.time.Duration;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * Counts and times the messages that a consumer receives, and compares them with the acknowledged
 * sends. Thread-safe.
 */
final class ReadBackVerifier implements MeasuredBroker.ReadListener {

  /** The time without any message after which the remaining messages count as lost. */
  private static final Duration MAX_PAUSE = Duration.ofSeconds(45);

  private final TopicSpec topic;
  private final long acknowledged;
  private final CountDownLatch started = new CountDownLatch(1);
  private final CountDownLatch ended = new CountDownLatch(1);
  private long messages;
  private long bodyBytes;
  private long firstNanos;
  private volatile long lastNanos = System.nanoTime();
  private @Nullable Throwable failure;

  ReadBackVerifier(TopicSpec topic, long acknowledged) {
    this.topic = topic;
    this.acknowledged = acknowledged;
  }

  @Override
  public synchronized void received(int count, long bytes) {
    lastNanos = System.nanoTime();
    if (messages == 0) {
      firstNanos = lastNanos;
      started.countDown();
    }
    messages += count;
    bodyBytes += bytes;
    if (messages >= acknowledged) {
      ended.countDown();
    }
  }

  @Override
  public synchronized void failed(Throwable cause) {
    failure = cause;
    started.countDown();
    ended.countDown();
  }

  /** Returns whether all messages have arrived, or the consumer has failed or stalled. */
  boolean hasEnded() {
    return ended.getCount() == 0 || System.nanoTime() - lastNanos > MAX_PAUSE.toNanos();
  }

  /** Waits until the first message has arrived, or the consumer has failed or stalled. */
  void awaitStart() throws InterruptedException {
    boolean _ = started.await(MAX_PAUSE.toSeconds(), TimeUnit.SECONDS);
  }

  void awaitEnd() throws InterruptedException {
    while (!hasEnded()) {
      boolean _ = ended.await(1, TimeUnit.SECONDS);
    }
  }

  synchronized long messages() {
    return messages;
  }

  /** Returns the time from the first message to the last, which excludes joining the group. */
  synchronized long nanos() {
    return Math.max(1, lastNanos - firstNanos);
  }

  /**
   * Throws unless exactly the acknowledged messages were stored and received.
   *
   * @param stored the number of messages according to the server's offsets
   */
  synchronized void verify(String side, long stored) {
    if (failure != null
        || stored != acknowledged
        || messages != acknowledged
        || bodyBytes != acknowledged * topic.bodyBytes()) {
      throw new IllegalStateException(
          ("%s acknowledged %s messages of %s bytes in topic %s, but stored %s, and a consumer"
                  + " received %s with %s bytes")
              .formatted(
                  side, acknowledged, topic.bodyBytes(), topic.name(), stored, messages, bodyBytes),
          failure);
    }
  }
}
