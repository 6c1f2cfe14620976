package io.escrowmq.benchmarks.growth;

import io.escrowmq.benchmarks.harness.LightLoad;
import io.escrowmq.light.Outgoing;
import java.time.Duration;
import java.time.Instant;
import java.util.List;

/** Grows the number of delayed messages that are due in a month. */
final class DelayGrowthScenario extends GrowthScenario {
  private static final int WARM_UP = 20_000;

  private final Instant nextMonth = Instant.now().plus(Duration.ofDays(30));
  private final String topic;

  DelayGrowthScenario(GrowthServer server) throws Exception {
    super(server, "delayed messages", 10_000);
    topic = server.newTopic();
  }

  @Override
  void warmUp() throws Exception {
    LightLoad.send(server.client(), 0, WARM_UP, _ -> message(Instant.now().plusSeconds(1)));
    server.awaitVisible(topic, WARM_UP);
  }

  @Override
  void create(int from, int to) {
    LightLoad.send(server.client(), from, to, number -> message(nextMonth.plusSeconds(number)));
  }

  private Outgoing message(Instant due) {
    return Outgoing.to(topic, new byte[100]).deliverAt(due);
  }

  @Override
  boolean measuresRestart() {
    return true;
  }

  @Override
  List<TimedQuery> queries() {
    return withUnrelatedQueries(
        TimedQuery.lookup(
            "first of the list (REST)", () -> server.get("/api/v1/delayed?limit=1", topic)),
        TimedQuery.lookup(
            "their topic (REST)", () -> server.get("/api/v1/topics/" + topic, topic)));
  }
}
