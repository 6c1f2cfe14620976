package io.escrowmq.benchmarks.growth;

import static io.escrowmq.benchmarks.growth.GrowthServer.REQUEST_TIMEOUT_MS;
import static io.escrowmq.benchmarks.growth.GrowthServer.require;

import io.escrowmq.benchmarks.harness.OfficialProducers;
import java.util.List;
import org.apache.rocketmq.client.producer.DefaultMQProducer;
import org.apache.rocketmq.common.message.Message;
import org.apache.rocketmq.common.message.MessageQueue;

/** Grows the number of queues of one topic, each with one message. */
final class QueueGrowthScenario extends GrowthScenario {

  private static final String TOPIC = "growth-queues";
  private static final int WARM_UP_ROUNDS = 50;

  QueueGrowthScenario(GrowthServer server) {
    super(server, "queues of one topic, with a message each", 40);
  }

  @Override
  void warmUp() throws Exception {
    for (int round = 0; round < WARM_UP_ROUNDS; round++) {
      fill("growth-warm-up", 0, firstSize());
    }
  }

  @Override
  void create(int from, int to) throws Exception {
    fill(TOPIC, from, to);
  }

  private void fill(String topic, int from, int to) throws Exception {
    server.createTopic(topic, to);
    DefaultMQProducer producer = server.producer();
    String name = producer.fetchPublishMessageQueues(topic).getFirst().getBrokerName();
    GrowthServer.inParallel(
        from,
        to,
        number -> {
          MessageQueue queue = new MessageQueue(topic, name, number);
          OfficialProducers.acknowledged(producer.send(new Message(topic, new byte[100]), queue));
        });
  }

  @Override
  List<TimedQuery> queries() {
    return List.of(
        TimedQuery.overAll(
            "all with their offsets (REST)",
            () -> server.get("/api/v1/topics/" + TOPIC, "\"queue\":" + (currentSize() - 1))),
        TimedQuery.overAll(
            "all with their offsets (client)",
            () -> {
              int found =
                  api.getTopicStatsInfo(broker, TOPIC, REQUEST_TIMEOUT_MS).getOffsetTable().size();
              require(found == currentSize(), found + " queues");
            }),
        TimedQuery.lookup(
            "max offset of one queue (client)",
            () -> {
              long end =
                  api.getMaxOffset(broker, new MessageQueue(TOPIC, "", 7), REQUEST_TIMEOUT_MS);
              require(end == 1, "end " + end);
            }));
  }
}
