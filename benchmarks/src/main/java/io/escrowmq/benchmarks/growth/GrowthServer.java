package io.escrowmq.benchmarks.growth;

import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.benchmarks.harness.ProcessMemory;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.Setup;
import io.escrowmq.benchmarks.harness.Stores;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntFunction;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.remoting.protocol.header.UpdateConsumerOffsetRequestHeader;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;

/** A fresh server, what it uses, and the official client's way to it. Thread-safe. */
final class GrowthServer implements AutoCloseable {

  static final long PATIENCE_MS = 60_000;

  private static final int THREADS = 16;
  private static final int BATCH = 64;
  private static final Pattern NEXT = Pattern.compile("\"nextCursor\":\"([^\"]+)\"");

  private final Path home;
  private final ServerProcess process;
  private final DefaultMQProducer producer;

  GrowthServer(Path home, List<String> settings) throws Exception {
    this.home = home;
    this.process = Setup.server(home.resolve("data"), ServerFlags.broker(), settings);
    this.producer =
        OfficialProducers.started(new DefaultMQProducer("growth-producer"), process.nameServer());
    producer.setSendMsgTimeout((int) PATIENCE_MS);
  }

  String nameServer() {
    return process.nameServer();
  }

  /** Address of the broker, as requests to it want it. */
  String broker() {
    return process.remoting();
  }

  DefaultMQProducer producer() {
    return producer;
  }

  /** The requests of the official client and its tools. */
  @SuppressWarnings("deprecation") // In favour of mqadmin's library, which this module lacks.
  MQClientAPIImpl api() {
    return producer.getDefaultMQProducerImpl().getMqClientFactory().getMQClientAPIImpl();
  }

  /** Seconds of processor time since the start. */
  double cpuSeconds() {
    return process.cpuTime().toNanos() / 1e9;
  }

  /** Bytes on the heap that are in use, after a full collection. */
  double liveHeapBytes() throws IOException, InterruptedException {
    return ProcessMemory.liveHeapBytes(process.pid());
  }

  /** Body of a page of the REST API, which must have this text in it. */
  String get(String path, String expected) {
    String body = process.get(path);
    if (!body.contains(expected)) {
      throw new IllegalStateException(
          "no %s in the answer to %s: %s"
              .formatted(expected, path, body.substring(0, Math.min(500, body.length()))));
    }
    return body;
  }

  /** Reads a list that comes in pages of so many entries, to its end. */
  void getPages(String list, int limit, int entries) {
    int pages = 1;
    Matcher next = NEXT.matcher(get(list + "&limit=" + limit, "\"complete\""));
    while (next.find()) {
      pages++;
      String page = list + "&limit=" + limit + "&cursor=" + next.group(1);
      next = NEXT.matcher(get(page, "\"complete\""));
    }
    require(pages >= entries / limit, pages + " pages");
  }

  /** Throws unless an answer is right: a wrong one may be quick. */
  static void require(boolean right, String found) {
    if (!right) {
      throw new IllegalStateException("the server's answer is wrong: " + found);
    }
  }

  void createTopic(String name, int queues) throws Exception {
    api().createTopic(broker(), "TBW102", new TopicConfig(name, queues, queues), PATIENCE_MS);
  }

  /** Creates a consumer group that has committed offset 0 in every queue of a topic. */
  void createGroup(String group, String topic, int queues) throws Exception {
    SubscriptionGroupConfig config = new SubscriptionGroupConfig();
    config.setGroupName(group);
    api().createSubscriptionGroup(broker(), config, PATIENCE_MS);
    for (int queue = 0; queue < queues; queue++) {
      UpdateConsumerOffsetRequestHeader offset = new UpdateConsumerOffsetRequestHeader();
      offset.setConsumerGroup(group);
      offset.setTopic(topic);
      offset.setQueueId(queue);
      offset.setCommitOffset(0L);
      api().updateConsumerOffset(broker(), offset, PATIENCE_MS);
    }
  }

  /** Sends the messages of all numbers from one (inclusive) to another (exclusive), in batches. */
  void send(int from, int to, IntFunction<Message> messages) throws Exception {
    inParallel(
        0,
        Math.ceilDiv(to - from, BATCH),
        batch -> {
          int first = from + batch * BATCH;
          IntStream numbers = IntStream.range(first, Math.min(to, first + BATCH));
          OfficialProducers.acknowledged(producer.send(numbers.mapToObj(messages).toList()));
        });
  }

  /** Does something with a number. */
  @FunctionalInterface
  interface Job {
    void perform(int number) throws Exception;
  }

  /** Does the job with all numbers from one (inclusive) to another (exclusive), some at a time. */
  static void inParallel(int from, int to, Job job) throws Exception {
    AtomicInteger next = new AtomicInteger(from);
    ClientLoad.inThreads(
        Math.min(THREADS, to - from),
        (_, goesOn) -> {
          int number = next.getAndIncrement();
          while (number < to && goesOn.getAsBoolean()) {
            job.perform(number);
            number = next.getAndIncrement();
          }
        });
  }

  @Override
  public void close() throws IOException {
    producer.shutdown();
    process.close();
    Path _ = Stores.fresh(home);
  }
}
