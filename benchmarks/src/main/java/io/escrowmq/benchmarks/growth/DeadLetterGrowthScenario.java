package io.escrowmq.benchmarks.growth;

import static io.escrowmq.benchmarks.growth.GrowthServer.require;

import io.escrowmq.benchmarks.harness.LightLoad;
import io.escrowmq.light.Listening;
import io.escrowmq.light.Outgoing;
import io.escrowmq.light.Subscription;
import io.escrowmq.light.Verdict;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/** Grows the dead letters of one group, and then resends and purges them. */
final class DeadLetterGrowthScenario extends GrowthScenario {
  private static final int WARM_UP = 5_000;
  private static final int BATCH = 100;

  /** The name of both the topic and the group. */
  private String name = "";

  DeadLetterGrowthScenario(GrowthServer server) {
    super(server, "dead letters", 1_000);
  }

  @Override
  boolean isIncremental() {
    return false;
  }

  @Override
  void warmUp() throws Exception {
    growTo(WARM_UP);
    drain();
  }

  @Override
  void create(int from, int size) throws Exception {
    name = server.newTopic();
    LightLoad.send(server.client(), 0, size, number -> Outgoing.to(name, "payment " + number));
    Listening failing = Listening.to(name, name).onFailure((_, _) -> Verdict.deadLetter());
    try (Subscription _ =
        server
            .client()
            .listen(
                failing,
                _ -> {
                  throw new IllegalStateException("the account is closed");
                })) {
      GrowthServer.awaitCount("dead letters", size, this::total);
    }
  }

  private long total() {
    return GrowthServer.numberIn(server.get(letters() + "?limit=1", "{"), "total");
  }

  private String letters() {
    return "/api/v1/dead-letters/" + name;
  }

  @Override
  boolean measuresRestart() {
    return true;
  }

  @Override
  List<TimedQuery> queries() {
    return withUnrelatedQueries(
        TimedQuery.lookup(
            "first of the list (REST)", () -> require(total() == currentSize(), "another total")),
        TimedQuery.lookup("the group (REST)", () -> server.get("/api/v1/groups/" + name, "lag")));
  }

  @Override
  List<MeasuredValue> drain() throws Exception {
    List<MeasuredValue> values = new ArrayList<>();
    values.addAll(measureBesideSends("all resent and consumed", this::resendAndConsume));
    values.addAll(measureBesideSends("all purged", () -> changeAll("/purges")));
    require(total() == 0, "dead letters after the purge");
    return values;
  }

  private void resendAndConsume() throws Exception {
    changeAll("/resends");
    Set<String> received = ConcurrentHashMap.newKeySet();
    try (Subscription _ =
        server
            .client()
            .listen(
                Listening.to(name, name),
                BATCH,
                messages -> messages.forEach(message -> received.add(message.text())))) {
      GrowthServer.awaitCount("resent messages", currentSize(), () -> (long) received.size());
    }
  }

  private void changeAll(String operation) {
    String members = "\"all\":{},\"reason\":\"benchmark\"";
    String limit = operation.equals("/purges") ? ",\"expected\":" + currentSize() : "";
    long changed = server.postPages(letters() + operation, members + limit);
    require(changed == currentSize(), changed + " changed dead letters");
  }
}
