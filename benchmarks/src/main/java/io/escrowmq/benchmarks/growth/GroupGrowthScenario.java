package io.escrowmq.benchmarks.growth;

import static io.escrowmq.benchmarks.growth.GrowthServer.REQUEST_TIMEOUT_MS;
import static io.escrowmq.benchmarks.growth.GrowthServer.require;

import java.util.List;
import java.util.Set;
import org.apache.rocketmq.remoting.protocol.header.QueryConsumerOffsetRequestHeader;

/** Grows the number of consumer groups that have committed offsets in one topic. */
final class GroupGrowthScenario extends GrowthScenario {

  private static final String TOPIC = "growth-read-by-all";
  private static final int QUEUES = 2;
  private static final int WARM_UP = 20;
  private static final int WARM_UP_ROUNDS = 50;

  GroupGrowthScenario(GrowthServer server) {
    super(server, "consumer groups with offsets in " + QUEUES + " queues", 100);
  }

  @Override
  void warmUp() throws Exception {
    server.createTopic(TOPIC, QUEUES);
    for (int round = 0; round < WARM_UP_ROUNDS; round++) {
      GrowthServer.inParallel(0, WARM_UP, number -> createGroup("growth-warm-up-" + number));
    }
  }

  @Override
  void create(int from, int to) throws Exception {
    GrowthServer.inParallel(from, to, number -> createGroup("growth-" + number));
  }

  private void createGroup(String group) throws Exception {
    server.createGroup(group, TOPIC, QUEUES);
  }

  @Override
  List<TimedQuery> queries() {
    return List.of(
        TimedQuery.overAll(
            "list all with their lag (REST)",
            () -> server.get("/api/v1/groups", "\"growth-" + (currentSize() - 1))),
        TimedQuery.overAll(
            "top 100 by lag (REST)",
            () -> server.get("/api/v1/groups?limit=100&sort=lag", "\"cause\"")),
        TimedQuery.overAll(
            "groups of the topic (client)",
            () -> {
              Set<String> groups =
                  api.queryTopicConsumeByWho(broker, TOPIC, REQUEST_TIMEOUT_MS).getGroupList();
              require(groups.size() >= currentSize(), groups.size() + " groups");
            }),
        TimedQuery.lookup(
            "one with its offsets (REST)",
            () -> server.get("/api/v1/groups/growth-7", "\"queue\":" + (QUEUES - 1))),
        TimedQuery.lookup("one committed offset (client)", this::queryOffset));
  }

  private void queryOffset() throws Exception {
    QueryConsumerOffsetRequestHeader request = new QueryConsumerOffsetRequestHeader();
    request.setConsumerGroup("growth-7");
    request.setTopic(TOPIC);
    request.setQueueId(1);
    long offset = api.queryConsumerOffset(broker, request, REQUEST_TIMEOUT_MS);
    require(offset == 0, "offset " + offset);
  }
}
