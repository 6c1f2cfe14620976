package io.escrowmq.crash;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import org.apache.rocketmq.client.exception.MQBrokerException;
import org.apache.rocketmq.client.exception.MQClientException;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.exception.RemotingException;

/**
 * Sends continuously to one shard, refreshes the shard's route five times a second, and measures
 * the time without acknowledgements.
 */
final class ShardAvailabilityProbe implements AutoCloseable {

  private static final String TOPIC = "crash-pulse";
  private static final int ASK_EVERY_MS = 200;
  private static final int AWAIT_TIMEOUT_MS = 500;
  private static final int PAUSE_MS = 20;

  private final DefaultMQProducer producer;
  private final MessageQueue queue;
  private final Runnable answered;
  private final CountDownLatch over = new CountDownLatch(1);
  private final List<Long> silencesMs = new ArrayList<>();
  private long acknowledgedNanos = System.nanoTime();
  private long longestNanos;
  private long count;

  ShardAvailabilityProbe(String nameServers, int shard) throws MQClientException {
    this(nameServers, shard, () -> {});
  }

  /** Creates a probe that calls {@code answered} for each acknowledgement. */
  ShardAvailabilityProbe(String nameServers, int shard, Runnable answered)
      throws MQClientException {
    this.answered = answered;
    String broker = "escrowmq-" + shard;
    producer = new DefaultMQProducer("crash-pulse-" + shard);
    producer.setNamesrvAddr(nameServers);
    producer.setInstanceName(broker + "-" + System.nanoTime());
    producer.setPollNameServerInterval(ASK_EVERY_MS);
    producer.setRetryTimesWhenSendFailed(0);
    producer.start();
    queue = new MessageQueue(TOPIC, broker, 0);
    Thread _ = Thread.ofPlatform().daemon().name(broker + "-pulse").start(this::run);
  }

  private void run() {
    try {
      while (!over.await(PAUSE_MS, TimeUnit.MILLISECONDS)) {
        try {
          var _ =
              producer.send(new Message(TOPIC, "pulse".getBytes(UTF_8)), queue, AWAIT_TIMEOUT_MS);
          acknowledged();
          answered.run();
        } catch (MQClientException | RemotingException | MQBrokerException e) {
          // A failed send is part of the outage that is measured.
        }
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  private synchronized void acknowledged() {
    long now = System.nanoTime();
    longestNanos = Math.max(longestNanos, now - acknowledgedNanos);
    acknowledgedNanos = now;
    count++;
  }

  /** Starts a new measurement. Call this method just before a fault. */
  synchronized void begin() {
    acknowledgedNanos = System.nanoTime();
    longestNanos = 0;
  }

  /** Returns the number of acknowledged sends. */
  synchronized long count() {
    return count;
  }

  /** Records and returns the longest time without an acknowledgement since {@link #begin}. */
  synchronized long noteMs() {
    long ms = TimeUnit.NANOSECONDS.toMillis(longestNanos);
    silencesMs.add(ms);
    return ms;
  }

  /** Returns the times that {@link #noteMs} has recorded. */
  synchronized List<Long> silencesMs() {
    return List.copyOf(silencesMs);
  }

  @Override
  public void close() {
    over.countDown();
    Shutdown.start(producer::shutdown);
  }
}
