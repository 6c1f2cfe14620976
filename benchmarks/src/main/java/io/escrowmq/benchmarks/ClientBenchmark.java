package io.escrowmq.benchmarks;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.BenchmarkTarget;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.LoadResult;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.apache.rocketmq.client.consumer.DefaultMQPushConsumer;
import org.apache.rocketmq.common.message.Message;

/**
 * Measures the performance that an application on the same machine sees. It first compares the
 * light client with the official client, and then runs further measurements with the official
 * client.
 */
record ClientBenchmark(BenchmarkSetup setup) {

  private static final int BATCH = 32;

  void run() throws Exception {
    if (!setup.option("what", "").equals("official")) {
      new BenchmarkServers(setup)
          .measureWithoutRocketMq(target -> new BothClientsBenchmark(setup, target).run());
    }
    if (!setup.option("what", "").equals("both")) {
      official();
    }
  }

  private void official() throws Exception {
    List<Map<String, Double>> rates = new ArrayList<>();
    new BenchmarkServers(setup).measure(target -> rates.add(measureAll(target)));
    if (rates.size() > 1) {
      compare(rates.getFirst(), rates.getLast());
    }
  }

  private void compare(Map<String, Double> ours, Map<String, Double> theirs) {
    setup.print("%nEscrowMQ's rate as a multiple of RocketMQ's%n");
    theirs.forEach(
        (name, rate) -> setup.print("%-28s %.2f%n", name, ours.getOrDefault(name, 0.0) / rate));
  }

  /** Returns the messages per second of each measurement, in the order of execution. */
  private Map<String, Double> measureAll(BenchmarkTarget target) throws Exception {
    setup.print("%nofficial client 5.5.0 against %s%n", target.name());
    Map<String, Double> rates = new LinkedHashMap<>();
    String topic = "bench-" + System.nanoTime();
    try (OfficialProducers producers = new OfficialProducers(target)) {
      producers.create(topic);
      ClientLoad.Operation send = () -> producers.send(topic);
      report("warm-up, 16 threads", 16, send, target);
      for (int threads : new int[] {1, 16, 64}) {
        String name = "sync send, " + threads + (threads == 1 ? " thread" : " threads");
        rates.put(name, report(name, threads, send, target).perSecond());
      }
      measureTransactions(producers, topic + "-tx", rates);
      List<Message> batch =
          Stream.generate(() -> OfficialProducers.message(topic)).limit(BATCH).toList();
      ClientLoad.Operation batches =
          () -> OfficialProducers.acknowledged(producers.plain().send(batch)) * BATCH;
      String name = "batches of 32, 4 threads";
      rates.put(name, report(name, 4, batches, target).perSecond());
    }
    rates.put("drain of the backlog", drain(target, topic));
    return rates;
  }

  /**
   * Reports the transactional send rate, and the rate counting only the messages that consumers can
   * see when the measurement ends. The rates can differ, because under load the RocketMQ broker
   * drops transaction decisions that have been queued for three seconds, and checks back later.
   */
  private void measureTransactions(
      OfficialProducers producers, String topic, Map<String, Double> rates) throws Exception {
    BenchmarkTarget target = producers.target();
    report("warm-up, transactional", 16, () -> producers.sendInTransaction(topic), target);
    for (int threads : new int[] {16, 64}) {
      String name = "transactional, " + threads + " threads";
      // Use a separate topic so that late decisions from the previous measurement are not counted.
      String own = topic + threads;
      long before = producers.create(own);
      LoadResult sent = report(name, threads, () -> producers.sendInTransaction(own), target);
      LoadResult readable = sent.withOperations(producers.visible(own) - before);
      String part = "  readable, " + threads + " threads";
      setup.print("%-28s %,10.0f/s%n", part, readable.perSecond());
      rates.put(name, sent.perSecond());
      rates.put(part, readable.perSecond());
    }
  }

  private LoadResult report(
      String name, int threads, ClientLoad.Operation operation, BenchmarkTarget target)
      throws Exception {
    Duration before = target.cpu();
    LoadResult result = new ClientLoad(setup.length()).measure(threads, operation);
    setup.print("%-28s %s%n", name, result.formatWithCpu(target.cpu().minus(before)));
    return result;
  }

  private double drain(BenchmarkTarget target, String topic) throws Exception {
    AtomicLong received = new AtomicLong();
    AtomicLong first = new AtomicLong();
    AtomicLong last = new AtomicLong();
    DefaultMQPushConsumer consumer =
        target.consumer(
            topic,
            messages -> {
              first.compareAndSet(0, System.nanoTime());
              received.addAndGet(messages.size());
              last.set(System.nanoTime());
            });
    long before = -1;
    while (received.get() == 0 || received.get() != before) {
      before = received.get();
      TimeUnit.SECONDS.sleep(2);
    }
    consumer.shutdown();
    double seconds = (last.get() - first.get()) / 1e9;
    setup.print(
        "%-28s %,10.0f/s   (%,d messages in %.1f s, one push consumer)%n",
        "drain of the backlog", received.get() / seconds, received.get(), seconds);
    return received.get() / seconds;
  }
}
