package io.escrowmq.benchmarks.growth;

import static io.escrowmq.benchmarks.growth.GrowthServer.REQUEST_TIMEOUT_MS;
import static io.escrowmq.benchmarks.growth.GrowthServer.require;

import java.util.List;
import org.apache.rocketmq.remoting.protocol.route.QueueData;

/** Grows the number of topics. */
final class TopicGrowthScenario extends GrowthScenario {

  private static final int QUEUES = 8;
  private static final int WARM_UP = 500;

  TopicGrowthScenario(GrowthServer server) {
    super(server, "topics of " + QUEUES + " queues", 300);
  }

  @Override
  void warmUp() throws Exception {
    GrowthServer.inParallel(0, WARM_UP, number -> server.createTopic("warm-up-" + number, QUEUES));
    GrowthServer.inParallel(
        0,
        WARM_UP,
        number -> api.deleteTopicInBroker(broker, "warm-up-" + number, REQUEST_TIMEOUT_MS));
  }

  @Override
  void create(int from, int to) throws Exception {
    GrowthServer.inParallel(from, to, number -> server.createTopic("growth-" + number, QUEUES));
  }

  @Override
  List<TimedQuery> queries() {
    return List.of(
        TimedQuery.overAll(
            "list of all (REST)",
            () -> server.get("/api/v1/topics", "\"growth-" + (currentSize() - 1))),
        TimedQuery.overAll(
            "a page of 100 with messages and groups (REST)",
            () -> server.get("/api/v1/topics?limit=100", "\"consumerGroups\"")),
        TimedQuery.overAll(
            "names of all (client)",
            () -> {
              int found = api.getTopicListFromNameServer(REQUEST_TIMEOUT_MS).getTopicList().size();
              require(found >= currentSize(), found + " topics");
            }),
        TimedQuery.lookup(
            "one, with its queues (REST)",
            () -> server.get("/api/v1/topics/growth-7", "\"queue\":" + (QUEUES - 1))),
        TimedQuery.lookup(
            "route of one topic (client)",
            () -> {
              List<QueueData> brokers =
                  api.getTopicRouteInfoFromNameServer("growth-7", REQUEST_TIMEOUT_MS)
                      .getQueueDatas();
              require(brokers.size() == 1, brokers.size() + " brokers");
            }));
  }
}
