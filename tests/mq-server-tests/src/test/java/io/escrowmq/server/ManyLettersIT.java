package io.escrowmq.server;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.sun.management.OperatingSystemMXBean;
import io.escrowmq.spi.protocol.BrokerServices;
import io.escrowmq.spi.protocol.GroupConfig;
import io.escrowmq.spi.protocol.SendReceipt;
import io.escrowmq.spi.protocol.SendRequest;
import io.escrowmq.spi.protocol.SendRequestBuilder;
import io.escrowmq.spi.protocol.TopicConfig;
import io.escrowmq.spi.protocol.letters.DeathReason;
import io.escrowmq.spi.storage.MessageProperties;
import io.escrowmq.spi.storage.QueueId;
import java.lang.management.ManagementFactory;
import java.net.http.HttpResponse;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Every listing responds quickly, regardless of the number of topics, groups and dead letters. */
@Tag("campaign")
final class ManyLettersIT {

  private static final int LETTERS = 1_000_000;
  private static final int TOPICS = 10_000;
  private static final int GROUPS = 2_000;
  private static final int IN_FLIGHT = 2_000;
  private static final int REQUESTS = 60;
  private static final int WARM_UP = 100;
  private static final double MAX_MS = 300;

  /**
   * Measures the CPU time of the whole JVM, including the client. The figure is reliable only on an
   * idle machine.
   */
  private static final OperatingSystemMXBean PROCESS =
      ManagementFactory.getPlatformMXBean(OperatingSystemMXBean.class);

  @Test
  void manyTopicsAndAMillionDeadLettersAreNoReasonToWait(@TempDir Path directory) throws Exception {
    try (RunningServer server =
        RunningServer.start(directory, "--escrowmq.storage.type=commitlog")) {
      fill(server.node().broker());
      String letters = "/api/v1/dead-letters/crowd";
      assertThat(server.json(letters).path("total").asLong()).isEqualTo(LETTERS);
      int middle = LETTERS / 2;
      String diedAt =
          server.json("/api/v1/messages/%25DLQ%25crowd/0/" + middle).path("storedAt").asString();
      Map<String, Double> slowest = new TreeMap<>();
      for (String path :
          List.of(
              "/api/v1/overview",
              "/api/v1/topics?limit=50",
              "/api/v1/topics?limit=50&search=topic-99",
              "/api/v1/groups?limit=50&sort=lag",
              "/api/v1/dead-letters",
              letters,
              letters + "?limit=500",
              letters + "?to=" + diedAt,
              letters + "?topic=payments&limit=500",
              letters + "?search=order-17&limit=50",
              letters + "?search=nobody-has-this",
              letters + "/reasons",
              "/api/v1/messages?topic=%25DLQ%25crowd&limit=500",
              "/api/v1/messages/%25DLQ%25crowd/0/" + middle + "/life")) {
        slowest.put(path, percentile95(server, path));
      }
      assertThat(slowest).allSatisfy((path, ms) -> assertThat(ms).as(path).isLessThan(MAX_MS));
    }
  }

  private static double percentile95(RunningServer server, String path) throws Exception {
    double[] tookMs = new double[REQUESTS];
    long cpuNanos = 0;
    for (int i = -WARM_UP; i < REQUESTS; i++) {
      if (i == 0) {
        cpuNanos = PROCESS.getProcessCpuTime();
      }
      long begin = System.nanoTime();
      HttpResponse<String> answer = server.get(path);
      if (i >= 0) {
        tookMs[i] = (System.nanoTime() - begin) / 1e6;
      }
      assertThat(answer.statusCode()).as(path).isEqualTo(200);
    }
    double cpuMs = (PROCESS.getProcessCpuTime() - cpuNanos) / 1e6 / REQUESTS;
    Arrays.sort(tookMs);
    double slow = tookMs[REQUESTS * 95 / 100];
    System.out.println(
        String.format(Locale.ROOT, "p95 %6.1f ms, processor %5.1f ms  GET %s", slow, cpuMs, path));
    return slow;
  }

  private static void fill(BrokerServices broker) {
    for (int i = 0; i < TOPICS; i++) {
      broker.topics().createOrUpdate(TopicConfig.of("topic-" + i, 4));
    }
    for (int i = 0; i < GROUPS; i++) {
      String topic = "topic-" + i;
      broker.operations().groups().createOrUpdate(GroupConfig.of("group-" + i, 16));
      broker.sending().send(letter(i, topic)).toCompletableFuture().join();
      broker
          .operations()
          .groups()
          .progress()
          .move("group-" + i, Map.of(new QueueId(topic, 0), i % 2L, new QueueId(topic, 1), 0L));
    }
    broker.operations().groups().createOrUpdate(GroupConfig.of("crowd", 16));
    Deque<CompletableFuture<SendReceipt>> sending = new ArrayDeque<>();
    for (int i = 0; i < LETTERS; i++) {
      if (sending.size() == IN_FLIGHT) {
        sending.removeFirst().join();
      }
      sending.addLast(broker.sending().send(letter(i, "%DLQ%crowd")).toCompletableFuture());
    }
    sending.forEach(CompletableFuture::join);
  }

  private static SendRequest letter(int number, String target) {
    String topic = number % 10 == 0 ? "payments" : "orders";
    String text =
        MessageProperties.format(
            Map.of(
                MessageProperties.KEYS,
                "order-" + number,
                MessageProperties.UNIQUE_KEY,
                "unique-" + number,
                MessageProperties.RETRY_TOPIC,
                topic,
                MessageProperties.DEAD_LETTER_ORIGIN_TOPIC,
                topic));
    String body =
        "{\"order\":" + number + ",\"amount\":10.50,\"note\":\"" + "x".repeat(200) + "\"}";
    return new SendRequestBuilder(target)
        .sender("producers", "client-1", SampleSend.CLIENT, 1)
        .queue(0)
        .contents(DeathReason.ATTEMPTS_USED_UP.in(text), ByteBuffer.wrap(body.getBytes(UTF_8)))
        .reconsumed(16, OptionalInt.empty())
        .build();
  }
}
