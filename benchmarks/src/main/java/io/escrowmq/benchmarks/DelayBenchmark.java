package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.BenchmarkTarget;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import java.time.Duration;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import org.HdrHistogram.ConcurrentHistogram;
import org.HdrHistogram.Histogram;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.client.producer.SendCallback;
import org.apache.rocketmq.client.producer.SendResult;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageExt;

/**
 * Measures how late a consumer of the official client receives delayed messages that become due at
 * a steady rate, while many other messages are pending for hours. Due times and arrival times both
 * use this machine's clock.
 */
record DelayBenchmark(BenchmarkSetup setup) {

  private static final int BODY_BYTES = 256;
  private static final int MAX_IN_FLIGHT = 4096;
  private static final String DUE = "due";
  private static final int WARM_UP_SECONDS = 5;
  private static final Duration ARRIVAL_TIMEOUT = Duration.ofSeconds(60);

  void run() throws Exception {
    new BenchmarkServers(setup).measure(this::measure);
  }

  private void measure(BenchmarkTarget target) throws Exception {
    setup.print("%nofficial client 5.5.0 against %s%n", target.name());
    String topic = "bench-delay-" + System.nanoTime();
    DefaultMQProducer producer = new DefaultMQProducer("bench-delay-producer", target.signing());
    producer.setDefaultTopicQueueNums(8);
    producer.setSendMsgTimeout(30_000);
    OfficialProducers.started(producer, target.nameServer());
    producer.send(message(topic));
    Arrivals arrivals = new Arrivals();
    DefaultMQPushConsumer consumer =
        target.consumer(topic, messages -> messages.forEach(arrivals::record));
    try {
      fill(producer, topic);
      measureLateness(producer, topic, arrivals, target);
    } finally {
      consumer.shutdown();
      producer.shutdown();
    }
  }

  /**
   * Sends the {@code --pending} background messages. They are due in one hour at the earliest, so
   * they stay undelivered during the measurement.
   */
  private void fill(DefaultMQProducer producer, String topic) throws Exception {
    int pending = setup.number("pending", 1_000_000);
    long begin = System.nanoTime();
    long firstMs = System.currentTimeMillis() + TimeUnit.HOURS.toMillis(1);
    long spreadMs = TimeUnit.HOURS.toMillis(24);
    try (Sender sender = new Sender(producer)) {
      for (long i = 0; i < pending; i++) {
        Message message = message(topic);
        message.setDeliverTimeMs(firstMs + i * 7_919 % spreadMs);
        sender.send(message);
      }
    }
    double seconds = (System.nanoTime() - begin) / 1e9;
    setup.print("%,d pending messages sent at %,.0f/s%n", pending, pending / seconds);
  }

  private void measureLateness(
      DefaultMQProducer producer, String topic, Arrivals arrivals, BenchmarkTarget target)
      throws Exception {
    int rate = setup.number("rate", 10_000);
    long messages = rate * (WARM_UP_SECONDS + setup.length().toSeconds());
    // All messages are sent before the first is due, so that sending is not measured.
    long leadMs = 10_000 + messages / 10;
    long firstMs = System.currentTimeMillis() + leadMs;
    arrivals.warmFromMs = firstMs + TimeUnit.SECONDS.toMillis(WARM_UP_SECONDS);
    try (Sender sender = new Sender(producer)) {
      for (long i = 0; i < messages; i++) {
        Message message = message(topic);
        long dueMs = firstMs + i * 1_000 / rate;
        message.setDeliverTimeMs(dueMs);
        message.putUserProperty(DUE, Long.toString(dueMs));
        sender.send(message);
      }
    }
    long earlyMs = firstMs - System.currentTimeMillis();
    if (earlyMs < 0) {
      throw new IllegalStateException(
          "sending took " + -earlyMs + " ms longer than planned; use a lower --rate");
    }
    TimeUnit.MILLISECONDS.sleep(earlyMs);
    Duration cpu = target.cpu();
    long deadline = System.nanoTime() + setup.length().plus(ARRIVAL_TIMEOUT).toNanos();
    while (arrivals.received.get() < messages && System.nanoTime() < deadline) {
      TimeUnit.MILLISECONDS.sleep(20);
    }
    cpu = target.cpu().minus(cpu);
    setup.print("%,d of %,d arrived, %,d/s due; ", arrivals.received.get(), messages, rate);
    setup.print("early: %,d by up to %d ms", arrivals.early.get(), arrivals.earliestMs.get());
    if (!cpu.isZero()) {
      setup.print("; server CPU %.0f us/message", cpu.toNanos() / 1e3 / messages);
    }
    setup.out().println();
    print("the first " + WARM_UP_SECONDS + " s (warm-up)", arrivals.warmUp);
    print("the " + setup.length().toSeconds() + " s after that", arrivals.lateness);
  }

  private void print(String when, Histogram lateness) {
    setup.print(
        "  due in %-22s late by p50 %3d ms, p99 %3d ms, p99.9 %3d ms, at most %d ms%n",
        when,
        lateness.getValueAtPercentile(50),
        lateness.getValueAtPercentile(99),
        lateness.getValueAtPercentile(99.9),
        lateness.getMaxValue());
  }

  private static Message message(String topic) {
    return new Message(topic, "tag", new byte[BODY_BYTES]);
  }

  /** Statistics of the messages that the consumer received. */
  private static final class Arrivals {
    private final Histogram warmUp = new ConcurrentHistogram(3);
    private final Histogram lateness = new ConcurrentHistogram(3);
    private final AtomicLong received = new AtomicLong();
    private final AtomicLong early = new AtomicLong();
    private final AtomicLong earliestMs = new AtomicLong();
    private volatile long warmFromMs;

    private void record(MessageExt message) {
      String due = message.getUserProperty(DUE);
      if (due == null) {
        return;
      }
      long dueMs = Long.parseLong(due);
      long lateMs = System.currentTimeMillis() - dueMs;
      if (lateMs < 0) {
        early.incrementAndGet();
        earliestMs.accumulateAndGet(-lateMs, Math::max);
      }
      (dueMs < warmFromMs ? warmUp : lateness).recordValue(Math.max(0, lateMs));
      received.incrementAndGet();
    }
  }

  /**
   * Sends asynchronously with a bounded number of messages in flight. Closing waits for all
   * outstanding sends.
   */
  private static final class Sender implements AutoCloseable {
    private final DefaultMQProducer producer;
    private final Semaphore inFlight = new Semaphore(MAX_IN_FLIGHT);
    private final Queue<Throwable> failures = new ConcurrentLinkedQueue<>();

    private Sender(DefaultMQProducer producer) {
      this.producer = producer;
    }

    private void send(Message message) throws Exception {
      inFlight.acquire();
      check();
      producer.send(
          message,
          new SendCallback() {
            @Override
            public void onSuccess(SendResult result) {
              inFlight.release();
            }

            @Override
            public void onException(Throwable reason) {
              failures.add(reason);
              inFlight.release();
            }
          });
    }

    private void check() {
      Throwable reason = failures.peek();
      if (reason != null) {
        throw new IllegalStateException("a send failed", reason);
      }
    }

    @Override
    public void close() throws InterruptedException {
      inFlight.acquire(MAX_IN_FLIGHT);
      check();
    }
  }
}
