package io.escrowmq.clienttests.console;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.escrowmq.server.process.ServerProcess;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.apache.rocketmq.client.impl.MQClientAPIImpl;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.TopicConfig;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;
import org.apache.rocketmq.remoting.protocol.header.UpdateConsumerOffsetRequestHeader;
import org.apache.rocketmq.remoting.protocol.subscription.SubscriptionGroupConfig;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Measures each page in a browser, with 10,000 topics and 1,000 lagging groups. Needs an idle
 * machine.
 */
@Tag("campaign")
final class ConsoleScaleIT {

  private static final int GROUPS = 1_000;
  private static final int TOPICS_PER_GROUP = 10;
  private static final int QUEUES = 4;
  private static final int TIMEOUT_MS = 60_000;
  private static final int LOADS = 3;
  private static final long MAX_LOAD_MS = 1_000;

  @Test
  void everyPageIsUsableWithinASecond() throws Exception {
    try (Browser browser = Browser.start();
        ServerProcess server =
            ServerProcess.start(
                ServerProcess.jar(),
                ServerProcess.newFolder("scale"),
                List.of("-Xmx1g"),
                List.of("--escrowmq.storage.durability=written"))) {
      populate(server);
      await("a sample")
          .atMost(Duration.ofMinutes(2))
          .until(() -> server.get("/api/v1/history").contains("\"lag\""));
      browser.at(server.http() + "/console/");

      Map<String, Long> medians = new LinkedHashMap<>();
      pages()
          .forEach((page, selector) -> {
            Duration before = server.cpuTime();
            long[] loadsMs =
                LongStream.generate(() -> browser.loadMs(page, selector))
                    .limit(LOADS)
                    .sorted()
                    .toArray();
            medians.put(page, loadsMs[LOADS / 2]);
            System.out.printf(
                Locale.ROOT,
                "median %5d ms, slowest %5d ms, server CPU %5d ms: %s%n",
                loadsMs[LOADS / 2],
                loadsMs[LOADS - 1],
                server.cpuTime().minus(before).toMillis() / LOADS,
                page);
          });
      assertThat(medians).allSatisfy((page, ms) -> assertThat(ms).as(page).isLessThan(MAX_LOAD_MS));
    }
  }

  /** Returns the pages, each with an element that appears when the page is usable. */
  private static Map<String, String> pages() {
    Map<String, String> pages = new LinkedHashMap<>();
    Stream.of(
            "transactions",
            "outboxes",
            "sagas",
            "streams",
            "sql",
            "dead-letters",
            "delayed",
            "devices",
            "links",
            "archive",
            "recovery",
            "cluster",
            "access",
            "configuration",
            "quotas")
        .forEach(page -> pages.put(page, "main h1"));
    Stream.of(
            "topics", "topics?sort=size&order=desc", "groups", "messages?topic=topic-7-7", "audit")
        .forEach(page -> pages.put(page, "main tbody tr"));
    Stream.of("topics/topic-7-7", "groups/group-7").forEach(page -> pages.put(page, "main canvas"));
    Stream.of("overview", "overview?range=7d")
        .forEach(page -> pages.put(page, "main:has(.findings li) canvas"));
    return pages;
  }

  @SuppressWarnings("deprecation") // The replacement is mqadmin's library, which this module lacks.
  private static void populate(ServerProcess server) throws Exception {
    DefaultMQProducer producer = new DefaultMQProducer("scale");
    producer.setNamesrvAddr(server.nameServer());
    producer.start();
    try (ExecutorService threads = Executors.newFixedThreadPool(16)) {
      MQClientAPIImpl api =
          producer.getDefaultMQProducerImpl().getMqClientFactory().getMQClientAPIImpl();
      List<Callable<Void>> groups =
          IntStream.range(0, GROUPS)
              .<Callable<Void>>mapToObj(number ->
                  () -> {
                    createGroup(producer, api, server.remoting(), number);
                    return null;
                  })
              .toList();
      for (Future<Void> group : threads.invokeAll(groups)) {
        group.get();
      }
    } finally {
      producer.shutdown();
    }
  }

  private static void createGroup(
      DefaultMQProducer producer, MQClientAPIImpl api, String broker, int number) throws Exception {
    SubscriptionGroupConfig group = new SubscriptionGroupConfig();
    group.setGroupName("group-" + number);
    api.createSubscriptionGroup(broker, group, TIMEOUT_MS);
    for (int i = 0; i < TOPICS_PER_GROUP; i++) {
      String topic = "topic-" + number + "-" + i;
      api.createTopic(broker, "TBW102", new TopicConfig(topic, QUEUES, QUEUES), TIMEOUT_MS);
      for (int queue = 0; queue < QUEUES; queue++) {
        UpdateConsumerOffsetRequestHeader offset = new UpdateConsumerOffsetRequestHeader();
        offset.setConsumerGroup(group.getGroupName());
        offset.setTopic(topic);
        offset.setQueueId(queue);
        offset.setCommitOffset(0L);
        api.updateConsumerOffset(broker, offset, TIMEOUT_MS);
      }
      producer.send(
          new Message(topic, new byte[] {'x'}), new MessageQueue(topic, "escrowmq", 0), TIMEOUT_MS);
    }
  }
}
