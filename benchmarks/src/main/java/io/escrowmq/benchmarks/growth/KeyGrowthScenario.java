package io.escrowmq.benchmarks.growth;

import java.util.List;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageClientIDSetter;

/**
 * Grows the number of messages with keys. Either all messages share one key or each has its own.
 */
final class KeyGrowthScenario extends GrowthScenario {

  private static final String TOPIC = "growth-keys";
  private static final int QUEUES = 8;
  private static final int WARM_UP = 30_000;

  private final boolean sameKey;
  private String firstId = "";
  private long firstSizeMs;

  /**
   * Creates the scenario.
   *
   * @param sameKey whether all messages have the same key
   */
  KeyGrowthScenario(GrowthServer server, boolean sameKey) {
    super(server, sameKey ? "messages with one key" : "messages with a key each", 1_000);
    this.sameKey = sameKey;
  }

  @Override
  void warmUp() throws Exception {
    server.createTopic(TOPIC, QUEUES);
    server.createTopic("growth-warm-up", QUEUES);
    server.send(0, WARM_UP, number -> message("growth-warm-up", number));
  }

  @Override
  void create(int from, int to) throws Exception {
    server.send(from, to, number -> message(TOPIC, number));
    if (firstSizeMs == 0) {
      firstSizeMs = System.currentTimeMillis();
    }
  }

  private Message message(String topic, int number) {
    Message message = new Message(topic, "tag", key(number), new byte[100]);
    if (number == 0) {
      MessageClientIDSetter.setUniqID(message);
      firstId = MessageClientIDSetter.getUniqID(message);
    }
    return message;
  }

  private String key(int number) {
    return sameKey ? "order" : "order-" + number;
  }

  @Override
  List<TimedQuery> queries() {
    String withKey = "/api/v1/messages?topic=" + TOPIC + "&key=";
    TimedQuery byId =
        TimedQuery.lookup(
            "one by its id (REST)",
            () -> server.get("/api/v1/messages?topic=" + TOPIC + "&id=" + firstId, firstId));
    TimedQuery newest =
        TimedQuery.lookup(
            "newest with a key (REST)",
            () -> server.get(withKey + key(7) + "&limit=1", "\"" + key(7) + "\""));
    if (!sameKey) {
      return List.of(byId, newest);
    }
    return List.of(
        TimedQuery.overAll(
            "all with the key, in pages (REST)",
            () -> server.getPages(withKey + key(0), 500, currentSize())),
        byId,
        newest,
        TimedQuery.lookup(
            "one with the key, by its time (REST)",
            () ->
                server.get(withKey + key(0) + "&limit=1&to=" + firstSizeMs, "\"" + key(0) + "\"")));
  }
}
