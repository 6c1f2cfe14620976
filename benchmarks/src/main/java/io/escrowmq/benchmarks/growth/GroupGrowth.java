package io.escrowmq.benchmarks.growth;

import static io.escrowmq.benchmarks.growth.GrowthServer.PATIENCE_MS;
import static io.escrowmq.benchmarks.growth.GrowthServer.require;

import java.util.List;
import java.util.Set;
import org.apache.rocketmq.remoting.protocol.header.QueryConsumerOffsetRequestHeader;

/**
 * Grows the number of consumer groups that have committed offsets in one topic.
 */
final class GroupGrowth extends Growing {

  private static final String TOPIC = "growth-read-by-all";
  private static final int QUEUES = 2;
  private static final int WARM_UP = 20;
  private static final int WARM_UP_ROUNDS = 50;

  GroupGrowth(GrowthServer server) {
    super(server, "consumer groups with offsets in " + QUEUES + " queues", 100);
  }

  @Override
  void warmUp() throws Exception {
    server.createTopic(TOPIC, QUEUES);
    for (int round = 0; round < WARM_UP_ROUNDS; round++) {
      GrowthServer.inParallel(0, WARM_UP, number -> make("growth-warm-up-" + number));
    }
  }

  @Override
  void make(int from, int to) throws Exception {
    GrowthServer.inParallel(from, to, number -> make("growth-" + number));
  }

  private void make(String group) throws Exception {
    server.createGroup(group, TOPIC, QUEUES);
  }

  @Override
  List<Question> questions() {
    return List.of(
        Question.aboutAll(
            "list of all with what is unread (REST)",
            () -> server.get("/api/v1/groups", "\"growth-" + (made() - 1))),
        Question.aboutAll(
            "the 100 furthest behind (REST)",
            () -> server.get("/api/v1/groups?limit=100&sort=lag", "\"cause\"")),
        Question.aboutAll(
            "who reads the topic (client)",
            () -> {
              Set<String> groups =
                  api.queryTopicConsumeByWho(broker, TOPIC, PATIENCE_MS).getGroupList();
              require(groups.size() >= made(), groups.size() + " groups");
            }),
        Question.aboutOne(
            "one with its offsets (REST)",
            () -> server.get("/api/v1/groups/growth-7", "\"queue\":" + (QUEUES - 1))),
        Question.aboutOne("offset of one in a queue (client)", this::askOffset));
  }

  private void askOffset() throws Exception {
    QueryConsumerOffsetRequestHeader question = new QueryConsumerOffsetRequestHeader();
    question.setConsumerGroup("growth-7");
    question.setTopic(TOPIC);
    question.setQueueId(1);
    long offset = api.queryConsumerOffset(broker, question, PATIENCE_MS);
    require(offset == 0, "offset " + offset);
  }
}
