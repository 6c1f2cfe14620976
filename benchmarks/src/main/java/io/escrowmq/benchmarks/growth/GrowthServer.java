package io.escrowmq.benchmarks.growth;

import io.escrowmq.benchmarks.harness.BenchmarkSetup;
import io.escrowmq.benchmarks.harness.ClientLoad;
import io.escrowmq.benchmarks.harness.OfficialProducers;
import io.escrowmq.benchmarks.harness.ProcessMemory;
import io.escrowmq.benchmarks.harness.ServerFlags;
import io.escrowmq.benchmarks.harness.StorageLoad;
import io.escrowmq.benchmarks.harness.ThrowingConsumer;
import io.escrowmq.light.EscrowClient;
import io.escrowmq.server.process.ServerProcess;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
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

/**
 * A fresh server, with access to its resource usage and an official client connected to it.
 * Thread-safe.
 */
final class GrowthServer implements AutoCloseable {

  static final long REQUEST_TIMEOUT_MS = 60_000;

  private static final int THREADS = 16;
  private static final int BATCH = 64;
  private static final String UNRELATED_TOPIC = "growth-unrelated";
  private static final Duration POLL_INTERVAL = Duration.ofMillis(20);
  private static final Pattern NEXT = Pattern.compile("\"nextCursor\":\"([^\"]+)\"");

  private final Path home;
  private final ServerProcess process;
  private final DefaultMQProducer producer;
  private final EscrowClient client;

  GrowthServer(Path home, List<String> settings) throws Exception {
    this.home = home;
    this.process = BenchmarkSetup.server(home.resolve("data"), ServerFlags.broker(), settings);
    this.producer =
        OfficialProducers.started(new DefaultMQProducer("growth-producer"), process.nameServer());
    producer.setSendMsgTimeout((int) REQUEST_TIMEOUT_MS);
    this.client =
        EscrowClient.at(process.nameServer())
            .timeout(Duration.ofMillis(REQUEST_TIMEOUT_MS))
            .start();
  }

  EscrowClient client() {
    return client;
  }

  /** Kills and restarts the server, and returns when the server has acknowledged a send. */
  void restart() throws Exception {
    process.kill();
    process.restart();
    sendUnrelated();
  }

  /** Sends one message to a topic that no scenario grows. */
  void sendUnrelated() throws Exception {
    OfficialProducers.acknowledged(producer.send(new Message(UNRELATED_TOPIC, new byte[100])));
  }

  /** Creates a topic of four queues, and returns its name. */
  String newTopic() throws Exception {
    String topic = "growth-" + System.nanoTime();
    createTopic(topic, 4);
    return topic;
  }

  long visible(String topic) throws Exception {
    return OfficialProducers.sumOfEndOffsets(producer, topic);
  }

  void awaitVisible(String topic, long messages) throws Exception {
    awaitCount("visible messages", messages, () -> visible(topic));
  }

  /** Waits for a count. Throws if the count stops growing, or exceeds the expected value. */
  static void awaitCount(String name, long expected, Callable<Long> count) throws Exception {
    long reached = count.call();
    long progressMs = System.currentTimeMillis();
    while (reached < expected && System.currentTimeMillis() - progressMs < REQUEST_TIMEOUT_MS) {
      Thread.sleep(POLL_INTERVAL);
      long previous = reached;
      reached = count.call();
      if (reached > previous) {
        progressMs = System.currentTimeMillis();
      }
    }
    require(reached == expected, reached + " " + name + " instead of " + expected);
  }

  /**
   * Repeats a bulk change of the REST API with each cursor, and returns the sum of the counts.
   *
   * @param members the members of the request's JSON object
   */
  long postPages(String path, String members) {
    long count = 0;
    String cursor = "";
    do {
      String response = process.request("POST", path, "{" + members + cursor + "}");
      require(response.contains("\"applied\":true"), response);
      count += numberIn(response, "count");
      Matcher next = NEXT.matcher(response);
      cursor = next.find() ? ",\"cursor\":\"" + next.group(1) + "\"" : "";
    } while (!cursor.isEmpty());
    return count;
  }

  /** Returns a number of a JSON response, or -1 if the response lacks the member. */
  static long numberIn(String json, String member) {
    Matcher found = Pattern.compile("\"" + member + "\":([0-9]+)").matcher(json);
    return found.find() ? Long.parseLong(found.group(1)) : -1;
  }

  String nameServer() {
    return process.nameServer();
  }

  /** Returns the broker address to use in requests. */
  String broker() {
    return process.remoting();
  }

  DefaultMQProducer producer() {
    return producer;
  }

  /** Returns the request API of the official client and its tools. */
  MQClientAPIImpl api() {
    return OfficialProducers.clientOf(producer).getMQClientAPIImpl();
  }

  /** Returns the seconds of CPU time used since the server started. */
  double cpuSeconds() {
    return process.cpuTime().toNanos() / 1e9;
  }

  /** Returns the heap bytes in use after a full garbage collection. */
  double liveHeapBytes() throws IOException, InterruptedException {
    return ProcessMemory.liveHeapBytes(process.pid());
  }

  /** Returns the body of a REST API response, which must contain the expected text. */
  String get(String path, String expected) {
    String body = process.get(path);
    if (!body.contains(expected)) {
      throw new IllegalStateException(
          "no %s in the response to %s: %s"
              .formatted(expected, path, body.substring(0, Math.min(500, body.length()))));
    }
    return body;
  }

  /**
   * Reads all pages of a REST list, with {@code limit} entries per page. Throws if there are too
   * few pages for the expected number of {@code entries}.
   */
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

  /**
   * Throws unless {@code correct} is true. Responses are checked because a wrong response may be
   * misleadingly fast.
   */
  static void require(boolean correct, String found) {
    if (!correct) {
      throw new IllegalStateException("the server returned a wrong response: " + found);
    }
  }

  void createTopic(String name, int queues) throws Exception {
    api()
        .createTopic(broker(), "TBW102", new TopicConfig(name, queues, queues), REQUEST_TIMEOUT_MS);
  }

  /** Creates a consumer group that has committed offset 0 in every queue of a topic. */
  void createGroup(String group, String topic, int queues) throws Exception {
    SubscriptionGroupConfig config = new SubscriptionGroupConfig();
    config.setGroupName(group);
    api().createSubscriptionGroup(broker(), config, REQUEST_TIMEOUT_MS);
    for (int queue = 0; queue < queues; queue++) {
      UpdateConsumerOffsetRequestHeader offset = new UpdateConsumerOffsetRequestHeader();
      offset.setConsumerGroup(group);
      offset.setTopic(topic);
      offset.setQueueId(queue);
      offset.setCommitOffset(0L);
      api().updateConsumerOffset(broker(), offset, REQUEST_TIMEOUT_MS);
    }
  }

  /** Sends the messages numbered {@code from} (inclusive) to {@code to} (exclusive) in batches. */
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

  /**
   * Runs the task for each number in the range {@code from} (inclusive) to {@code to} (exclusive),
   * on several threads.
   */
  static void inParallel(int from, int to, ThrowingConsumer<Integer> task) throws Exception {
    AtomicInteger next = new AtomicInteger(from);
    ClientLoad.inThreads(
        Math.min(THREADS, to - from),
        (_, shouldContinue) -> {
          int number = next.getAndIncrement();
          while (number < to && shouldContinue.getAsBoolean()) {
            task.accept(number);
            number = next.getAndIncrement();
          }
        });
  }

  @Override
  public void close() throws IOException {
    client.close();
    producer.shutdown();
    process.close();
    Path _ = StorageLoad.deleteDirectory(home);
  }
}
