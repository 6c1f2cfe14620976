package io.escrowmq.benchmarks.growth;

import java.util.List;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageClientIDSetter;

/**
 * Grows the number of messages with keys. Either all messages share one key or each has its own.
 */
final class KeyGrowth extends Growing {

  private static final String TOPIC = "growth-keys";
  private static final int QUEUES = 8;
  private static final int WARM_UP = 30_000;

  private final boolean same;
  private String firstId = "";
  private long firstSizeMs;

  /**
   * Creates the scenario.
   * @param same whether all messages have the same key
   */
  KeyGrowth(GrowthServer server, boolean same) {
    super(server, same ? "messages with one key" : "messages with a key each", 1_000);
    this.same = same;
  }

  @Override
  void warmUp() throws Exception {
    server.createTopic(TOPIC, QUEUES);
    server.createTopic("growth-warm-up", QUEUES);
    server.send(0, WARM_UP, number -> message("growth-warm-up", number));
  }

  @Override
  void make(int from, int to) throws Exception {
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
    return same ? "order" : "order-" + number;
  }

  @Override
  List<Question> questions() {
    String withKey = "/api/v1/messages?topic=" + TOPIC + "&key=";
    Question byId =
        Question.aboutOne(
            "one by its id (REST)",
            () -> server.get("/api/v1/messages?topic=" + TOPIC + "&id=" + firstId, firstId));
    Question newest =
        Question.aboutOne(
            "newest with a key (REST)",
            () -> server.get(withKey + key(7) + "&limit=1", "\"" + key(7) + "\""));
    if (!same) {
      return List.of(byId, newest);
    }
    return List.of(
        Question.aboutAll(
            "all with the key, in pages (REST)",
            () -> server.getPages(withKey + key(0), 500, made())),
        byId,
        newest,
        Question.aboutOne(
            "one with the key, by its time (REST)",
            () ->
                server.get(withKey + key(0) + "&limit=1&to=" + firstSizeMs, "\"" + key(0) + "\"")));
  }
}
